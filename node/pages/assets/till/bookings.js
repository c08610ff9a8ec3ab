/** A found booking: its entry and its dialog, notes for the door, and the door's list. */

import { make } from "../elements.js";
import { bookingNotes } from "../office/booking-notes.js";
import { allPages, dateWords, when } from "../office/dates.js";
import { aside, button, check, closeDialogs, dialog, entry, field, mistake, notice, permissionNeeded, row } from "../office/forms.js";
import { compareSeats, seatLabel } from "../office/seat-kinds.js";
import { language, t, texts } from "../texts.js";
import { money, tickets } from "../words.js";
import { contactWords } from "./customer.js";
import { balanceNotices, invoiceWords, purchaseItems, purchaseMoney, severalItems } from "./purchase.js";
import { askSeatMove } from "./seat-move.js";

/** @import { Booking, Matches, Performance, PurchaseItem, Ticket } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** A booking with more tickets has a button that selects all. */
const TICKED_BY_HAND_MAX = 4;

/**
 * Reads a page of search results, and adds the description of its performance to each.
 * @param {Counter} counter
 * @param {Record<string, string>} query
 * @returns {Promise<Matches>}
 */
export async function readMatches({ till: { connection, office } }, query) {
  const page = await connection.read(`/v1/offices/${office.id}/bookings?${new URLSearchParams({ ...query, include_unpaid: "true" })}`);
  for (const match of [page.items, page.reservations, page.similar ?? [], page.similar_reservations ?? []].flat()) {
    const performance = page.performances?.find(({ id }) => id === match.performance_id);
    match.performanceLabel = performance && dateWords(office, performance);
    match.isListed = query.q === "";
  }
  return page;
}

/**
 * Reads a match again if it comes from a list, in which a clerk gets no postal address or note.
 * @template {{id: string, performance_id: string, isListed?: boolean}} T
 * @param {Counter} counter
 * @param {T} match
 * @param {string} q a search that finds it
 * @returns {Promise<T>}
 */
export async function withDetails(counter, match, q) {
  const page = match.isListed && await readMatches(counter, { performance_id: match.performance_id, q }).catch(() => null);
  const found = page && [...page.items, ...page.reservations].find(({ id }) => id === match.id);
  return { ...match, contact: /** @type {Booking} */ (found || match).contact };
}

