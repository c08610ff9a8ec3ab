/** The search box: purchases, reservations, subscribers who have not renewed, and gift cards. */

import { readings, usCharacter } from "../door/readings.js";
import { make } from "../elements.js";
import { aside, button, closeDialogs, dialog, entry, explain, field, lines, notice } from "../office/forms.js";
import { t } from "../texts.js";
import { bookingEntry, readMatches, showBooking } from "./bookings.js";
import { PAUSE_MS, contactWords } from "./customer.js";
import { checkCard } from "./gift-cards.js";
import { askForRenewalLink } from "./payment-link.js";
import { renew } from "./products.js";
import { reservationEntry } from "./reservations.js";

/** @import { Booking, Matches, Package, Place, Reservation, Subscriber } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** Results per request. */
const PAGE_SIZE = 20;
/** A request scans a bounded number of orders. After this many requests, the clerk decides whether to search further. */
const PAGES_MAX = 5;
/** A card's code is money, so the search must not put it in a URL while it is being typed. */
const CODE_START = /^[a-z\d]{4}([ -]?[a-z\d]{4})*([ -]?[a-z\d]{0,3})$/i;
const CODE_CHARS_MIN = 16;
/** Captures the claims of a signed code, or the ticket of a series barcode. */
const TICKET_CODE = /(MQ1\.[\w-]{64})|^(S[\dA-F]{32})[\dA-F]{20}$/;
const WHOLE_CODE = /MQ1\.[\w-]{148}$|^S[\dA-F]{52}$/;
/** Longer than a ticket's code. */
const SEARCH_CHARS_MAX = 200;

/** Finds purchases in all performances, starting with the selected one. Without search words, lists its bookings. @param {Counter} counter @param {KeyboardEvent[]} [presses] a scan */
export function findBookings(counter, presses = []) {
  const { basket: { date } } = counter;
  const scanned = presses.map(({ key }) => key).join("");
  let asUs = presses.map(usCharacter).join("");
  const search = field(counter.basket.hasSeats ? t("till-find-what") : t("till-find-what-no-seats"), "q", { value: scanned, hint: t("till-find-hint"), maxlength: SEARCH_CHARS_MAX });
  const input = search.querySelector("input");
  const typed = () => withoutProof(readings(WHOLE_CODE, input.value, asUs.slice(0, input.value.length))[0] ?? input.value.trim());
  const found = make("div", { class: "stack-s", "data-testid": "found" });
  let searches = 0;
  let timer = 0;
  /** Shows a search's elements, unless a later search has begun. @param {() => Promise<(Node | null)[]>} read */
  const show = async (read) => {
    clearTimeout(timer);
    const nth = ++searches;
    const elements = await read().catch((error) => [notice("bad", explain(error))]);
    if (nth === searches) found.replaceChildren(...elements.filter(Boolean));
  };
  /** @param {Matches[]} [earlier] the pages that are already shown */
  const find = (earlier = []) => show(async () => {
    const q = typed();
    const pages = [...earlier];
    const count = () => pages.flatMap((page) => [...page.items, ...page.reservations]).length;
    const wanted = count() + PAGE_SIZE;
    do {
      const cursor = pages.at(-1)?.next;
      pages.push(await readMatches(counter, { q, limit: String(PAGE_SIZE), all_performances: String(q !== ""), per_purchase: "true", ...(date && { performance_id: date.id }), ...(cursor && { cursor }) }));
    } while (pages.at(-1).next && count() < wanted && pages.length < earlier.length + PAGES_MAX && q === typed() && found.isConnected);
    const further = pages.at(-1).next ? [aside(t("till-find-more")), button(t("till-find-further"), () => find(pages))] : [];
    // An imported card's code can be short. Trying every search as a code would use up the clerk's wrong codes.
    const asCard = count() === 0 && /\d/.test(q) && !q.includes("@") && !TICKET_CODE.test(q) ? button(t("till-find-as-card"), findCard) : null;
    return [...results(counter, pages, ticketId(q), () => find()), ...further, asCard];
  });
  const findCard = () => show(async () => {
    try {
      const { title, details } = await checkCard(counter, typed());
      return [lines([entry(`${t("till-gift-card")} · ${title}`, details)], "")];
    } catch (error) {
      // Another system's barcode can look like a code.
      return [notice("warn", explain(error)), button(t("till-find-as-booking"), () => find())];
    }
  });
  input.addEventListener("keydown", (event) => {
    if (event.key?.length === 1) asUs = asUs.slice(0, input.selectionStart) + usCharacter(event);
  });
  search.addEventListener("input", () => {
    clearTimeout(timer);
    if (startsCode(typed())) show(async () => [aside(t("till-find-enter"))]);
    else timer = window.setTimeout(() => find(), PAUSE_MS);
  });
  dialog(t("till-find"), [search, found], { isWide: true }).addEventListener("submit", async () => {
    const isCode = startsCode(typed()) && typed().replace(/[ -]/g, "").length >= CODE_CHARS_MIN;
    await (isCode ? findCard() : find());
    found.querySelector("button")?.focus();
  });
  if (scanned) input.form.requestSubmit();
  else find();
}

