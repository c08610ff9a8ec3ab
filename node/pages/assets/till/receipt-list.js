/** A till's earlier receipts, the latest first: printed again, voided, exported by session. */

import { make } from "../elements.js";
import { when } from "../office/dates.js";
import { attempt, button, dialog, entry } from "../office/forms.js";
import { seatLabel } from "../office/seat-kinds.js";
import { t } from "../texts.js";
import { money } from "../words.js";
import { showClosing } from "./drawer.js";
import { voidSale } from "./payment.js";
import { purchaseNumber, receiptTitle, tenderLabel } from "./receipts.js";
import { usedWords } from "./returns.js";

/** @import { Receipt } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** @param {Counter} counter */
export function listReceipts(counter) {
  const { till } = counter;
  const list = make("ul", { class: "lines", tabindex: -1, autofocus: true });
  const query = new URLSearchParams({ limit: "20" });
  /** Bookings of which a later receipt took something back. */
  const returned = new Set();
  let session = 0;
  let basketStart = Infinity;
  const read = async () => {
    const { items, next } = await till.connection.read(`${till.path}/receipts?${query}`);
    for (const receipt of /** @type {Receipt[]} */ (items)) {
      if (receipt.session !== session) {
        session = receipt.session;
        list.append(make("li", {}, make("h3", { class: "eyebrow" }, t("till-session", { number: session })), button(t("till-export"), () => till.export(receipt))));
      }
      if (receipt.returned) returned.add(receipt.returned.booking_id);
      // A basket's last receipt stands for all of them.
      if (receipt.number >= basketStart) continue;
      basketStart = receipt.basket?.first_receipt ?? receipt.number;
      list.append(receiptEntry(counter, receipt, (receipt.basket?.parts ?? [receipt.sold]).every((part) => returned.has(part?.booking_id))));
    }
    if (session === 0) list.append(make("li", {}, t("till-nothing-found")));
    query.set("cursor", next);
    earlier.hidden = !next;
  };
  const earlier = button(t("till-earlier"), read, { look: "quiet" });
  dialog(t("till-receipts"), [list], { isWide: true, others: [earlier] });
  attempt(earlier, read);
}

/** @param {Counter} counter @param {Receipt} receipt @param {boolean} isReturned */
function receiptEntry(counter, receipt, isReturned) {
  const { till } = counter;
  const { sold } = receipt;
  const traded = sold ?? receipt.returned;
  const stands = sold && !isReturned && receipt.session === till.state.session?.number;
  const details = [when(till.office, receipt.at), tenderLabel(receipt), purchaseNumber(receipt), traded?.places[0] && seatLabel(traded.places[0]), usedWords(receipt), receipt.note];
  const copy = receipt.card_due ? null : button(t("till-copy"), () => till.print(receipt.number));
  return entry(`${receiptTitle(receipt)} · ${money((receipt.basket ?? receipt).amount, receipt.currency)}`, details,
    stands && till.may("void") ? button(t("till-void"), () => voidSale(counter, receipt)) : null,
    stands && !receipt.card_due && !receipt.basket ? button(t("till-hand-out"), () => counter.ring("handouts", { booking_id: sold.booking_id })) : null,
    receipt.sums ? button(t("till-show"), () => showClosing(till, receipt)) : copy);
}
