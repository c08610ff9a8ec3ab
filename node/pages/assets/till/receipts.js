/** Labels of a receipt. */

import { t, texts } from "../texts.js";

/** @import { Receipt } from "../office/shapes.js" */

/** @param {Receipt} receipt */
export function receiptTitle({ number, kind }) {
  return `${t("till-receipt", { number })} · ${texts.word("till-kind", kind)}`;
}

/** Names the means of payment of a receipt, or of the basket that it completes. @param {Receipt} receipt */
export function tenderLabel(receipt) {
  const { amount, tender, gift_cards: giftCards } = { ...receipt, ...receipt.basket };
  const other = tender && (amount !== 0 || !(giftCards || receipt.kind === "return")) && texts.word("till-tender", tender);
  return [giftCards && t("till-sum-gift-cards"), other].filter(Boolean).join(" + ");
}

/** Returns the booking number that the buyer's page and e-mail show for a receipt's purchase. @param {Receipt} receipt */
export function purchaseNumber({ basket, sold, returned }) {
  return (basket?.parts[0] ?? sold ?? returned)?.booking_number;
}