/** Opens the booking or reservation that has a seat in the selected performance. @param {Counter} counter @param {Place} seat */
export async function showSeatOwner(counter, seat) {
  try {
    const { items: [booking], reservations: [reservation] } = await readMatches(counter, { performance_id: counter.basket.date?.id, seat_id: seat.id });
    // After a double click, or if the clerk has moved on.
    if (document.querySelector("dialog[open]")) return;
    if (booking) showBooking(counter, booking);
    else if (reservation) dialog(seat.words, [lines([reservationEntry(counter, reservation, closeDialogs)], "")], { isWide: true });
    else counter.tell("warn", t("till-seat-no-booking", { place: seat.words }));
  } catch (error) {
    counter.tell("bad", explain(error));
  }
}

/** Removes the part of a ticket's code that admits, so that it is in no URL. The rest identifies the ticket. @param {string} text */
function withoutProof(text) {
  const [, signed, series] = TICKET_CODE.exec(text) ?? [];
  return signed ?? series?.padEnd(text.length, "0") ?? text;
}

/** Returns the id of the ticket that a code stands for. Other text may be an id already. See `claimsOf` in door/codes.js. @param {string} text */
function ticketId(text) {
  const [, signed, series] = TICKET_CODE.exec(text) ?? [];
  if (!signed && !series) return text.toLowerCase();
  const bits = series ? BigInt(`0x${series.slice(1)}`)
    : [...atob(signed.slice(4).replaceAll("-", "+").replaceAll("_", "/")).slice(5, 21)].reduce((sum, byte) => (sum << 8n) | BigInt(byte.charCodeAt(0)), 0n);
  return `tkt_${bits.toString(32).padStart(26, "0").replace(/./g, (digit) => "0123456789abcdefghjkmnpqrstvwxyz"[parseInt(digit, 32)])}`;
}

/** Names have lowercase letters and no digits, and phone numbers have no letters. @param {string} text */
function startsCode(text) {
  if (text.length <= 4 || !CODE_START.test(text) || TICKET_CODE.test(text)) return false;
  if (!/[a-z]/i.test(text)) return text.replace(/\D/g, "").length >= CODE_CHARS_MIN;
  return /\d/.test(text) || /^\w{4}-\w{4}-/.test(text) || /^[A-Z]{16}$/.test(text);
}

/** Lists the exact matches, then the subscribers, then the similar names. @param {Counter} counter @param {Matches[]} pages @param {string} scannedId @param {() => unknown} changed */
function results(counter, pages, scannedId, changed) {
  const [{ subscribers = [], has_more_subscribers: hasMore, similar = [], similar_reservations: similarReservations = [] }] = pages;
  const links = new Set();
  // One entry stands for all reservations of a payment link, except those of canceled performances.
  const isFirstOfLink = (/** @type {Reservation} */ { id, linked = [] }) => !linked.some((part) => part.id === id) || (!links.has(linked[0].id) && links.add(linked[0].id));
  const bookings = [...pages.flatMap((page) => page.items), ...similar];
  // A subscription and its added dates are found separately. The first one with valid tickets stands for all.
  const isFirstOfPurchase = (/** @type {Booking} */ booking) => {
    const same = bookings.filter((other) => (other.purchase_details ?? other).id === (booking.purchase_details ?? booking).id);
    return booking === (same.find((other) => other.tickets.some((ticket) => ticket.is_valid)) ?? same[0]);
  };
  const entries = (/** @type {Pick<Matches, "items" | "reservations">} */ { reservations, items }) => [
    ...reservations.filter(isFirstOfLink).map((reservation) => reservationEntry(counter, reservation, changed)),
    ...items.filter(isFirstOfPurchase).map((booking) => bookingEntry(counter, { ...booking, scannedId })),
  ];
  const exact = pages.flatMap(entries);
  const section = (/** @type {string} */ id, /** @type {string} */ title, /** @type {HTMLElement[]} */ list) => (list.length > 0 ? make("section", { class: "stack-s", "data-testid": id }, make("h3", {}, title), lines(list, "")) : null);
  const others = [
    section("subscribers", t("till-find-subscribers"), subscribers.map((subscriber) => subscriberEntry(counter, subscriber))),
    hasMore ? aside(t("till-find-more")) : null,
    section("similar", t("till-find-similar"), entries({ reservations: similarReservations, items: similar })),
  ];
  return [exact.length > 0 || !others.some(Boolean) ? lines(exact, t("till-nothing-found")) : null, ...others];
}

/** @param {Counter} counter @param {Subscriber} subscriber */
function subscriberEntry(counter, subscriber) {
  const { connection, path } = counter.till;
  const start = async () => {
    /** @type {{packages: Package[]}} */
    const { packages } = await connection.read(`${path}/products`);
    await renew(counter, packages.find(({ id }) => id === subscriber.package_id), subscriber);
  };
  const details = [subscriber.is_similar && t("till-similar"), subscriber.package_name, ...subscriber.seats.map(({ place }) => place), ...contactWords(subscriber), subscriber.contact?.note];
  const link = button(subscriber.email ? t("till-link-send") : t("till-link-show"), () => askForRenewalLink(counter, subscriber.package_id, subscriber));
  link.hidden = subscriber.accepts_payment_link === false;
  return entry(subscriber.name, details, button(t("till-renew"), start), link);
}
