/** Paying with gift cards and passes, checking their balance, and refunding to credit. */

import { make } from "../elements.js";
import { when } from "../office/dates.js";
import { dialog, field, mistake } from "../office/forms.js";
import { t } from "../texts.js";
import { money } from "../words.js";
import { reasonField } from "./drawer.js";
import { balanceLabel, readQuote } from "./prices.js";
import { returnWarnings } from "./returns.js";

/** @import { Counter } from "./counter.js" */

/** A field for a card's code. Only a field named `q` accepts a scanner's input. @param {string} label @param {Record<string, unknown>} attributes */
export function codeField(label, attributes) {
  return field(label, "q", { autocapitalize: "characters", spellcheck: "false", ...attributes });
}

/** Reads and describes the card that has a code. @param {Counter} counter @param {string} code */
export async function checkCard({ till }, code) {
  const card = await till.connection.call("POST", `${till.path}/balance-checks`, { code });
  const details = [balanceLabel(card), card.expires_at && t("till-valid-until", { when: when(till.office, card.expires_at) })];
  return { id: card.id, code, title: t("till-gift-ending", { suffix: card.suffix }), details: details.filter(Boolean) };
}

/** Pays for the basket with a card, or shows the card's balance if the basket is empty. @param {Counter} counter */
export function askGiftCard(counter) {
  const { basket, till } = counter;
  if (till.office.branch !== null) throw mistake(t("office-refused-other-office"));
  const code = codeField(t("till-gift-code"), { required: true });
  dialog(t("till-gift-card"), [code], {
    submit: basket.sells ? t("till-apply") : t("till-check-balance"),
    act: async ({ q = "" }) => {
      // The next scan replaces a rejected code.
      code.querySelector("input").select();
      const card = await checkCard(counter, q);
      if (!basket.sells) return counter.tell("good", [card.title, ...card.details].join(" · "));
      const cards = [...basket.giftCards.filter(({ id }) => id !== card.id), card];
      await readQuote(counter, { ...basket.toQuote(basket.options, cards), tender: "cash" });
      basket.giftCards = cards;
      basket.onChange();
    },
  });
}

/** Returns the basket's tickets for a new card instead of money. @param {Counter} counter */
export async function refundToCredit(counter) {
  const { basket, currency, till } = counter;
  const request = (/** @type {{reason?: string}} */ values) => ({ basket: { credit: basket.trade(values).return }, tender: "cash" });
  const quote = await readQuote(counter, request({ reason: t("till-kind-return") }));
  const figure = (/** @type {string} */ label, /** @type {number} */ amount) => make("p", { class: "till-figure" }, make("span", {}, label), money(Math.abs(amount), currency));
  dialog(t("till-to-credit"), [
    figure(t("till-sum-gift-cards"), quote.gift_cards ?? 0),
    quote.amount === 0 ? null : figure(t("till-pay-out"), quote.amount + quote.rounding),
    make("p", {}, t("till-to-credit-words")),
    ...returnWarnings(till, { ...basket.back.booking, payout: "credit" }, basket.back.tickets),
    reasonField(t("till-kind-return")),
  ], { submit: t("till-to-credit"), act: (values) => counter.ring("trades", { ...request(values), expected: quote.amount }) });
}
