/** Offers the waiting list to a party that cannot be seated. */

import { make } from "../elements.js";
import { t } from "../texts.js";
import { Neighbours } from "./neighbours.js";
import { propose } from "./proposal.js";

/** @typedef {{quantity: number, accessible: boolean, category?: number}} Party `category` is an index; without it, any will do */

/**
 * Returns a link to the filled-in form of the waiting list, or none if the list would not take the party.
 * @param {{partyMax?: string, performance?: string, code?: string}} page `partyMax` is set if the performance has a list
 * @param {any} hall
 * @param {Party} party
 * @returns {HTMLElement[]}
 */
export function waitlistLinks({ partyMax = "0", performance, code }, hall, party) {
  if (party.quantity > Number(partyMax)) return [];
  const waiting = variants(hall, party).find((variant) => !fitsNow(hall, variant));
  if (!waiting) return [];
  const query = new URLSearchParams({ party: String(waiting.quantity) });
  if (waiting.category !== undefined) query.set("price_category", hall.categories[waiting.category].key);
  if (waiting.accessible) query.set("accessible", "yes");
  if (code) query.set("code", code);
  const href = `/performances/${performance}?${query}#waitlist`;
  return [make("a", { class: "button quiet compact", href, "data-testid": "waitlist-link" }, t("join-waitlist"))];
}

/**
 * A party that finds no seats while standing tickets are left can still wait for a category of seats.
 * @param {any} hall
 * @param {Party} party
 * @returns {Party[]}
 */
function variants(hall, party) {
  if (party.category !== undefined || hasSeats(hall, party)) return [party];
  const seated = [...new Set(/** @type {Uint8Array} */ (hall.category))].filter((category) => !hall.closed.has(category));
  return [party, ...seated.map((category) => ({ ...party, category }))];
}

/**
 * The list rejects a party that it could seat at once (`seat_party` in the ledger).
 * @param {any} hall
 * @param {Party} party
 */
function fitsNow(hall, party) {
  const hasRoom = (/** @type {{category: number, free: number}} */ area) => accepts(party, area.category) && area.free >= party.quantity;
  return hasSeats(hall, party) || (!party.accessible && hall.areas.some(hasRoom));
}

/** @param {any} hall @param {Party} party */
function hasSeats(hall, party) {
  const fits = (/** @type {number} */ seat) => accepts(party, hall.category[seat]);
  return propose(hall, new Neighbours(hall), { quantity: party.quantity, accessible: party.accessible, fits }).length > 0;
}

/** @param {Party} party @param {number} category */
function accepts(party, category) {
  return party.category === undefined || party.category === category;
}