/** Prints who may come, by surname, with a box to tick. Wheelchair spaces and companion seats are also listed first, by seat. @param {import("./till.js").Till} till @param {Performance} date */
export async function printDoorList({ connection, office }, date) {
  const pages = await allPages(connection.read, `/v1/offices/${office.id}/bookings`, { performance_id: date.id });
  const sold = pages.flatMap((page) => page.items).flatMap((/** @type {Booking} */ booking) => booking.tickets.filter((ticket) => ticket.is_valid).map(
    (ticket) => ({ ...ticket, cells: [ticket.entries > 0 ? "☑" : "☐", ticket.name, `${ticket.place} (${ticket.kind})`, booking.number, [booking.is_disputed && t("till-disputed"), booking.is_blocked && t("till-blocked"), booking.note, ...bookingNotes(booking, t("door-add-ons"))].filter(Boolean).join(": ")] })));
  const reserved = pages[0].reservations.flatMap(({ name, places }) => places.map((seat) => ({ ...seat, cells: ["", name, seatLabel(seat), "", t("till-unpaid")] })));
  const { compare } = new Intl.Collator(language, { numeric: true });
  // The surname is the last word before a comma, a bracket or a suffix such as Jr.
  const surname = (/** @type {string} */ name) => name.replace(/(,| \(| (jr|sr|ii+)\b).*/i, "").trim().split(" ").at(-1);
  const rows = [...sold, ...reserved].sort(({ cells: one }, { cells: other }) => Number(!one[1]) - Number(!other[1]) || compare(surname(one[1]), surname(other[1])) || compare(one[1], other[1]) || compare(one[2], other[2]));
  const accessible = rows.filter((seat) => seat.seat_kind).sort(compareSeats);
  const line = (cell, words) => make("tr", {}, ...words.map((text) => make(cell, {}, text)));
  const table = (/** @type {{cells: string[]}[]} */ listed) => {
    const body = make("tbody");
    for (const { cells } of listed) body.append(line("td", cells));
    return make("table", {}, make("thead", {}, line("th", ["", t("office-name"), date.has_seats ? t("till-place") : t("till-tickets"), t("till-booking"), t("till-note")])), body);
  };
  document.querySelector(".door-list")?.remove();
  document.body.append(make("div", { class: "door-list" },
    make("h2", {}, dateWords(office, date)),
    make("p", {}, `${tickets(sold.length)} · ${t("till-as-of", { when: when(office, new Date().toISOString()) })}`),
    ...(accessible.length > 0 ? [make("h3", {}, t("door-accessible")), table(accessible), make("h3", {}, t("till-all-tickets"))] : []),
    table(rows)));
  closeDialogs();
  window.print();
}

/** @param {Counter} counter @param {Booking} booking */
export function bookingEntry(counter, booking) {
  const valid = booking.tickets.filter((ticket) => ticket.is_valid);
  const owed = booking.owed + (booking.owed_at_till ?? 0);
  const place = valid[0] && seatLabel(valid.find((ticket) => ticket.seat_kind) ?? valid[0]);
  // A hall without seats can have the same name as its only area.
  const placeSuffix = booking.performanceLabel?.endsWith(` · ${place}`) ? "" : ` · ${place}`;
  const content = booking.card_product ? `${valid.length} × ${booking.card_product}` : tickets(valid.length) + placeSuffix;
  const purchase = booking.purchase_details;
  const items = severalItems(booking);
  const current = valid.length === 0 && items.find((item) => !item.has_ended);
  const due = items.length > 0 ? items.reduce((sum, item) => sum + item.invoice_due, 0) : booking.invoice_due;
  const details = [
    purchase?.outline, booking.performanceLabel, booking.name && booking.number, booking.contact?.phone, valid.length > 0 ? content : invalidReason(booking, booking.tickets.some((ticket) => ticket.is_exchanged)),
    current && t("till-current-booking", { number: current.number, performance: current.label }),
    booking.is_disputed && t("till-disputed"), due > 0 && !booking.awaits_transfer && invoiceWords(due, booking),
    booking.is_blocked && t("till-blocked"), owed && `${t("till-owed")}: ${money(owed, booking.currency)}`,
  ];
  const title = [booking.name || booking.number, purchase?.outline && purchase.title].filter(Boolean).join(" · ");
  return entry(title, details, button(t("till-show"), async () => showBooking(counter, await withDetails(counter, booking, booking.id))));
}

/** Says why tickets are not valid. @param {Booking} booking @param {boolean} [isExchanged] */
function invalidReason(booking, isExchanged) {
  if (booking.awaits_transfer) return t("till-awaits-transfer");
  return isExchanged ? t("till-exchanged") : t("till-cancelled");
}

/** @param {Counter} counter @param {Booking} booking */
export function showBooking(counter, booking) {
  const { till } = counter;
  // The node decides which of the two a return needs.
  const mayReturn = till.may("refund") || till.may("void");
  const lacksUsed = !till.may("return_used") && booking.tickets.some((ticket) => ticket.is_valid && ticket.entries > 0);
  const missing = mayReturn ? lacksUsed && "return_used" : "refund";
  const takeBack = (/** @type {Ticket[]} */ chosen) => toBasket(counter, () => counter.basket.takeBack(booking, chosen));
  const hasValid = booking.tickets.some((ticket) => ticket.is_valid);
  const isOnlyTicket = booking.tickets.filter((ticket) => ticket.is_valid).length === 1;
  const scanned = booking.tickets.find((ticket) => ticket.id === booking.scannedId);
  const hasNames = booking.tickets.some((ticket) => ticket.name !== booking.name);
  const boxes = booking.tickets.map(({ id, place, kind, name, price, entries, is_valid: isValid, is_exchanged: isExchanged }) => {
    const words = [...(booking.card_product ? [booking.card_product] : [place, kind]), money(price, booking.currency), hasNames && name, !isValid && invalidReason(booking, isExchanged), entries > 0 && t("till-used")];
    const label = words.filter(Boolean).join(" · ");
    const isScanned = id === scanned?.id;
    return check(isScanned ? make("strong", {}, `${label} · ${t("till-scanned")}`) : label, id, { disabled: !isValid || (entries > 0 && lacksUsed), checked: (scanned ? isScanned : isOnlyTicket) && isValid && entries === 0 });
  });
  const takeChosen = () => {
    const chosen = booking.tickets.filter((_, nth) => boxes[nth].control.checked);
    if (chosen.length === 0) throw mistake(t("till-tick"));
    takeBack(chosen);
  };
  const changeDate = () => {
    const open = booking.tickets.filter((_, nth) => !boxes[nth].control.disabled);
    const ticked = booking.tickets.filter((_, nth) => boxes[nth].control.checked);
    const chosen = ticked.length > 0 ? ticked : open.filter((ticket) => ticket.entries === 0);
    if (chosen.length === 0) throw mistake(t("till-tick"));
    takeBack(chosen);
    counter.seating.askDate(chosen.map(({ place_id: id, concession }) => ({ id, concession })));
  };
  const tickAll = button(t("till-tick-all"), () => boxes.forEach(({ control }) => (control.checked = !control.disabled)));
  const items = severalItems(booking);
  const isOneOfDates = !booking.card_product && items.filter((item) => item.seats.length > 0).length > 1;
  const actions = [
    button(isOneOfDates ? t("till-hand-out-date") : t("till-hand-out"), () => counter.ring("handouts", { booking_id: booking.id }), { look: "" }),
    button(isOneOfDates ? t("till-take-back-date") : t("till-take-back"), takeChosen, { look: "quiet" }),
    mayReturn && !booking.card_product ? button(t("till-change-date"), changeDate, { look: "quiet" }) : null,
    booking.purchase_details?.seat_move && till.may("refund") ? button(t("till-move"), () => askSeatMove(counter, booking), { look: "quiet" }) : null,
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
    contactWords(booking).length > 0 ? aside(...contactWords(booking)) : null,
    booking.contact?.note ? notice("", `${t("till-staff-note")}: ${booking.contact.note}`) : null,
    till.awaitsCard(booking.id) ? notice("warn", t("office-refused-cards-open")) : null,
    booking.is_disputed ? notice("bad", t("office-refused-payment-disputed")) : null,
    ...balanceNotices(counter, booking),
    booking.is_blocked ? notice("bad", t("till-blocked")) : null,
    booking.note ? notice("", booking.note) : null,
    ...bookingNotes(booking, t("door-add-ons")).map((text) => notice("", text)),
    booking.owed > 0 ? notice("warn", `${t("till-owed")}: ${money(booking.owed, booking.currency)}`, till.may("refund") ? button(t("till-pay-out"), () => takeBack([])) : null) : null,
    make("div", { class: "stack-s" }, mayReturn && hasValid && boxes.length > TICKED_BY_HAND_MAX ? row(tickAll) : null, ...boxes, aside(mayReturn && hasValid && t("till-tick"), missing && permissionNeeded(missing))),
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
export function toBasket(counter, fill) {
  fill();
  closeDialogs();
  counter.panel.usualTender()?.focus();
}
