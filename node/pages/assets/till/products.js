/** Adds more than one performance to a sale: further performances, packages and renewals, gift cards and passes. */

import { make } from "../elements.js";
import { dateWords } from "../office/dates.js";
import { aside, attempt, button, closeDialogs, dialog, entry, field, lines, mistake, row } from "../office/forms.js";
import { HallMap } from "../office/hall-map.js";
import { t } from "../texts.js";
import { digitsOf, money } from "../words.js";
import { amountField, amountOf } from "./drawer.js";
import { codeField } from "./gift-cards.js";

/** @import { CardProduct, Package, Renewal } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** @param {Counter} counter */
export async function askProduct(counter) {
  const { connection, path } = counter.till;
  /** @type {{packages: Package[], cards: CardProduct[]}} */
  const { packages, cards } = await connection.read(`${path}/products`);
  const current = counter.basket.package;
  const nextPerformance = (/** @type {?Package} */ offer) => {
    startItem(counter, offer);
    counter.seating.askDate();
  };
  const option = (/** @type {string} */ label, /** @type {() => unknown} */ act) => button(label, act, { look: "quiet option" });
  dialog(t("till-add"), [make("div", { class: "stack-s" },
    current?.min_events ? option(t("till-add-to-package", { name: current.name }), () => nextPerformance(current)) : null,
    option(t("till-add-performance"), () => nextPerformance(null)),
    ...packages.flatMap((offer) => [
      option(offer.name, () => (offer.min_events ? nextPerformance(offer) : startItem(counter, offer))),
      offer.has_renewals ? option(t("till-renew-package", { name: offer.name }), () => findRenewal(counter, offer)) : null,
    ]),
    ...cards.map((product) => option(product.name, () => askCard(counter, product))))]);
}

/** Keeps the selected seats in the basket, and starts a new selection. @param {Counter} counter @param {?Package} offer */
async function startItem({ basket, dates, seating, till }, offer) {
  const find = (/** @type {string | undefined} */ id) => dates.find((date) => date.id === id);
  const date = find(basket.performanceId);
  closeDialogs();
  basket.keepSelection(date ? dateWords(till.office, date) : "");
  basket.homeDate ??= basket.date;
  basket.package = offer;
  await seating.open(find(offer?.performance_ids[0]) ?? basket.date);
}

/** Puts a subscriber's seats in the basket. @param {Counter} counter @param {Package | undefined} offer @param {Renewal} renewal */
export async function renew(counter, offer, renewal) {
  const { basket } = counter;
  if (!offer) throw mistake(t("till-renewal-closed"));
  if (basket.back) throw mistake(t("till-return-separately"));
  await startItem(counter, { ...offer, renewal });
  const map = counter.seating.source;
  if (!(map instanceof HallMap)) return;
  basket.choose(renewal.seats.map((seat) => ({ ...map.place(seat.id), concession: seat.concession })), null);
}

/** @param {Counter} counter @param {Package} offer */
function findRenewal(counter, offer) {
  const { till } = counter;
  const search = field(t("till-subscriber"), "q");
  const found = make("div", { "aria-live": "polite" });
  const find = async () => {
    const query = new URLSearchParams({ package_id: offer.id, q: search.querySelector("input").value });
    /** @type {{items: Renewal[], next: ?string}} */
    const { items, next } = await till.connection.read(`${till.path}/renewals?${query}`);
    const entries = items.map((renewal) => entry(renewal.name, renewal.seats.map(({ place }) => place), button(t("till-renew"), () => renew(counter, offer, renewal))));
    found.replaceChildren(lines(entries, t("till-nothing-found")), next ? aside(t("till-find-more")) : "");
  };
  const submit = button(t("till-search"), find, { look: "" });
  dialog(t("till-renew-package", { name: offer.name }), [search, found], { isWide: true, others: [submit] }).addEventListener("submit", () => submit.click());
  attempt(submit, find);
}

/** @param {Counter} counter @param {CardProduct} product */
function askCard({ basket }, { id, name, seller_name: seller, currency, min, max, suggested }) {
  const typed = (/** @type {number} */ amount) => String(amount / 10 ** digitsOf(currency));
  const range = t("till-card-range", { min: money(min, currency), max: money(max, currency) });
  const amount = amountField(t("till-amount"), "amount", min === max ? { value: typed(min), readonly: true } : { hint: range });
  const suggestions = suggested.map((sum) => button(money(sum, currency), () => (amount.querySelector("input").value = typed(sum))));
  dialog(name, [amount, suggested.length > 0 ? row(...suggestions) : null, codeField(t("till-preprinted"), { hint: t("till-preprinted-hint") })], {
    submit: t("till-add"),
    act: (values) => {
      const price = amountOf(values.amount ?? "", currency);
      if (price < min || price > max) throw mistake(range);
      basket.items.push({ title: name, details: [], price, seller, card: { product_id: id, amount: price, code: values.q } });
      closeDialogs();
      basket.onChange();
    },
  });
}
