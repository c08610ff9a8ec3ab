/** The purchase that a booking belongs to: its items, its money, and the balances that a till can settle. */

import { make } from "../elements.js";
import { aside, button, dialog, entry, labelled, lines, mistake, notice, select } from "../office/forms.js";
import { t, texts } from "../texts.js";
import { digitsOf, money } from "../words.js";
import { readAmount } from "./amounts.js";
import { amountField, amountOf } from "./drawer.js";
import { tally } from "./tally.js";

/** @import { Booking, PurchaseItem } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/**
 * Returns the items of a booking's purchase, or none if the booking is the only one.
 * @param {Booking} booking
 * @returns {PurchaseItem[]}
 */
export function severalItems(booking) {
  const items = booking.purchase_details?.items ?? [];
  return items.length > 1 ? items : [];
}

/**
 * Lists the items of a purchase, with buttons that open the others.
 * @param {Booking} booking
 * @param {(item: PurchaseItem) => unknown} open
 * @returns {HTMLElement}
 */
export function purchaseItems(booking, open) {
  const items = severalItems(booking).map((item) => entry(
    item.label,
    [item.state_text, ...tally(item.seats), item.invoice_due > 0 && invoiceWords(item.invoice_due, booking), item.refund_owed > 0 && `${t("till-owed")}: ${money(item.refund_owed, booking.currency)}`],
    item.booking_id === booking.id ? aside(t("till-booking-open")) : button(t("till-open-booking", { number: item.number }), () => open(item)),
  ));
  return make("div", { class: "stack-s", "data-testid": "purchase-items" }, make("h3", {}, t("till-purchase-items")), lines(items, ""));
}

/**
 * Lists the purchase's payments and refunds.
 * @param {Booking} booking
 * @returns {?HTMLElement}
 */
export function purchaseMoney({ purchase }) {
  if (!purchase) return null;
  const amounts = [...purchase.payments, ...purchase.totals].map(({ label, detail, amount }) => entry(label, [detail], make("span", { class: "money" }, amount)));
  return make("div", { "data-testid": "purchase" }, lines(amounts, ""));
}

/**
 * @param {number} due the unpaid amount, in minor units
 * @param {Booking} booking
 * @returns {string}
 */
export function invoiceWords(due, { currency }) {
  return t("till-invoice-due", { amount: money(due, currency) });
}

/**
 * Returns the notices about an unpaid invoice and an owed refund, with the buttons that settle them.
 * @param {Counter} counter
 * @param {Booking} booking
 * @returns {(HTMLElement | null)[]}
 */
export function balanceNotices(counter, booking) {
  const { currency, due_at_till: due = 0, owed_at_till: owed = 0 } = booking;
  const take = due > 0 ? button(t("till-take-payment"), () => settle(counter, booking, due)) : null;
  const payOut = counter.till.may("refund") ? button(t("till-pay-out"), () => settle(counter, booking, -owed)) : null;
  const unpaid = booking.awaits_transfer ? t("till-awaits-transfer") : invoiceWords(booking.invoice_due, booking);
  return [
    booking.awaits_transfer || booking.invoice_due > 0 ? notice("warn", unpaid, take) : null,
    owed > 0 ? notice("warn", `${t("till-owed")}: ${money(owed, currency)}`, payOut) : null,
  ];
}

/**
 * Returns the label of a button that pays money back.
 * @param {string} amount formatted
 * @param {string | undefined} tender
 * @returns {string}
 */
function refundLabel(amount, tender) {
  if (tender === "cash") return t("till-refund-cash", { amount });
  if (tender === "card") return t("till-refund-card", { amount });
  return tender === "invoice" ? t("till-refund-invoice", { amount }) : t("till-refund-amount", { amount });
}

/**
 * Returns the label of the button that confirms a basket with nothing but a return.
 * @param {Counter} counter
 * @param {number} paidOut the amount that the till itself refunds or credits
 * @returns {string}
 */
export function returnLabel({ basket, currency }, paidOut) {
  const online = basket.quote?.online_refund ?? 0;
  if (online > 0) return refundLabel(money(online + paidOut, currency), paidOut > 0 ? "split" : "card");
  if (paidOut > 0) return refundLabel(money(paidOut, currency), basket.refundTender);
  return basket.quote?.gift_cards ? t("till-refund-to-gift-card") : t("till-cancel-tickets");
}

/**
 * @param {Counter} counter
 * @param {Booking} booking
 * @param {number} balance the most that the customer can pay, or the negative amount that they are owed
 */
function settle(counter, { id, number, currency }, balance) {
  const digits = digitsOf(currency);
  const increment = counter.till.state.session?.cash_increment || 1;
  const inCash = (/** @type {number} */ amount) => Math.round(amount / increment) * increment;
  const tender = select("tender", ["cash", "card"].map((name) => [name, texts.word("till-tender", name)]));
  const typed = balance > 0 ? amountField(t("till-amount"), "amount", { value: (balance / 10 ** digits).toFixed(digits) }) : null;
  const given = balance > 0 ? amountField(t("till-given"), "given", { required: false, hint: t("till-given-hint") }) : null;
  const terminal = notice("", balance > 0 ? t("till-card-alone") : t("till-card-refund-alone"));
  const title = balance > 0 ? t("till-take-payment") : t("till-pay-out");
  const asking = dialog(`${title}: ${number}`, [typed, labelled(t("till-payment-method"), tender), given, terminal], {
    submit: title,
    act: (values) => {
      const amount = typed ? amountOf(values.amount ?? "", currency) : balance;
      if (amount === 0 || amount > balance) throw mistake(t("till-payment-range", { amount: money(balance, currency) }));
      const received = tender.value === "cash" && values.given ? amountOf(values.given, currency) : undefined;
      if (received !== undefined && received < inCash(amount)) throw mistake(t("till-too-little", { amount: money(inCash(amount) - received, currency) }));
      return counter.ring("settlements", { booking_id: id, amount, tender: tender.value, given: received });
    },
  });
  const show = () => {
    const exact = typed ? readAmount(typed.querySelector("input").value, digits) ?? 0 : -balance;
    const amount = money(tender.value === "cash" ? inCash(exact) : exact, currency);
    asking.querySelector("button:not([type])").textContent = typed ? t("till-take-amount", { amount }) : refundLabel(amount, tender.value);
    terminal.hidden = tender.value !== "card";
    if (given) given.hidden = !terminal.hidden;
  };
  asking.addEventListener("input", show);
  show();
}
