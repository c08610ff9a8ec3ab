/** Shows the hall with the prices and seats of a promo code or a season ticket. Loaded only for those. */

import { Hall } from "./hall.js";

/**
 * @param {any} answer the seats in the form of `GET …/seats`
 * @param {{concessions: string[], prices: object[], seats: string[]}} offer `seats` lists the ids of the held-back seats
 * @returns {Hall}
 */
export function hallWithCode(answer, { concessions, prices, seats }) {
  const heldBack = new Set(seats);
  for (const seat of answer.seats) if (seat.status === "killed" && heldBack.has(seat.id)) seat.status = "free";
  const hall = new Hall({ ...answer, concessions, prices });
  const change = hall.change.bind(hall);
  // The public stream reports a held-back seat as killed whenever nobody holds it.
  const unlock = (/** @type {[number, string]} */ [seat, letter]) => [seat, letter === "k" && heldBack.has(hall.ids[seat]) ? "f" : letter];
  hall.change = (seq, changed, areas) => change(seq, changed.map(unlock), areas);
  return hall;
}
