/** The side of the counter: the tickets with their price types, the sum, the ways to pay; between customers, the last receipt. */

import { make } from "../elements.js";
import { aside, button, entry, explain, notice, row, select } from "../office/forms.js";
import { seatLabel } from "../office/seat-kinds.js";
import { t, texts } from "../texts.js";
import { money, tickets } from "../words.js";
import { dueLabel, pay, payLabel, separateWords, voidSale } from "./payment.js";
import { preload } from "./preload.js";
import { askOptions, quoteBasket, quoteEntries, receiptLines } from "./prices.js";
import { returnLabel } from "./purchase.js";
import { purchaseNumber, receiptTitle, tenderLabel } from "./receipts.js";
import { usedWords } from "./returns.js";
import { alike, groups, times } from "./tally.js";

/** @import { Quote, Receipt } from "../office/shapes.js" */

const TENDERS = [["cash", "C"], ["card", "K"], ["invoice", "I"], ["free", "F"], ["split", "B"]];

export class BasketPanel {
  /** @type {number | undefined} Of the receipt that is shown. */
  #number;
  /** The list's entries for the return, which depend on the quote. @type {HTMLElement[]} */
  #returned = [];
  /** The latest request for the basket's quote. It resolves to null if there is none. @type {Promise<?Quote>} */
  quoting = Promise.resolve(null);

