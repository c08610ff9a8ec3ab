/** Warnings that a clerk reads before confirming a return or a void. */

import { Refused } from "../api.js";
import { check, notice, permissionNeeded } from "../office/forms.js";
import { isArea } from "../office/seat-kinds.js";
import { t } from "../texts.js";

/** @import { Booking, Receipt, Ticket, Traded } from "../office/shapes.js" */
/** @import { Till } from "./till.js" */

/**
 * Warns about used tickets and about refunds that the till does not pay. Includes the form field `freeSeats` where it applies.
 * @param {Till} till
 * @param {Booking} booking
 * @param {Ticket[]} tickets the tickets to return
 * @returns {HTMLElement[]}
 */
export function returnWarnings(till, booking, tickets) {
  const warnings = [];
  const count = tickets.filter((ticket) => ticket.entries > 0).length;
  if (count > 0) {
    const hasSeats = !tickets.every(isArea);
    warnings.push(notice("warn", hasSeats ? t("till-used-warning", { count }) : t("till-used-warning-no-seats", { count })));
    if (!till.may("return_used")) warnings.push(notice("bad", permissionNeeded("return_used")));
    else if (hasSeats) warnings.push(check(t("till-free-used-seats"), "freeSeats"));
  }
  const price = tickets.reduce((total, ticket) => total + ticket.price, 0);
  if (booking.payout === "bank_transfer" && price > booking.invoice_due) warnings.push(notice("warn", t("till-invoice-paid")));
  if (booking.payout === "box_office" && booking.tender === "invoice" && booking.return_amount > 0) warnings.push(notice("warn", t("till-refund-on-account")));
  if (booking.payout === "after_dispute") warnings.push(notice("warn", t("till-refund-waits")));
  return warnings;
}

/**
 * Reads the current state of a sale and returns the warnings for voiding it. A branch knows no scans or invoice payments.
 * @param {Till} till
 * @param {Traded} sold
 * @returns {Promise<HTMLElement[]>}
 */
export async function voidWarnings(till, sold) {
  if (till.office.branch !== null) return [];
  try {
    /** @type {{items: Booking[]}} */
    const { items } = await till.connection.read(`/v1/offices/${till.office.id}/bookings?${new URLSearchParams({ q: sold.booking_number })}`);
    const booking = items.find(({ id }) => id === sold.booking_id);
    return booking ? returnWarnings(till, booking, booking.tickets.filter((ticket) => ticket.is_valid)) : [];
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    return [notice("warn", t("till-use-unknown"))];
  }
}

/** Marks a receipt that returned used tickets. @param {Receipt} receipt */
export function usedWords({ returned }) {
  return returned?.used ? t("till-used-returned", { count: returned.used }) : null;
}
