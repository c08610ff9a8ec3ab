/** The cash session: opened with a float, cash put in and taken out, counted and closed. */

import { make } from "../elements.js";
import { aside, button, dialog, field, form, labelled, mistake, readFirst, select } from "../office/forms.js";
import { t, texts } from "../texts.js";
import { digitsOf, money } from "../words.js";
import { readAmount } from "./amounts.js";
import { taxLines } from "./prices.js";

/** @import { Receipt, Sums } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** The form of a till that is closed. @param {Counter} counter */
export function opening(counter) {
  const currencies = [...new Set(counter.dates.map((date) => date.currency))];
  const open = ({ float = "", increment = "", currency = currencies[0] }) => counter.ring("opening", {
    currency: currency.toUpperCase(), float: amountOf(float, currency), cash_increment: (increment && amountOf(increment, currency)) || undefined,
  });
  // Without a date there is nothing to sell, but refunds may still be owed.
  const currency = currencies.length === 0
    ? field(t("till-currency"), "currency", { required: true, pattern: "[A-Za-z]{3}", placeholder: "EUR" })
    : labelled(t("till-currency"), select("currency", currencies.map((code) => [code, code]), counter.currency));
  return make("div", { class: "card" }, form(open,
    make("h2", {}, t("till-open")),
    amountField(t("till-sum-float"), "float", { hint: t("till-float-hint") }),
    currency,
    amountField(t("till-cash-increment"), "increment", { required: false, hint: t("till-cash-increment-hint") }),
    make("button", { class: "button" }, t("till-open"))));
}

/** @param {Counter} counter @param {Sums} session @param {1 | -1} sign */
export function moveCash(counter, { currency }, sign) {
  const title = sign > 0 ? t("till-put-in") : t("till-take-out");
  dialog(title, [amountField(t("till-amount"), "amount", { hint: t("till-amount-hint") }), reasonField()], {
    submit: title,
    act: ({ amount = "", reason }) => counter.ring("movements", { amount: sign * amountOf(amount, currency), reason }),
  });
}

/** The drawer is counted before the books are shown, and a slip of the finger is seen before it is final. @param {Counter} counter */
export function closeTill(counter) {
  const { connection, path } = counter.till;
  dialog(t("till-close"), [amountField(t("till-sum-counted"), "typed", { hint: t("till-counted-hint") })], {
    submit: t("till-compare"),
    act: async ({ typed = "" }) => {
      const { session, unpaid } = await connection.read(path);
      if (!session || unpaid.length > 0) throw mistake(session ? t("office-refused-cards-open") : t("office-refused-till-closed"));
      const counted = amountOf(typed, session.currency);
      dialog(t("till-close"), [readFirst(t("till-close-words")), ...balance(session, counted)], { submit: t("till-close"), act: () => counter.ring("closing", { counted }) });
    },
  });
}

/** @param {import("./till.js").Till} till @param {Receipt} receipt a closing's */
export function showClosing(till, receipt) {
  if (!receipt.sums) return;
  const cardsSold = receipt.gift_cards_sold ? aside(t("till-cards-sold"), money(receipt.gift_cards_sold, receipt.currency)) : null;
  const reversals = Object.entries(receipt.reversals ?? {}).map(([name, amount]) => (amount ? aside(texts.word("till-sum", name.replace("_", "-")), money(amount, receipt.currency)) : null));
  dialog(t("till-closing", { number: receipt.session }), [aside(t("till-number", { number: till.state.number })), ...taxLines(receipt.tax, receipt.currency), cardsSold, ...reversals, ...balance({ ...receipt.sums, gift_cards: receipt.gift_cards }, receipt.amount)], {
    others: [button(t("till-export"), () => till.export(receipt), { look: "quiet" }), button(t("till-print"), () => till.print(receipt.number), { look: "quiet" })],
  });
}

/** @param {string} label @param {string} name @param {Record<string, unknown>} attributes */
export function amountField(label, name, attributes) {
  return field(label, name, { class: "input till-amount", inputmode: "decimal", maxlength: 20, required: true, ...attributes });
}

/** @param {string} [value] what stands there until the clerk types over it */
export function reasonField(value) {
  return field(t("till-reason"), "reason", { required: true, maxlength: 300, value, onfocus: (event) => event.target.select() });
}

/** Minor units, or a refusal. @param {string} typed @param {string} currency */
export function amountOf(typed, currency) {
  const amount = readAmount(typed, digitsOf(currency));
  if (amount === undefined) throw mistake(t("till-no-amount"));
  return amount;
}

/** @param {Sums} sums @param {number} counted */
function balance(sums, counted) {
  const [all, difference] = [{ ...sums, counted }, counted - sums.drawer];
  const line = (name) => make("div", { class: "row-between" }, make("dt", {}, texts.word("till-sum", name.replace("_", "-"))), make("dd", {}, money(all[name], sums.currency)));
  return [
    make("dl", { class: "soft" }, ...["card", "invoice", ...(sums.gift_cards ? ["gift_cards"] : [])].map(line)),
    make("dl", {}, ...["float", "cash", ...(sums.cash_increment > 1 ? ["rounding"] : []), "moved"].map(line)),
    make("dl", { class: "strong" }, ...["drawer", "counted"].map(line)),
    make("p", { class: difference === 0 ? "till-figure good" : "till-figure warn", "data-testid": "difference" },
      make("span", {}, t("till-difference")), (difference > 0 ? "+" : "") + money(difference, sums.currency)),
  ];
}
