/** Adapts the hall to a promo code or a season ticket. Loaded only for those. */

import { call } from "../api.js";
import { unpack, WORDS } from "./documents.js";
import { FREE, Hall } from "./hall.js";

/** Only the first performance has a stream, because a browser opens few connections to one host. */
const REFRESH_MS = 30_000;

/**
 * Returns the hall with the prices and seats of the offer.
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

/**
 * Shows only the seats that are free at every performance of a series.
 * @param {any} hall the first performance's hall
 * @param {string[]} others the ids of the other performances
 */
export async function restrictToSeries(hall, others) {
  const change = hall.change.bind(hall);
  const ownSeats = new Map(Array.from(hall.status, (code, seat) => [seat, WORDS[code][0]]));
  /** @type {Map<number, number>} */
  const ownAreas = new Map(hall.areas.map(({ index, free }) => [index, free]));
  /** @type {{seats: number[], areas: number[]}[]} */
  let statuses = [];
  /** @type {(seq: number, seats: [number, string][], areas: [number, number][]) => void} */
  hall.change = (seq, seats, areas) => {
    for (const [seat, letter] of seats) ownSeats.set(seat, letter);
    for (const [area, free] of areas) ownAreas.set(area, free);
    change(
      seq,
      seats.map(([seat, letter]) => [seat, statuses.every((other) => other.seats[seat] === FREE) ? letter : "b"]),
      areas.map(([area, free]) => [area, Math.min(free, ...statuses.map((other) => other.areas[area]))]),
    );
  };
  const refresh = async () => {
    const documents = await Promise.all(others.map((id) => call("GET", `/v1/performances/${id}/seats/status`)));
    statuses = documents.map((status) => ({ seats: unpack(status), areas: status.areas }));
    hall.change(hall.seq, [...ownSeats], [...ownAreas]);
  };
  await refresh();
  // After a failure the map keeps its last state. The hold checks every seat again.
  setInterval(() => document.hidden || refresh().catch(() => {}), REFRESH_MS);
}
