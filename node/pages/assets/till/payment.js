/** Money changes hands: for the basket, for a sale that is voided, and at the card terminal. */

import { Refused } from "../api.js";
import { make } from "../elements.js";
import { aside, attempt, button, dialog, field, mistake, notice, readFirst, row } from "../office/forms.js";
import { seatLabel } from "../office/seat-kinds.js";
import { t, texts } from "../texts.js";
import { digitsOf, money } from "../words.js";
import { readAmount, roundSums } from "./amounts.js";
import { CustomerFields } from "./customer.js";
import { amountField, amountOf, reasonField } from "./drawer.js";
import { readQuote } from "./prices.js";
import { returnLabel } from "./purchase.js";
import { tenderLabel } from "./receipts.js";
import { returnWarnings, voidWarnings } from "./returns.js";

/** @import { Quote, Receipt } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** A customer who types a PIN takes longer than the node waits at a time: some two minutes in all. */
const ASKS_MAX = 24;
const NAME_CHARS_MAX = 100;

/** The amount that the clerk sees. The node rings up no other: if it comes to another, that is shown, to be confirmed. */
class Due {
  figure = make("p", { class: "till-figure", "data-testid": "due" });
  parts = aside();
  element = make("div", { class: "stack-s" }, this.figure, this.parts);
  /** Before cash rounding. */
  amount = 0;
  /** The cash that changes hands, after rounding. */
  cash = 0;
  /** @type {Promise<unknown>} */
  #quoting = Promise.resolve();
  /** Requests a new quote for the trade. @type {() => Promise<?Quote>} */
  requote = async () => null;

  /** @param {number} amount @param {string} currency @param {?string} [tender] */
  constructor(amount, currency, tender) {
    this.currency = currency;
    this.tender = tender;
    this.show({ amount });
  }

