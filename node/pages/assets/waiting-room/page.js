/**
 * Keeps the waiting page current. The room's status is cacheable, so it is read often; the visitor's place is polled only as
 * often as the server suggests. Both requests omit cookies, so that a CDN or an edge node can answer them.
 */

import { at, base, unreachable } from "../nodes.js";
import { language } from "../texts.js";
import { money } from "../words.js";

/**
 * @typedef {{amount: number, currency: string}} Money
 * @typedef {{left: number, lowest_price: Money | null, highest_price: Money | null, sold_out_categories: string[],
 *   sold_out_performance_ids: string[]}} Tickets
 */

const STATUS_INTERVAL_MS = 3000;
const PLACE_INTERVAL_MS_MIN = 2000;
const PLACE_INTERVAL_MS_MAX = 30_000;
const ANNOUNCEMENT_INTERVAL_MS = 60_000;
/** When the queue starts to move, the visitors' polls are spread over this time per waiting visitor. */
const SPREAD_MS_PER_VISITOR = 5;

const root = part("room");
const path = `/performances/${root.dataset.performance}/queue`;
const numbers = new Intl.NumberFormat(language);
const minutes = new Intl.NumberFormat(language, { style: "unit", unit: "minute", unitDisplay: "long" });
const clockOffsetMs = Number(root.dataset.now) - Date.now();
let opensAtMs = Number(root.dataset.opens);
let token = root.dataset.token;
let announcedAtMs = Date.now();
let placeTimer = 0;
let failures = 0;

showCountdown();
setInterval(showCountdown, 1000);
followStatus();
if (token) schedulePlace(Number(root.dataset.poll) * 1000);

/**
 * @param {string} name
 * @returns {HTMLElement}
 */
function part(name) {
  return /** @type {HTMLElement} */ (document.querySelector(`[data-testid=${name}]`));
}

/**
 * Sets a value, and hides it with its label if it is empty. Returns whether it changed.
 * @param {string} name
 * @param {string} text
 */
function show(name, text) {
  const element = part(name);
  if (element.textContent === text) return false;
  element.textContent = text;
  if (element.parentElement) element.parentElement.hidden = text === "";
  return true;
}

/** @param {string} text */
function announce(text) {
  announcedAtMs = Date.now();
  part("room-announcements").textContent = text;
}

/**
 * Reads the status, or polls the place if there is a body. Resolves to the JSON response or problem, or to null on failure.
 * @param {{token: string | undefined}} [body]
 * @returns {Promise<any>}
 */
async function request(body) {
  const post = body && { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  try {
    const response = await fetch(`${base()}/v1${path}`, { ...post, credentials: "omit", signal: AbortSignal.timeout(10_000) });
    return await response.json();
  } catch {
    await unreachable();
    return null;
  }
}

/** Loads the page again. The server then sets the pass cookie and redirects, or offers to join again. */
function reload() {
  location.replace(at(token === root.dataset.token ? path : `${path}?token=${token}`));
}

function showCountdown() {
  const seconds = Math.ceil((opensAtMs - Date.now() - clockOffsetMs) / 1000);
  // A sale that is days away keeps the server's text.
  if (seconds > 48 * 3600) return;
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60].slice(seconds < 3600 ? 1 : 0);
  show("room-countdown", seconds > 0 ? parts.map((value) => String(value).padStart(2, "0")).join(":") : "");
}

async function followStatus() {
  while (root.dataset.state !== "sale_over" && root.dataset.state !== "canceled") {
    await new Promise((resolve) => setTimeout(resolve, STATUS_INTERVAL_MS * (1 + Math.random()) * Math.min(1 + failures, 5)));
    if (document.hidden && !token) continue;
    const status = await request();
    if (status?.mode === "none") return reload();
    failures = status?.state ? 0 : failures + 1;
    const changes = status?.state ? showStatus(status) : [];
    const frozen = part("room-frozen");
    const isFrozen = failures > 1 || (status?.frozen ?? !frozen.hidden);
    if (isFrozen && frozen.hidden) changes.push(frozen.textContent);
    frozen.hidden = !isFrozen;
    if (changes.length > 0) announce(changes.join(" "));
  }
}

