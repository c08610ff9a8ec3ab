/** The node's prices on the screen: order lines, tax, and the dialog for a promo code, add-ons and a donation. */

import { Refused } from "../api.js";
import { make } from "../elements.js";
import { dateWords } from "../office/dates.js";
import { aside, count, dialog, entry, explain, field } from "../office/forms.js";
import { seatLabel } from "../office/seat-kinds.js";
import { language, t } from "../texts.js";
import { digitsOf, money } from "../words.js";
import { amountField, amountOf } from "./drawer.js";
import { alike, groups, tally, times } from "./tally.js";

/** @import { CardBalance, Item, Quote, Receipt } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** Asks the till's node for the amounts of a trade. @param {Counter} counter @param {object} trade @returns {Promise<Quote>} */
export function readQuote({ till }, trade) {
  return till.connection.call("POST", `${till.path}/quotes`, trade);
}

/** Quotes the basket for cash: as an exchange if the node accepts one, otherwise as a sale and a return, with the `refusal`. @param {Counter} counter @returns {Promise<Quote>} */
export async function quoteBasket(counter) {
  const trade = { ...counter.basket.toQuote(), tender: "cash" };
  let refusal;
  try {
    if (counter.basket.isExchangeable) return { ...(await readQuote(counter, { ...trade, is_exchange: true })), isExchange: true };
  } catch (error) {
    // A temporary failure must not make the customer pay the full price again.
    if (!(error instanceof Refused && error.status >= 400 && error.status < 500 && ![408, 429].includes(error.status))) throw error;
    refusal = explain(error);
  }
  return { ...(await readQuote(counter, trade)), refusal };
}

/** The basket's entries for whatever a quote adds to the listed tickets. @param {Quote} quote @param {number} listed their sum @param {string} currency */
export function quoteEntries(quote, listed, currency) {
  const line = (/** @type {string} */ title, /** @type {string[]} */ details, /** @type {number} */ amount) => entry(title, details, make("span", { class: "money" }, money(amount, currency)));
  const change = quote.ticket_prices.reduce((total, price) => total + price, 0) - listed;
  const discounts = new Set(quote.items.filter((item) => item.kind === "ticket" && item.discount > 0).map((item) => item.name));
  return [
    ...(change === 0 ? [] : [line(change < 0 && discounts.size > 0 ? t("till-discount") : t("till-price-change"), [...discounts], change)]),
    ...mergeOrderFees(quote.items).filter((item) => item.ticket === null).map((item) => line(itemName(item), [], item.net + item.tax)),
    ...(quote.gift_cards ? [line(t("till-sum-gift-cards"), [], -quote.gift_cards)] : []),
    ...(quote.tax.length > 0 ? [make("li", {}, ...taxLines(quote.tax, currency))] : []),
  ];
}

/** Sums the order fees of one name, because each performance of a basket has its own part. @param {Item[]} items */
function mergeOrderFees(items) {
  /** @type {Item[]} */
  const merged = [];
  const isOrderFee = (/** @type {Item} */ item) => item.kind === "fee" && item.ticket === null;
  for (const item of items) {
    const same = isOrderFee(item) && merged.find((other) => isOrderFee(other) && other.name === item.name);
    if (same) Object.assign(same, { net: same.net + item.net, tax: same.tax + item.tax });
    else merged.push({ ...item });
  }
  return merged;
}