  /** Shows a quote when it arrives, unless a later one was requested. If it fails, the trade reports why. @param {Promise<?Quote>} quote */
  follow(quote) {
    const quoting = quote.catch(() => null).then((found) => found && quoting === this.#quoting && this.show(found));
    this.#quoting = quoting;
  }

  /** Waits for the quote. Rejects if the clerk confirmed other amounts than it has. */
  async confirm() {
    const [amount, cash] = [this.amount, this.cash];
    await this.#quoting;
    if (amount !== this.amount || cash !== this.cash) throw new Refused({ code: "other-amount" }, 409);
  }

  /** @param {Counter} counter @param {object} trade */
  async ring(counter, trade) {
    try {
      await counter.ring("trades", { ...trade, expected: this.amount });
    } catch (error) {
      if (error instanceof Refused && error.code === "other-amount") {
        this.show({ amount: error.problem.due });
        this.follow(this.requote());
        counter.seating.readDates();
      }
      throw error;
    }
  }

  /** @param {{amount: number, card?: number, rounding?: number}} quote */
  show({ amount, card: byCard = 0, rounding: quoted = 0 }) {
    const card = this.tender === "split" ? byCard : 0;
    const rounding = ["cash", "split"].includes(this.tender ?? "") ? quoted : 0;
    const part = (/** @type {string} */ name, /** @type {number} */ sum) => `${name} ${money(sum, this.currency)}`;
    [this.amount, this.cash] = [amount, amount - card + rounding];
    this.figure.replaceChildren(make("span", {}, dueLabel(amount, this.tender)), money(Math.abs(amount + rounding), this.currency));
    const split = card !== 0 ? [part(t("till-tender-card"), Math.abs(card)), part(t("till-tender-cash"), Math.abs(this.cash))] : [];
    this.parts.textContent = [...split, ...(rounding ? [part(t("till-sum-rounding"), rounding)] : [])].join(" · ");
    this.parts.hidden = this.parts.textContent === "";
    this.element.dispatchEvent(new Event("change"));
  }
}

/** A return on invoice or to a card pays no cash out. @param {number} amount @param {?string} [tender] */
export function dueLabel(amount, tender) {
  if (amount >= 0) return t("till-to-pay");
  if (tender === "card") return t("till-card-refund");
  return tender === "invoice" ? t("till-invoice-credit") : t("till-pay-out");
}

/** If gift cards pay for everything, the cash button completes the sale. @param {Counter["basket"]} basket @param {string} tender */
export function payLabel(basket, tender) {
  return tender === "cash" && basket.giftCards.length > 0 && basket.due() === 0 ? t("till-redeem") : texts.word("till-tender", tender);
}

/** Explains that the basket's return and sale are not an exchange. @param {Counter["basket"]} basket */
export function separateWords(basket) {
  return `${t("till-not-exchange")} ${basket.quote?.refusal ?? t("till-exchange-needs")}`;
}

/** Asks what the tender needs, and rings the basket up. @param {Counter} counter @param {string} tender */
export function pay(counter, tender) {
  const { basket, currency } = counter;
  const due = new Due(basket.due(tender), currency, tender);
  const cardPart = tender === "split" && basket.sells && due.amount > 0 ? amountField(t("till-card-part"), "card", {}) : null;
  const card = () => (cardPart ? readAmount(cardPart.querySelector("input").value, digitsOf(currency)) : undefined);
  due.requote = () => readQuote(counter, { ...basket.toQuote(), is_exchange: basket.isExchange(tender), tender, card: card() });
  cardPart?.addEventListener("input", () => {
    due.show({ amount: due.amount, card: Math.min(card() ?? 0, due.amount) });
    due.follow(due.requote());
  });
  // The basket's quote is for cash. A card or an invoice pays the same amount, without rounding.
  if (tender === "free" || (tender === "invoice" && basket.isExchange()) || (tender === "split" && !cardPart)) {
    due.follow(due.requote());
  } else {
    if (basket.quote && !cardPart) due.show(basket.quote);
    due.follow(counter.panel.quoting.then((quote) => quote && cardPart ? { ...quote, rounding: 0 } : quote));
  }
  const note = { invoice: t("till-invoice-to"), free: t("till-free-why") }[tender];
  const items = basket.allItems();
  const needsName = items.some((item) => item.package && !item.package.renewal);
  const known = basket.back?.booking ?? items.find((item) => item.reservation)?.reservation;
  const fields = new CustomerFields(counter.till, { known, required: needsName ? ["name"] : [], seller: counter.seller() });
  const customer = make("details", { class: "disclosure", open: needsName }, make("summary", {}, t("till-customer")), fields.element);
  customer.addEventListener("invalid", () => (customer.open = true), { capture: true });
  const separate = notice("warn", "");
  // The node may refuse an exchange after the dialog has opened.
  const showKind = () => {
    customer.hidden = !basket.sells || basket.isExchange(tender);
    separate.hidden = customer.hidden || basket.back === null;
    if (!separate.hidden) separate.firstChild.textContent = separateWords(basket);
  };
  due.element.addEventListener("change", showKind);
  showKind();
  const asking = dialog(basket.sells ? payLabel(basket, tender) : t("till-kind-return"), [
    due.element,
    separate,
    basket.back && counter.till.awaitsCard(basket.back.booking.id) ? notice("warn", t("till-void-unpaid")) : null,
    basket.back && basket.sells && tender === "card" && due.amount > 0 && counter.till.office.branch !== null ? notice("warn", t("till-return-before-card")) : null,
    ...(basket.back ? returnWarnings(counter.till, basket.back.booking, basket.back.tickets) : []),
    cardPart,
    ...((tender === "cash" && due.amount > 0) || cardPart ? cashGiven(due) : []),
    note && basket.sells ? field(note, "note", { required: true, maxlength: 300, value: tender === "invoice" && basket.back?.booking.invoice_recipient?.replaceAll("\n", ", ") }) : null,
    basket.back && reasonField(texts.word("till-kind", basket.sells ? "exchange" : "return")),
    customer,
  ], {
    submit: basket.back ? t("till-confirm") : t("till-sell"),
    act: async (values) => {
      if (cardPart && !((card() ?? 0) > 0 && card() < due.amount)) throw mistake(t("till-card-part-invalid"));
      const wasExchange = basket.isExchange(tender);
      await due.confirm();
      if (wasExchange && !basket.isExchange(tender)) throw mistake(t("till-read-warning"));
      const given = values.given === undefined ? undefined : amountOf(values.given, currency);
      if (given !== undefined && given < due.cash) throw mistake(t("till-too-little", { amount: money(due.cash - given, currency) }));
      /** @type {ReturnType<CustomerFields["read"]>} */
      const buyer = customer.hidden ? {} : fields.read();
      // A renewal takes the subscriber's e-mail address.
      if (buyer.marketing_consent && !buyer.email && !items.some((item) => item.package?.renewal?.email)) throw mistake(t("till-consent-needs-email"));
      // The till and the door find a group by its name, which begins the invoice's recipient.
      if (tender === "invoice" && basket.sells) buyer.name ??= values.note.split(",")[0].trim().slice(0, NAME_CHARS_MAX) || undefined;
      return due.ring(counter, { ...basket.trade(values, buyer), is_exchange: basket.isExchange(tender), tender, given, card: card(), note: values.note });
    },
  });
  asking.dataset.ofBasket = "";
  if (!basket.sells) {
    const showRefund = () => {
      due.element.hidden = due.amount === 0;
      asking.querySelector("button:not([type])").textContent = returnLabel(counter, -(tender === "cash" ? due.cash : due.amount));
    };
    due.element.addEventListener("change", showRefund);
    showRefund();
  }
  const first = /** @type {HTMLElement} */ (asking.querySelector("form > .field input, button:not([type])"));
  first.focus();
}

/** Takes all tickets of a sale back. @param {Counter} counter @param {Receipt} receipt */
export function voidSale(counter, receipt) {
  const { number, amount, sold, returned, tender, currency, parts = [sold], card_due: cardDue, is_exchange_pending: isPending } = { ...receipt, ...receipt.basket };
  if (!sold) return;
  const due = new Due(0 - (isPending || receipt.basket ? amount : sold.amount), currency, tender);
  const request = (/** @type {object} */ details) => (receipt.basket ? { basket: { void: { receipt: number, ...details } } } : { return: { booking_id: sold.booking_id, ...details } });
  if (receipt.basket) {
    due.requote = () => readQuote(counter, { ...request({ reason: t("till-void-reason") }), tender });
    due.follow(due.requote());
  } else if (returned) {
    // An exchange may have been paid for by earlier payments, each of which is refunded by its own method.
    due.requote = async () => {
      const quote = await readQuote(counter, { return: { booking_id: sold.booking_id }, tender: "split" });
      due.tender = quote.refund_tender ?? tender;
      return quote;
    };
    due.follow(due.requote());
  } else if (tender === "split" || (tender === "cash" && (counter.till.state.session?.cash_increment ?? 1) > 1)) {
    due.requote = () => readQuote(counter, { return: { booking_id: sold.booking_id }, tender });
    due.follow(due.requote());
  }
  // The dialog opens at once, so that no key press is lost. Its warnings follow.
  const placeholder = document.createTextNode("");
  const warnings = Promise.all(parts.map((part) => voidWarnings(counter.till, part))).then((lists) => {
    const found = lists.flat();
    placeholder.replaceWith(...found);
    return found;
  });
  const act = async ({ reason = "", freeSeats = "" }) => {
    const isUnread = placeholder.isConnected;
    if ((await warnings).length > 0 && isUnread) throw mistake(t("till-read-warning"));
    await due.confirm();
    await due.ring(counter, { ...request({ reason, free_used_seats: Boolean(freeSeats) }), tender: due.tender });
  };
  dialog(t("till-void-title", { number }), [
    cardDue ? notice("warn", t("till-void-unpaid")) : null,
    cardDue && tender !== "split" && (isPending || !returned) ? null : due.element,
    aside(tenderLabel(receipt), ...new Set(parts.flatMap(({ places }) => places.map(seatLabel)))),
    returned && make("p", {}, isPending ? t("till-void-pending-exchange") : t("till-void-exchange")),
    placeholder,
    reasonField(t("till-void-reason")),
  ], { submit: t("till-void"), look: "danger", act });
}

/**
 * Sees to the card payment of a receipt that stands already.
 * @param {Counter} counter
 * @param {Receipt} receipt
 * @param {boolean} [isFresh] only then is the terminal asked unbidden: later, another customer may stand at it
 */
export function settleCard(counter, receipt, isFresh = true) {
  const { till } = counter;
  const hasTerminal = till.state.has_terminal;
  const say = cardWords(receipt.card_due ?? 0);
  const words = readFirst(hasTerminal ? say.silent : say.alone);
  words.ariaLive = "polite";
  const send = async (/** @type {boolean} */ isConfirmed) => {
    const { result } = await till.connection.call("POST", `${till.path}/receipts/${receipt.number}/card`, { is_confirmed: isConfirmed });
    if (["approved", "void"].includes(result) && receipt.card_due) {
      receipt.card_due = null;
      receipt.is_exchange_pending = false;
      asking.close();
      if (result === "approved") {
        counter.panel.showPaid(receipt);
        till.deliver(receipt);
      }
      till.look();
    }
    if (result === "void_required") words.textContent = t("till-card-void-required");
    return result;
  };
  const ask = async () => {
    words.textContent = t("till-card-asking");
    for (let asks = 0, result = "silent"; result === "silent" && asking.open && asks < ASKS_MAX; asks++) {
      result = await send(false);
      if (result !== "void_required") words.textContent = result === "declined" ? say.declined : say.silent;
    }
  };
  const undo = () => {
    asking.close();
    voidSale(counter, receipt);
  };
  const again = hasTerminal ? button(say.again, ask, { look: "", key: "A" }) : null;
  const asking = dialog(say.title, [new Due(receipt.card_due ?? 0, receipt.currency, "card").element, words], {
    leave: t("till-later"),
    others: [
      again,
      button(say.confirm, () => send(true), { look: hasTerminal ? "quiet" : "", key: "Y" }),
      receipt.sold && till.may("void") ? button(t("till-void"), undo, { look: "quiet", key: "V" }) : null,
    ],
  });
  if (again && isFresh) attempt(again, ask);
}

/** The texts for an amount at the card terminal. @param {number} amount negative for a refund */
function cardWords(amount) {
  return amount < 0
    ? { title: t("till-kind-return"), alone: t("till-card-refund-alone"), silent: t("till-card-refund-silent"), declined: t("till-card-refund-declined"), again: t("till-card-refund-again"), confirm: t("till-card-refund-confirm") }
    : { title: t("till-tender-card"), alone: t("till-card-alone"), silent: t("till-card-silent"), declined: t("till-card-declined"), again: t("till-card-again"), confirm: t("till-card-confirm") };
}

/** The field for the customer's cash, with likely sums and the change as it is typed. @param {Due} due */
function cashGiven(due) {
  const digits = digitsOf(due.currency);
  const given = amountField(t("till-given"), "given", { required: false, hint: t("till-given-hint") });
  const [input, change] = [given.querySelector("input"), make("output", { "data-testid": "change" })];
  const show = () => {
    const rest = input.value === "" ? 0 : (readAmount(input.value, digits) ?? 0) - due.cash;
    change.textContent = rest < 0 ? "–" : money(rest, due.currency);
  };
  const suggested = row();
  const suggest = () => suggested.replaceChildren(...roundSums(due.cash, digits).map((sum) => button(money(sum, due.currency), () => {
    input.value = String(sum / 10 ** digits);
    input.form.querySelector("button:not([type])").focus();
    show();
  })));
  input.addEventListener("input", show);
  due.element.addEventListener("change", show);
  due.element.addEventListener("change", suggest);
  show();
  suggest();
  return [given, suggested, make("p", { class: "till-figure good" }, make("span", {}, t("till-change")), change)];
}