/**
 * Shows the room's status, and returns the texts to announce.
 * @param {{state: string, message: string, opens_at: string | null, seed: string | null, waiting: number, available_seats: number,
 *   tickets: Tickets}} status
 * @returns {(string | null)[]}
 */
function showStatus(status) {
  const changes = [];
  if (status.state !== root.dataset.state) {
    root.dataset.state = status.state;
    for (const text of part("room-state").querySelectorAll("span")) {
      text.hidden = text.dataset.for !== status.state;
      if (!text.hidden) changes.push(text.textContent);
    }
    part("room-selling").hidden = ["sold_out", "sale_over", "canceled"].includes(status.state);
    if (status.state !== "admitting") show("room-wait", "");
    else if (token) schedulePlace(Math.random() * status.waiting * SPREAD_MS_PER_VISITOR);
  }
  if (show("room-message", status.message) && status.message) changes.push(part("room-message").parentElement?.textContent ?? "");
  show("room-waiting", numbers.format(Math.max(status.waiting, token ? 1 : 0)));
  show("room-available", numbers.format(status.tickets.left));
  changes.push(...showTickets(status.tickets, status.available_seats));
  if (status.opens_at) opensAtMs = Date.parse(status.opens_at);
  if (status.seed && !part("room-draw").hidden) {
    part("room-draw").hidden = true;
    const command = part("room-command");
    command.textContent = (command.textContent ?? "").replace("--seed SEED", `--seed ${status.seed}`);
  }
  return changes;
}

/**
 * Shows the prices and what has sold out, and returns the texts to announce.
 * @param {Tickets} tickets
 * @param {number} freeSeats Includes the seats that not everybody may buy.
 * @returns {(string | null)[]}
 */
function showTickets(tickets, freeSeats) {
  const changes = [];
  const prices = [tickets.lowest_price, tickets.highest_price].flatMap((price) => (price ? [money(price.amount, price.currency)] : []));
  show("room-prices", [...new Set(prices)].join(" – "));
  const categories = tickets.sold_out_categories.join(", ");
  if (show("room-categories", categories) && categories) changes.push(`${part("room-categories").previousElementSibling?.textContent}: ${categories}`);
  const dates = part("room-dates");
  if (dates) {
    for (const date of dates.querySelectorAll("dd")) date.hidden = !tickets.sold_out_performance_ids.includes(date.dataset.performance ?? "");
    dates.hidden = !dates.querySelector("dd:not([hidden])");
  }
  const restricted = part("room-restricted");
  const isRestricted = tickets.left === 0 && freeSeats > 0;
  if (isRestricted && restricted.hidden) changes.push(restricted.textContent);
  restricted.hidden = !isRestricted;
  return changes;
}

/** @param {number} delayMs */
function schedulePlace(delayMs) {
  clearTimeout(placeTimer);
  const bounded = Math.min(Math.max(delayMs, PLACE_INTERVAL_MS_MIN), PLACE_INTERVAL_MS_MAX);
  placeTimer = setTimeout(pollPlace, bounded * (1 + Math.random() / 4));
}

async function pollPlace() {
  if (root.dataset.state === "sale_over" || root.dataset.state === "canceled") return;
  const place = await request({ token });
  token = place?.token ?? token;
  if (place?.pass || place?.code?.startsWith("queue-token-")) return reload();
  schedulePlace(place?.token ? place.poll_after_seconds * 1000 : PLACE_INTERVAL_MS_MAX / 2);
  // Before the draw, the position is only the middle of the queue.
  if (!place?.token || !part("room-draw").hidden) return;
  const wait = place.estimated_wait_seconds;
  show("room-wait", wait === null ? "" : minutes.format(Math.max(1, Math.ceil(wait / 60))));
  const position = part("room-position");
  const isFirst = position.textContent === "";
  if (show("room-position", numbers.format(place.position)) && (isFirst || Date.now() - announcedAtMs > ANNOUNCEMENT_INTERVAL_MS)) {
    announce(`${position.previousElementSibling?.textContent}: ${position.textContent}`);
  }
}
