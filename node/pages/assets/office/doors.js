/** The doors as an organizer sees them: their rules, how many came, who has a wheelchair space, and who came in twice. */

import { call } from "../api.js";
import { make } from "../elements.js";
import { formatNumber, t, texts } from "../texts.js";
import { allPages, datesOf, when } from "./dates.js";
import { button, check, count, counted, dialog, entry, field, lines, mistake, notice, row } from "./forms.js";
import { compareSeats, seatLabel } from "./seat-kinds.js";
import { part, read, renderedPart } from "./section.js";

/** @import { Booking, Office, Performance, Reservation } from "./shapes.js" */
/** @typedef {{name: string, price_categories: string[]}} Gate */
/** @typedef {{opens_minutes_before: ?number, closes_minutes_after: number, closes_after_end: boolean, entries: number, is_per_day: boolean, has_reentry: boolean, gates: Gate[]}} Rules */

/**
 * @param {Office} office
 * @param {string} [performance] whose rules; without one, the venue's
 * @param {() => void} [changed]
 */
export function doorRules(office, performance, changed) {
  const path = `/v1/offices/${office.id}/rules${performance ? `?performance_id=${performance}` : ""}`;
  const updatePath = performance ? path : `${path}?update_performances=true`;
  const edit = async (/** @type {() => Promise<void>} */ refresh) => {
    const [rules, dates] = await Promise.all([read(path), datesOf(read, office)]);
    const prices = dates.filter(({ id }) => !performance || id === performance).flatMap((date) => date.prices);
    editRules(rules, prices.map((price) => price.price_category), (next) => call("PUT", updatePath, next).then(refresh).then(changed));
  };
  return renderedPart(performance ? "performance-rules" : "venue-rules", { edit }, { isLazy: Boolean(performance) });
}

/** @param {Office} office @param {Performance} date */
export function doorCount(office, date) {
  return part(async () => {
    const tally = await read(`/v1/performances/${date.id}/door/count`);
    const figure = (name) => make("div", {}, make("dt", {}, texts.word("office-count", name)), make("dd", { "data-testid": name }, formatNumber(tally[name])));
    const figures = make("dl", { class: "figures" }, ...["sold", "admitted", "inside", "objections"].map(figure));
    if (tally.objections === 0) return [figures];
    const passage = ({ at, gate, is_exit: isExit, objection, undone_by: undoneBy }) => {
      const what = objection ? texts.word("office-objection", objection.replaceAll("_", "-")) : isExit && t("office-exit");
      return [when(office, at), gate, what, undoneBy && t("office-undone-by", { name: undoneBy })].filter(Boolean).join(", ");
    };
    const { items } = await read(`/v1/performances/${date.id}/door/objections`);
    const listed = items.map(({ ticket, passages }) => entry([ticket?.booking_number, ticket?.name, ticket && seatLabel(ticket)].filter(Boolean).join(" · "), passages.map(passage)));
    return [figures, notice("warn", t("office-objections-words")), make("ul", { class: "lines", "data-testid": "duplicates" }, ...listed)];
  }, true);
}

/** The wheelchair spaces and companion seats that are sold or reserved. @param {Office} office @param {Performance} date */
export function accessibleSeats(office, date) {
  return part(async () => {
    const pages = await allPages(read, `/v1/offices/${office.id}/bookings`, { performance_id: date.id, accessible: "true" });
    const sold = pages.flatMap((page) => page.items).flatMap((/** @type {Booking} */ { number, note, tickets }) => {
      return tickets.filter((ticket) => ticket.is_valid).map((ticket) => ({ ...ticket, details: [ticket.name, number, ticket.kind, note] }));
    });
    const reserved = pages[0].reservations.flatMap((/** @type {Reservation} */ { name, places }) => {
      return places.map((seat) => ({ ...seat, details: [name, t("till-unpaid"), seat.kind] }));
    });
    const seats = [...sold, ...reserved].filter((seat) => seat.seat_kind).sort(compareSeats);
    return [lines(seats.map(({ place, details }) => entry(place, details)), t("door-accessible-none"))];
  });
}

/** @param {Rules} rules @param {string[]} sold keys of price categories @param {(rules: object) => Promise<unknown>} save */
function editRules(rules, sold, save) {
  const categories = [...new Set([...sold, ...rules.gates.flatMap((gate) => gate.price_categories)])];
  const gates = make("div", { class: "stack" });
  const addGate = (/** @type {Gate} */ { name, price_categories: admitted }) => {
    const gate = make("div", { class: "stack-s office-part" },
      field(t("office-gate"), "gate", { value: name, required: true, hint: t("office-gate-admits") }),
      row(...categories.map((key) => check(key, "category", { value: key, checked: admitted.includes(key) })), button(t("office-remove"), () => gate.remove())));
    gates.append(gate);
    gate.querySelector("input").focus();
  };
  rules.gates.forEach(addGate);
  dialog(t("office-rules"), [
    count(t("office-opens"), "opens", { value: rules.opens_minutes_before, placeholder: t("office-any-time") }),
    count(t("office-closes"), "closes", { value: rules.closes_after_end ? null : rules.closes_minutes_after, placeholder: t("office-after-end") }),
    count(t("office-entries"), "entries", { value: rules.entries, min: 1, required: true }),
    check(t("office-per-day"), "daily", { checked: rules.is_per_day }),
    check(t("office-reentry"), "reentry", { checked: rules.has_reentry }),
    gates,
    row(button(t("office-limit-gate"), () => addGate({ name: "", price_categories: [] }))),
  ], {
    submit: t("office-save"),
    act: ({ opens, closes, entries, daily, reentry }) => {
      const limited = [...gates.children].map((gate) => ({ name: gate.querySelector("input").value, price_categories: [...gate.querySelectorAll(":checked")].map((box) => box.value) }));
      if (limited.some((gate) => gate.price_categories.length === 0)) throw mistake(t("office-gate-needs"));
      return save({ opens_minutes_before: counted(opens), closes_minutes_after: counted(closes), entries: counted(entries), is_per_day: Boolean(daily), has_reentry: Boolean(reentry), gates: limited });
    },
  });
}