  /** @param {import("./counter.js").Counter} counter */
  constructor(counter) {
    this.counter = counter;
    this.list = make("ul", { class: "lines", "data-testid": "basket" });
    this.extras = make("ul", { class: "lines", "data-testid": "extras" });
    this.heading = make("h2", { "data-testid": "count" });
    this.hint = make("p", { class: "soft" });
    this.last = make("div", { class: "stack-s", role: "status", "data-testid": "last" }, this.hint);
    this.total = make("p", { class: "total", "aria-live": "polite", "data-testid": "total" });
    this.tenders = TENDERS.map(([tender, key]) => button(texts.word("till-tender", tender), () => pay(counter, tender), { key, look: { cash: "", split: "quiet compact" }[tender] ?? "quiet" }));
    this.tenders[TENDERS.findIndex(([tender]) => tender === "free")].hidden = !counter.till.may("comp");
    this.types = button(t("till-price-type"), () => this.#nextType(), { key: "T" });
    this.options = button(t("till-options"), () => askOptions(counter), { key: "E" });
    const reservations = preload(import("./reservations.js"));
    const links = preload(import("./payment-link.js"));
    const products = preload(import("./products.js"));
    const giftCards = preload(import("./gift-cards.js"));
    this.link = button(t("till-link"), () => links(({ askForBasketLink }) => askForBasketLink(counter)), { key: "L", look: "quiet" });
    this.reserve = button(t("till-reserve"), () => reservations(({ reserve }) => reserve(counter)), { key: "R" });
    this.reserve.hidden = counter.till.office.branch !== null;
    this.add = button(t("till-add"), () => products(({ askProduct }) => askProduct(counter)), { key: "N" });
    this.giftCard = button(t("till-gift-card"), () => giftCards(({ askGiftCard }) => askGiftCard(counter)), { key: "G" });
    this.credit = button(t("till-to-credit"), () => giftCards(({ refundToCredit }) => refundToCredit(counter)));
    this.clear = button(t("till-clear"), () => this.#clearSale(), { key: "Escape" });
    this.element = make("section", { class: "card till-basket", "aria-label": t("till-tickets") },
      make("div", { class: "row-between" }, this.heading, row(this.add, this.clear)),
      make("div", { class: "till-lines" }, this.list, this.extras, this.last),
      row(this.types, this.options, this.tenders.at(-1), this.reserve, this.giftCard, this.credit),
      make("div", { class: "stack till-pay" }, this.total, make("div", { class: "till-tenders" }, ...this.tenders.slice(0, 2), this.link, ...this.tenders.slice(2, -1))));
  }

  show() {
    const { basket } = this.counter;
    const { lines, reservation, back, sells } = basket;
    if (!sells || (back && !basket.isExchangeable)) basket.giftCards = [];
    this.list.replaceChildren(
      ...basket.items.map((item) => this.#removable(basket.items, item)),
      ...(reservation ? [make("li", {}, aside(t("till-collecting", { name: reservation.name }), tickets(reservation.places.length)))] : []),
      ...(basket.hasSeats ? lines.map((line) => this.#line(line)) : groups(lines, ({ id, concession }) => [id, concession]).map((group) => this.#quantity(group))),
      ...basket.giftCards.map((card) => this.#removable(basket.giftCards, card)),
      ...(back && !sells ? [make("li", {}, aside(t("till-exchange-hint")))] : []),
    );
    this.heading.textContent = basket.count > 0 ? tickets(basket.count) : t("till-tickets");
    this.hint.textContent = basket.hasSeats ? t("till-empty") : t("till-empty-quantities");
    this.last.hidden = sells || back !== null || reservation !== null;
    if (this.last.hidden) this.forgetReceipt();
    this.clear.disabled = !this.last.hidden && basket.package === null;
    this.reserve.disabled = !sells || reservation !== null || back !== null;
    this.link.disabled = !sells;
    const performanceIds = sells ? basket.allItems().flatMap(({ sale }) => sale ?? []).map((sale) => sale.performance_id) : [basket.date?.id];
    this.link.hidden = back !== null || this.reserve.hidden || !this.counter.acceptsLink(performanceIds);
    this.add.hidden = back !== null;
    this.credit.hidden = sells || !back?.tickets.length;
    this.types.disabled = basket.hasSeats && !this.list.querySelector("select");
    this.options.disabled = !sells;
    if (!sells) this.counter.basket.options = {};
    this.#quote();
  }

  /** The way to pay that Enter stands for. */
  usualTender() {
    return this.tenders.find((tender) => !tender.disabled);
  }

  /** Its keys must not reprint or void the sale of a customer who has left. */
  forgetReceipt() {
    this.#number = undefined;
    this.last.replaceChildren(this.hint);
  }

  /** @param {Receipt} receipt */
  showPaid(receipt) {
    if (receipt.number === this.#number) this.showReceipt(receipt);
  }

  /** @param {Receipt} receipt */
  showReceipt(receipt) {
    const { counter } = this;
    this.#number = receipt.number;
    const { amount, cash, change, currency, rounding, sold } = { ...receipt, ...receipt.basket };
    const handed = cash + rounding < 0 ? -(cash + rounding) : change;
    const reprint = () => (sold && !receipt.basket ? counter.ring("handouts", { booking_id: sold.booking_id }) : counter.till.print(receipt.number));
    this.last.replaceChildren(make("div", { class: "stack-s" },
      make("p", { class: "strong" }, receiptTitle(receipt)),
      handed ? make("p", { class: "till-figure good" }, make("span", {}, amount < 0 ? t("till-pay-out") : t("till-change")), money(handed, currency)) : null,
      receipt.onlineRefund ? notice("good", t("till-refunded-online", { amount: money(receipt.onlineRefund, currency) })) : null,
      aside((amount !== 0 || !receipt.onlineRefund) && money(amount, currency), tenderLabel(receipt), sold && purchaseNumber(receipt), usedWords(receipt), receipt.note),
      row(receipt.card_due ? null : button(t("till-reprint"), reprint, { key: "P" }), sold && counter.till.may("void") ? button(t("till-void"), () => voidSale(counter, receipt), { key: "V" }) : null),
      ...receiptLines(counter, receipt)));
  }

  /** @param {import("./basket.js").Line} line */
  #line(line) {
    const { basket } = this.counter;
    const prices = basket.prices(line).map((price) => [price.concession, `${price.concession_name} · ${this.#money(price.amount)}`]);
    const type = select("concession", prices, line.concession);
    type.ariaLabel = `${t("till-price-type")}: ${line.words}`;
    type.addEventListener("change", () => {
      line.concession = type.value;
      this.#quote();
    });
    const remove = button("×", () => basket.remove([line]));
    remove.ariaLabel = `${t("office-remove")}: ${line.words}`;
    return make("li", { class: "till-line" }, make("p", { class: "strong" }, line.words), prices.length > 1 ? type : aside(prices[0]?.[1]), remove);
  }

  /** @param {import("./basket.js").Line[]} group the tickets of one area and type */
  #quantity(group) {
    const { basket } = this.counter;
    const title = `${group.length} × ${basket.typeLabel(group[0])}`;
    const remove = button("×", () => basket.remove(group));
    remove.ariaLabel = `${t("office-remove")}: ${title}`;
    return entry(title, [], make("span", { class: "money" }, this.#money(basket.price(group[0]) * group.length)), remove);
  }

  /** @param {object[]} list @param {{title: string, details: string[], price?: number}} item one of the list's entries */
  #removable(list, item) {
    const remove = button("×", () => {
      list.splice(list.indexOf(item), 1);
      this.counter.basket.onChange();
    });
    remove.ariaLabel = `${t("office-remove")}: ${item.title}`;
    return entry(item.title, item.details, item.price === undefined ? null : make("span", { class: "money" }, this.#money(item.price)), remove);
  }

  /** An Escape that was meant for a dialog must not drop a reservation unnoticed. */
  #clearSale() {
    const { basket } = this.counter;
    const { reservation } = basket.items.find((item) => item.reservation) ?? basket;
    this.counter.endSale();
    if (reservation) basket.onDrop(reservation);
  }

  #nextType() {
    const types = [...this.list.querySelectorAll("select"), ...this.counter.seating.places.querySelectorAll(".stepper input")];
    types[(types.indexOf(document.activeElement) + 1) % types.length]?.focus();
  }

  /** Asks the node for the basket's total. Only the answer to the latest request counts. */
  #quote() {
    const { counter } = this;
    const { basket } = counter;
    const show = (/** @type {?Quote} */ quote, /** @type {HTMLElement[]} */ entries, isPending = false) => {
      basket.quote = quote;
      this.extras.replaceChildren(...entries);
      this.total.classList.toggle("is-estimate", isPending);
      this.#showReturned();
      this.#showTotal();
    };
    const isEmpty = !basket.sells && !basket.back;
    show(null, [], !isEmpty);
    const asked = isEmpty ? Promise.resolve(null) : quoteBasket(counter).then((quote) => {
      if (asked === this.quoting) show(quote, quoteEntries(quote, basket.listed(), counter.currency));
      return quote;
    }, (error) => {
      if (asked === this.quoting) show(null, [make("li", {}, notice("bad", explain(error)))], true);
      return null;
    });
    this.quoting = asked;
  }

  #showReturned() {
    const { basket } = this.counter;
    const { back } = basket;
    const isExchange = basket.isExchange();
    const isOnline = !isExchange && back?.booking.tender === "online";
    const isAutomatic = back?.booking.tender === "online" && back.booking.payout !== "bank_transfer";
    const price = back?.tickets.reduce((total, ticket) => total + ticket.price, 0) ?? 0;
    const elsewhere = isExchange ? price - basket.credit() : 0;
    for (const shown of this.#returned) shown.remove();
    this.#returned = [
      ...(back && basket.sells && !isExchange ? [make("li", {}, notice("warn", separateWords(basket)))] : []),
      ...alike(back?.tickets ?? []).map((group) => {
        const amount = group[0].price * group.length;
        const online = isOnline && isAutomatic && t("till-back-online", { amount: this.#money(amount) });
        const hasNames = back.booking.tickets.some((ticket) => ticket.name !== back.booking.name);
        const names = hasNames && back.tickets.filter((ticket) => ticket.name && group.includes(ticket)).map((ticket) => ticket.name).join(", ");
        return this.#fixed(times(group, seatLabel(group[0])), [t("till-taken-back"), names, group.length > 1 && group[0].kind, online], isOnline ? 0 : 0 - amount);
      }),
      ...(elsewhere > 0 ? [this.#fixed(t("till-not-paid-out"), [isAutomatic && t("till-back-online", { amount: this.#money(elsewhere) })], elsewhere)] : []),
      ...(back?.booking.owed && !isExchange ? [this.#fixed(t("till-owed"), [back.booking.number], -back.booking.owed)] : []),
    ];
    this.list.prepend(...this.#returned);
  }

  #fixed(title, details, amount) {
    return entry(title, details, make("span", { class: "money" }, this.#money(amount)));
  }

  #showTotal() {
    const { basket, till } = this.counter;
    const due = basket.due();
    const isReturn = basket.back !== null && !basket.sells;
    TENDERS.forEach(([tender], nth) => {
      const control = this.tenders[nth];
      control.disabled = !basket.takes(tender);
      control.hidden = (isReturn && control.disabled) || (tender === "free" && !till.may("comp"));
      control.classList.toggle("is-refund", isReturn);
      control.firstChild.textContent = isReturn ? returnLabel(this.counter, -due - (basket.quote?.rounding ?? 0)) : payLabel(basket, tender);
    });
    this.giftCard.hidden = basket.back !== null && !(basket.isExchange() && due > 0);
    this.total.hidden = isReturn && due === 0;
    this.total.replaceChildren(make("span", {}, dueLabel(due, this.counter.basket.back?.booking.tender)), make("span", { class: "money" }, this.#money(Math.abs(due))));
  }

  /** @param {number} amount */
  #money(amount) {
    return money(amount, this.counter.currency);
  }
}
