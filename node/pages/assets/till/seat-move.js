/** Moves a subscriber to other seats for all remaining dates. */

import { make } from "../elements.js";
import { aside, closeDialogs, dialog, mistake } from "../office/forms.js";
import { HallMap } from "../office/hall-map.js";
import { t } from "../texts.js";
import { list } from "../words.js";
import { requestKey } from "./connection.js";

/** @import { Booking, Place } from "../office/shapes.js" */

/** Shows the seats that are free on every date, and the subscriber's own. @param {import("./counter.js").Counter} counter @param {Booking} booking */
export async function askSeatMove(counter, { id, name, purchase_details: purchase }) {
  const { performance_ids: dates, renewal_performance_ids: nextSeason, seats: own } = purchase.seat_move;
  const { connection } = counter.till;
  const [first, ...others] = await Promise.all([...dates, ...nextSeason].map((date) => connection.read(`/v1/performances/${date}/seats`)));
  /** @type {string[]} */
  let chosen = [];
  // A retry after a lost response has the same key, and other seats have another.
  let key = requestKey();
  const words = (/** @type {string[]} */ seats) => list(seats.map((seat) => map.place(seat).words));
  const instruction = t("till-move-choose", { count: own.length });
  const status = make("p", { class: "strong", role: "status" }, instruction);
  const pick = (/** @type {Place} */ place) => {
    if (place.pool === "areas") return;
    chosen = chosen.includes(place.id) ? chosen.filter((seat) => seat !== place.id) : [...chosen, place.id].slice(-own.length);
    key = requestKey();
    map.choose(chosen);
    status.textContent = chosen.length > 0 ? t("till-move-to", { seats: words(chosen) }) : instruction;
  };
  const map = new HallMap(null, first, { pick, pickTaken: (place) => own.includes(place.id) && pick(place), change: () => {}, reset: () => {} });
  dialog(`${t("till-move")}: ${name}`, [aside(t("till-move-from", { seats: words(own) }), t("till-move-words", { count: dates.length })), map.element, status], {
    isWide: true,
    submit: t("till-move"),
    act: async () => {
      if (chosen.length !== own.length) throw mistake(instruction);
      await connection.call("POST", `/v1/bookings/${id}/till-seat-move`, { seats: chosen }, key);
      closeDialogs();
      counter.tell("good", `${name}: ${t("till-moved", { seats: words(chosen) })}`);
    },
  }).addEventListener("close", () => map.stop());
  map.start();
  map.excludeTaken(others);
}