/** A receipt's tickets, further lines, tax and payments. @param {Counter} counter @param {Receipt} receipt */
export function receiptLines({ dates, till }, receipt) {
  const { sold, returned, tender, cash, card, rounding, currency, gift_cards: giftCards, parts = [sold ?? returned] } = { ...receipt, ...receipt.basket };
  const priced = (/** @type {string} */ name, /** @type {number} */ amount) => aside(name, money(amount, currency));
  const heading = (/** @type {string} */ performance) => {
    const date = parts.length > 1 && dates.find(({ id }) => id === performance);
    return date ? make("p", { class: "small strong" }, dateWords(till.office, date)) : null;
  };
  const items = parts.flatMap((traded) => {
    const placeOf = (/** @type {Item} */ item) => item.kind === "ticket" && traded.places[item.ticket];
    const same = groups(traded?.items ?? [], (item) => [placeOf(item)?.place_id, placeOf(item)?.kind, itemName(item), item.list_price, item.discount]);
    return same.flatMap((group, nth) => {
      const [item] = group;
      const place = placeOf(item);
      const name = place ? (group.length > 1 ? place.kind : seatLabel(place)) : itemName(item);
      return [
        nth === 0 ? heading(traded.performance_id) : null,
        priced(times(group, name), item.list_price * group.length),
        item.discount > 0 ? priced((place && item.name) || t("till-discount"), -item.discount * group.length) : null,
      ];
    });
  });
  return [
    ...(sold && returned ? alike(returned.places).map((group) => priced(`${t("till-taken-back")}: ${times(group, seatLabel(group[0]))}`, 0 - group[0].price * group.length)) : []),
    ...(items.length > 0 ? items : tally((sold?.places ?? []).map(seatLabel)).map((label) => aside(label))),
    ...taxLines(parts.length === 1 ? (parts[0]?.tax ?? []) : [], currency),
    giftCards ? priced(t("till-sum-gift-cards"), -giftCards) : null,
    ...(receipt.balances ?? []).map((state) => aside(t("till-gift-ending", { suffix: state.suffix }), balanceLabel(state))),
    rounding ? priced(t("till-sum-rounding"), rounding) : null,
    ...(tender === "split" ? [priced(t("till-tender-card"), card), priced(t("till-tender-cash"), cash + rounding)] : []),
  ];
}

/** @param {CardBalance} card */
export function balanceLabel({ balance, currency, visits }) {
  return visits === null ? t("till-balance", { amount: money(balance, currency) }) : t("till-visits", { visits: String(visits) });
}

/** @param {import("../office/shapes.js").Tax[]} rows @param {string} currency */
export function taxLines(rows, currency) {
  return rows.map(({ rate_percent: rate, net, tax }) => aside(rate === null
    ? t("till-untaxed", { amount: money(net, currency) })
    : t("till-tax", { rate: Number(rate).toLocaleString(language, { maximumFractionDigits: 4 }), net: money(net, currency), tax: money(tax, currency) })));
}

/** @param {number} [remaining] the units in stock, if the add-on is limited */
function stockHint(remaining) {
  if (remaining === undefined) return undefined;
  return remaining === 0 ? t("till-add-on-sold-out") : t("till-add-on-stock", { units: String(remaining) });
}

/** Edits the basket's promo code, add-ons and donation. The node checks them before they apply. @param {Counter} counter */
export async function askOptions(counter) {
  const { basket, currency } = counter;
  const findDate = () => counter.dates.find(({ id }) => id === basket.performanceId);
  if (findDate()?.add_ons?.some(({ remaining }) => remaining !== undefined)) await counter.seating.readDates();
  const date = basket.hasSelection && !basket.package ? findDate() : undefined;
  const [offered, before] = [date?.add_ons ?? [], basket.options];
  const quantity = (/** @type {string} */ key) => before.add_ons?.find((chosen) => chosen.key === key)?.quantity;
  dialog(t("till-options"), [
    field(t("till-promo-code"), "code", { value: before.promo_code, autocapitalize: "characters" }),
    ...offered.map(({ key, name, amount, max_per_order: max, remaining }, nth) => count(`${name} · ${money(amount, currency)}`, `addOn${nth}`, {
      value: quantity(key), max: Math.min(max, remaining ?? max), hint: stockHint(remaining),
    })),
    date?.donation ? amountField(t("till-donation", { cause: date.donation }), "donation", { required: false, value: before.donation && String(before.donation / 10 ** digitsOf(currency)) }) : null,
  ], {
    submit: t("till-apply"),
    act: async (values) => {
      const addOns = offered.map(({ key }, nth) => ({ key, quantity: Number(values[`addOn${nth}`] ?? 0) })).filter((chosen) => chosen.quantity > 0);
      const options = { promo_code: values.code, add_ons: addOns, donation: values.donation === undefined ? undefined : amountOf(values.donation, currency) };
      await readQuote(counter, { ...basket.toQuote(options), tender: "cash" });
      basket.options = options;
      basket.onChange();
    },
  });
}

/** @param {Item} item */
function itemName({ name, quantity, kind }) {
  return kind === "add_on" ? `${quantity} × ${name}` : name;
}
