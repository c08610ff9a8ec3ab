/** Customers who come or call by name: bookings to collect or give back, reservations, notes for the door, and the door's list. */

import { make } from "../elements.js";
import { bookingNotes } from "../office/booking-notes.js";
import { allPages, dateWords, when } from "../office/dates.js";
import { aside, button, check, closeDialogs, count, counted, dialog, entry, explain, field, lines, mistake, notice, permissionNeeded, readFirst } from "../office/forms.js";
import { language, t, texts } from "../texts.js";
import { money, tickets } from "../words.js";
import { balanceNotices, invoiceWords, purchaseItems, purchaseMoney, severalItems } from "./purchase.js";
import { askForLink, linkFields, sendFirstLink } from "./payment-link.js";

/** @import { Booking, Office, Performance, Place, PurchaseItem, Reservation, Ticket } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** So long after the last letter the node is asked. */
const PAUSE_MS = 200;

/** Results per request. */
const PAGE_SIZE = 20;
/** A request scans a bounded number of orders. After this many requests, the clerk decides whether to search further. */
const PAGES_MAX = 5;

/** Finds purchases in all performances, starting with the selected one. Without search words, lists its bookings. @param {Counter} counter */
export function findBookings(counter) {
  const { basket: { date } } = counter;
  const search = field(t("till-find-what"), "q", { hint: t("till-find-hint") });
  const found = make("div", { class: "stack-s", "data-testid": "found" });
  let [searches, later] = [0, 0];
  /** @param {HTMLElement[]} [entries] the results so far @param {string} [cursor] */
  const find = async (entries = [], cursor = "") => {
    clearTimeout(later);
    const [nth, wanted] = [++searches, entries.length + PAGE_SIZE];
    const q = search.querySelector("input").value.trim();
    try {
      for (let pages = 1; ; pages++) {
        const page = await readMatches(counter, { q, limit: String(PAGE_SIZE), all_performances: String(q !== ""), per_purchase: "true", ...(date && { performance_id: date.id }), ...(cursor && { cursor }) });
        if (nth !== searches || !found.isConnected) return;
        entries.push(...page.reservations.map((kept) => reservationEntry(counter, kept, () => find())), ...page.items.map((booking) => bookingEntry(counter, booking)));
        cursor = page.next;
        if (!cursor || entries.length >= wanted || pages === PAGES_MAX) break;
      }
      const further = cursor ? [aside(t("till-find-more")), button(t("till-find-further"), () => find(entries, cursor))] : [];
      found.replaceChildren(lines(entries, t("till-nothing-found")), ...further);
    } catch (error) {
      if (nth === searches) found.replaceChildren(notice("bad", explain(error)));
    }
  };
  search.addEventListener("input", () => {
    clearTimeout(later);
    later = window.setTimeout(() => find(), PAUSE_MS);
  });
  dialog(t("till-find"), [search, found], { isWide: true }).addEventListener("submit", () => find().then(() => found.querySelector("button")?.focus()));
  find();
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

/**
 * Reads a page of search results, and adds the description of its performance to each.
 * @param {Counter} counter
 * @param {Record<string, string>} query
 * @returns {Promise<{items: Booking[], reservations: Reservation[], next: ?string}>}
 */
async function readMatches({ till: { connection, office } }, query) {
  const page = await connection.read(`/v1/offices/${office.id}/bookings?${new URLSearchParams({ ...query, include_unpaid: "true" })}`);
  for (const match of [...page.items, ...page.reservations]) {
    const performance = page.performances?.find(({ id }) => id === match.performance_id);
    match.performanceLabel = performance && dateWords(office, performance);
  }
  return page;
}

/** Keeps the basket's places unpaid. @param {Counter} counter */
export function reserve(counter) {
  const { basket } = counter;
  const { promo_code: code, add_ons: addOns = [], donation } = basket.options;
  dialog(t("till-reserve"), [
    ...(code || addOns.length > 0 || donation ? [notice("warn", t("till-reserve-without-extras"))] : []),
    field(t("office-name"), "name", { required: true }),
    field(t("till-phone"), "phone", { type: "tel" }),
    count(t("till-reserve-minutes"), "minutes", { value: 30, required: true }),
    ...linkFields({}, false),
  ], {
    submit: t("till-reserve"),
    act: async ({ name, phone, minutes, email, hours }) => {
      const reservation = await counter.post(`/v1/performances/${basket.date?.id}/reservations`, { selection: basket.selection(), name, phone, until_minutes_before: counted(minutes) });
      if (email && reservation && "places" in reservation) await sendFirstLink(counter, reservation, { email, hours });
    },
  }).dataset.ofBasket = "";
}

/** @param {Office} office @param {Reservation} reservation */
export function reservedWords(office, reservation) {
  return t("till-reserved-until", { when: when(office, reservation.expires_at) });
}

/** Prints who may come, by name, with a box to tick. @param {import("./till.js").Till} till @param {Performance} date */
export async function printDoorList({ connection, office }, date) {
  const pages = await allPages(connection.read, `/v1/offices/${office.id}/bookings`, { performance_id: date.id });
  const sold = pages.flatMap((page) => page.items).flatMap((/** @type {Booking} */ booking) => booking.tickets.filter((ticket) => ticket.is_valid).map(
    (ticket) => [ticket.entries > 0 ? "☑" : "☐", ticket.name, `${ticket.place} (${ticket.kind})`, booking.number, [booking.is_disputed && t("till-disputed"), booking.is_blocked && t("till-blocked"), booking.note, ...bookingNotes(booking, t("door-add-ons"))].filter(Boolean).join(": ")]));
  const reserved = pages[0].reservations.flatMap(({ name, places }) => places.map(({ place }) => ["", name, place, "", t("till-unpaid")]));
  const { compare } = new Intl.Collator(language, { numeric: true });
  const rows = [...sold, ...reserved].sort((one, other) => Number(!one[1]) - Number(!other[1]) || compare(one[1], other[1]) || compare(one[2], other[2]));
  const line = (cell, words) => make("tr", {}, ...words.map((text) => make(cell, {}, text)));
  const body = make("tbody");
  for (const words of rows) body.append(line("td", words));
  document.querySelector(".door-list")?.remove();
  document.body.append(make("div", { class: "door-list" },
    make("h2", {}, dateWords(office, date)),
    make("p", {}, `${tickets(sold.length)} · ${t("till-as-of", { when: when(office, new Date().toISOString()) })}`),
    make("table", {}, make("thead", {}, line("th", ["", t("office-name"), t("till-place"), t("till-booking"), t("till-note")])), body)));
  closeDialogs();
  window.print();
}

/** @param {Counter} counter @param {Reservation} reservation @param {() => unknown} changed */
function reservationEntry(counter, reservation, changed) {
  const { connection, office } = counter.till;
  const isCancelled = reservation.call_reason === "cancelled";
  const release = () => dialog(reservation.name, [readFirst(isCancelled ? t("till-release-cancelled-words") : t("till-release-words"))], {
    submit: t("till-release"), look: "danger", act: () => connection.call("DELETE", `/v1/reservations/${reservation.id}`).then(changed),
  });
  const call = reservation.call_reason && texts.word("till-call", reservation.call_reason);
  return entry(reservation.name, [reservation.performanceLabel, tickets(reservation.places.length), !isCancelled && reservedWords(office, reservation), reservation.phone, reservation.email && `${t("till-link")}: ${reservation.email}`, call],
    ...(isCancelled ? [] : [button(t("till-collect"), () => toBasket(counter, () => counter.basket.collect(reservation)))]),
    ...(isCancelled ? [] : [button(t("till-link-send"), () => askForLink(counter, reservation, { email: reservation.email }))]),
    button(t("till-release"), release));
}

/** @param {Counter} counter @param {Booking} booking */
function bookingEntry(counter, booking) {
  const valid = booking.tickets.filter((ticket) => ticket.is_valid);
  const owed = booking.owed + (booking.owed_at_till ?? 0);
  const content = booking.card_product ? `${valid.length} × ${booking.card_product}` : `${tickets(valid.length)} · ${valid[0]?.place}`;
  const purchase = booking.purchase_details;
  const items = severalItems(booking);
  const current = valid.length === 0 && items.find((item) => !item.has_ended);
  const due = items.length > 0 ? items.reduce((sum, item) => sum + item.invoice_due, 0) : booking.invoice_due;
  const details = [
    purchase?.outline, booking.performanceLabel, booking.name && booking.number, valid.length > 0 ? content : invalidReason(booking, booking.tickets.some((ticket) => ticket.is_exchanged)),
    current && t("till-current-booking", { number: current.number, performance: current.label }),
    booking.is_disputed && t("till-disputed"), due > 0 && !booking.awaits_transfer && invoiceWords(due, booking),
    booking.is_blocked && t("till-blocked"), owed && `${t("till-owed")}: ${money(owed, booking.currency)}`,
  ];
  const title = [booking.name || booking.number, purchase?.outline && purchase.title].filter(Boolean).join(" · ");
  return entry(title, details, button(t("till-show"), () => showBooking(counter, booking)));
}

/** Says why tickets are not valid. @param {Booking} booking @param {boolean} [isExchanged] */
function invalidReason(booking, isExchanged) {
  if (booking.awaits_transfer) return t("till-awaits-transfer");
  return isExchanged ? t("till-exchanged") : t("till-cancelled");
}

/** @param {Counter} counter @param {Booking} booking */
function showBooking(counter, booking) {
  const { till } = counter;
  // The node decides which of the two a return needs.
  const mayReturn = till.may("refund") || till.may("void");
  const lacksUsed = !till.may("return_used") && booking.tickets.some((ticket) => ticket.is_valid && ticket.entries > 0);
  const missing = mayReturn ? lacksUsed && "return_used" : "refund";
  const takeBack = (/** @type {Ticket[]} */ chosen) => toBasket(counter, () => counter.basket.takeBack(booking, chosen));
  const hasValid = booking.tickets.some((ticket) => ticket.is_valid);
  const isOnlyTicket = booking.tickets.filter((ticket) => ticket.is_valid).length === 1;
  const boxes = booking.tickets.map(({ id, place, kind, name, price, entries, is_valid: isValid, is_exchanged: isExchanged }) => {
    const words = [...(booking.card_product ? [booking.card_product] : [place, kind]), money(price, booking.currency), name !== booking.name && name, !isValid && invalidReason(booking, isExchanged), entries > 0 && t("till-used")];
    return check(words.filter(Boolean).join(" · "), id, { disabled: !isValid || (entries > 0 && lacksUsed), checked: isOnlyTicket && isValid && entries === 0 });
  });
  const takeChosen = () => {
    const chosen = booking.tickets.filter((_, nth) => boxes[nth].control.checked);
    if (chosen.length === 0) throw mistake(t("till-tick"));
    takeBack(chosen);
  };
  const items = severalItems(booking);
  const isOneOfDates = !booking.card_product && items.filter((item) => item.seats.length > 0).length > 1;
  const actions = [
    button(isOneOfDates ? t("till-hand-out-date") : t("till-hand-out"), () => counter.ring("handouts", { booking_id: booking.id }), { look: "" }),
    button(isOneOfDates ? t("till-take-back-date") : t("till-take-back"), takeChosen, { look: "quiet" }),
    button(t("till-note"), () => leaveNote(counter, booking), { look: "quiet" }),
  ];
  actions[0].disabled = till.awaitsCard(booking.id) || !booking.tickets.some((ticket) => ticket.is_printable);
  actions[1].disabled = !mayReturn;
  actions[0].autofocus = true;
  const open = async (/** @type {PurchaseItem} */ item) => {
    const { items: [other] } = await readMatches(counter, { q: item.booking_id });
    shown.close();
    showBooking(counter, other);
  };
  const purchase = booking.purchase_details;
  const opened = items.find((item) => item.booking_id === booking.id);
  const shown = dialog(booking.name || booking.number, [
    purchase && (purchase.outline || opened) ? aside(purchase.title, purchase.outline, purchase.state_text) : null,
    opened ? make("h3", { "data-testid": "opened-item" }, opened.label) : null,
    aside(booking.number, !opened && booking.performanceLabel, booking.tender !== "online" && texts.word("till-tender", booking.tender)),
    till.awaitsCard(booking.id) ? notice("warn", t("office-refused-cards-open")) : null,
    booking.is_disputed ? notice("bad", t("office-refused-payment-disputed")) : null,
    ...balanceNotices(counter, booking),
    booking.is_blocked ? notice("bad", t("till-blocked")) : null,
    booking.note ? notice("", booking.note) : null,
    ...bookingNotes(booking, t("door-add-ons")).map((text) => notice("", text)),
    booking.owed > 0 ? notice("warn", `${t("till-owed")}: ${money(booking.owed, booking.currency)}`, till.may("refund") ? button(t("till-pay-out"), () => takeBack([])) : null) : null,
    make("div", { class: "stack-s" }, ...boxes, aside(mayReturn && hasValid && t("till-tick"), missing && permissionNeeded(missing))),
    opened ? null : purchaseMoney(booking),
  ], { isWide: true, others: hasValid ? actions : [] });
  // The list follows the buttons, so that they stay on the first screen with the item that they act on.
  if (opened) shown.querySelector("form").append(purchaseItems(booking, open), purchaseMoney(booking));
}

/** @param {Counter} counter @param {Booking} booking */
function leaveNote(counter, booking) {
  const mayBlock = counter.till.may("block");
  dialog(t("till-note"), [
    field(t("till-note-text"), "note", { value: booking.note, maxlength: 300 }),
    check(t("till-block"), "blocked", { checked: booking.is_blocked, disabled: !mayBlock }),
  ], {
    submit: t("office-save"),
    act: async ({ note, blocked }) => {
      await counter.till.connection.call("PUT", `/v1/bookings/${booking.id}/note`, { note, is_blocked: mayBlock ? Boolean(blocked) : booking.is_blocked });
      closeDialogs();
      counter.tell("good", t("till-noted"));
    },
  });
}

/** @param {Counter} counter @param {() => void} fill */
function toBasket(counter, fill) {
  fill();
  closeDialogs();
  counter.panel.usualTender()?.focus();
}
