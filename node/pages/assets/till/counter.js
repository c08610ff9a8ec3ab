/** The counter's screen. Everything that is rung up passes through here, to be shown, paid by card and printed. */

import { Refused } from "../api.js";
import { make } from "../elements.js";
import { when } from "../office/dates.js";
import { isSameDay } from "../office/days.js";
import { isRunning, nextDate } from "../office/next-date.js";
import { aside, attempt, button, closeDialogs, explain, faults, mistake, notice } from "../office/forms.js";
import { t, texts } from "../texts.js";
import { money } from "../words.js";
import { BasketPanel } from "./basket-panel.js";
import { Basket } from "./basket.js";
import { kept } from "./connection.js";
import { opening, showClosing } from "./drawer.js";
import { listenToKeys } from "./keys.js";
import { settleCard } from "./payment.js";
import { preload } from "./preload.js";
import { Seating } from "./seating.js";

/** @import { Performance, Receipt, Reservation } from "../office/shapes.js" */

export class Counter {
  /** Whether the node's answer is awaited. Meanwhile the map shows this till's own sale as seats that are gone. */
  isRinging = false;
  /** @type {boolean | undefined} */
  #isOpen;
  /** The next performance when the till was last idle. @type {Performance | undefined} */
  #next;
  /** How far the ledger's time is ahead of this browser's, in milliseconds. */
  #clockOffsetMs;
  search = preload(import("./search.js"));

  /** @param {import("./till.js").Till} till @param {Performance[]} dates */
  constructor(till, dates) {
    this.till = till;
    this.dates = dates;
    this.#clockOffsetMs = till.office.now_ms - Date.now();
    this.basket = new Basket();
    this.basket.mayExchange = (booking) => till.may("refund") && !till.awaitsCard(booking.id);
    this.basket.onDrop = ({ name }) => this.tell("warn", t("till-reservation-dropped", { name }));
    this.seating = new Seating(this);
    this.panel = new BasketPanel(this);
    this.troubles = make("div", { class: "stack-s till-troubles", role: "status", "data-testid": "troubles" });
    this.notices = faults();
    this.connectivity = make("span", { "data-testid": "connectivity" });
    this.desk = make("div");
    this.find = button(t("till-find"), () => this.search(({ findBookings }) => findBookings(this)), { key: "S" });
  }

  /** Of the basket's amounts. */
  get currency() {
    return this.basket.back?.booking.currency ?? this.basket.date?.currency ?? this.till.state.session?.currency ?? "USD";
  }

  /** Names the organization that sells a performance, by default that of the basket. @param {string} [performanceId] */
  seller(performanceId) {
    const [item] = performanceId ? [] : this.basket.allItems();
    const id = performanceId ?? [item?.sale].flat()[0]?.performance_id;
    return item?.seller ?? this.dates.find((date) => date.id === id)?.seller_name;
  }

  async start() {
    const { till, basket, dates } = this;
    const { office, state } = till;
    const menus = preload(import("./menu.js"));
    const receipts = preload(import("./receipt-list.js"));
    const bar = make("div", { class: "till-bar" },
      make("h1", {}, t("till-number", { number: state.number })),
      aside(office.venue.name, office.branch, office.duty === "clerk" && office.you),
      this.connectivity,
      make("div", { class: "row" }, this.find,
        button(t("till-receipts"), () => receipts(({ listReceipts }) => listReceipts(this)), { key: "J" }),
        button(t("till-menu"), () => menus(({ menu }) => menu(this)), { key: "M" })));
    const { testMode, demo } = document.body.dataset;
    const demoLink = demo ? [" ", make("a", { href: "/demo", "data-testid": "demo-link" }, demo)] : [];
    const testNotice = testMode ? [make("p", { class: "test-mode", "data-testid": "sandbox-notice" }, testMode, ...demoLink)] : [];
    document.body.replaceChildren(make("main", { class: "till" }, ...testNotice, bar, this.troubles, this.notices, this.desk));
    till.onChange = () => {
      this.#showTill();
      this.#advance();
    };
    basket.onChange = () => {
      this.panel.show();
      this.seating.mark();
    };
    this.#next = this.nextDate();
    const chosen = dates.find(({ id }) => id === kept(`date.${state.id}`));
    basket.date = chosen && this.isCurrentDay(chosen) && !this.#isOvertaken(chosen) ? chosen : this.#next;
    await attempt(this.desk, () => this.#carryOut(till.connection.resume(state.id), false));
    this.#showTill();
    listenToKeys(() => this.panel.usualTender(), (presses) => this.find.hidden || attempt(this.find, () => this.search(({ findBookings }) => findBookings(this, presses))));
    till.watch();
  }

  /** The performance that a customer without other wishes gets now. */
  nextDate() {
    return nextDate(this.till.office, this.dates, Date.now() + this.#clockOffsetMs);
  }

  /** Whether a performance is running or on the day of the next one. @param {Performance} date */
  isCurrentDay(date) {
    return isRunning(date, Date.now() + this.#clockOffsetMs) || isSameDay(this.till.office, date, this.nextDate() ?? date);
  }

  /** Empties the basket for the next customer, who must not get another day by accident. */
  endSale() {
    const { basket } = this;
    const date = basket.homeDate ?? basket.date;
    if (date && !this.isCurrentDay(date)) basket.homeDate = this.nextDate();
    basket.clear();
  }

  /** Moves an idle till on once time has overtaken its performance. A later one that the clerk chose stays. */
  #advance() {
    const { basket } = this;
    if (!this.#isOpen || basket.sells || basket.back || basket.package || this.isRinging || document.querySelector("dialog[open]")) return;
    const before = this.#next;
    this.#next = this.nextDate();
    if (this.#next && this.#next.id !== before?.id && (!basket.date || this.#isOvertaken(basket.date))) this.seating.open(this.#next);
  }

  /** @param {Performance} date */
  #isOvertaken(date) {
    return Date.parse(date.starts_at) < Date.parse(this.#next.starts_at);
  }

  /** Without a gateway, a payment link needs a bank transfer for each performance. @param {(string | undefined)[]} performanceIds */
  acceptsLink(performanceIds) {
    return !this.dates.some((date) => date.accepts_payment_link === false && performanceIds.includes(date.id));
  }

  /** Says something until the clerk does the next thing. @param {string} kind @param {string} words */
  tell(kind, words) {
    this.notices.replaceChildren(notice(kind, words));
  }

  /** @param {string} what the end of its address below the till's @param {object} body */
  ring(what, body) {
    return this.post(`${this.till.path}/${what}`, body);
  }

  /** Has the node write a receipt or a reservation, once. @param {string} path @param {object} body */
  async post(path, body) {
    if (this.isRinging) throw mistake(t("till-busy"));
    return this.#carryOut(this.till.connection.once(this.till.state.id, path, body), true);
  }

  /** @param {Promise<Receipt | Reservation | null>} asked @param {boolean} isFresh false for what was asked before the page was loaded */
  async #carryOut(asked, isFresh) {
    this.isRinging = true;
    // A dialog that is opened meanwhile is about something else: closing it would look like its success.
    const askers = [...document.querySelectorAll("dialog")].reverse();
    try {
      const answer = await asked;
      if (answer) this.#done(answer, isFresh, askers);
      return answer;
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (error.code === "seats-taken") this.seating.source?.taken(error.problem.seats ?? []);
      if (error.code !== "unanswered") throw error;
      // Pressing the button once more would be another sale.
      closeDialogs();
      this.endSale();
      this.panel.forgetReceipt();
      this.tell("bad", explain(error));
    } finally {
      this.isRinging = false;
      this.seating.dropGone();
      this.till.look();
    }
  }

  /** @param {Receipt | Reservation} answer @param {boolean} isFresh @param {HTMLDialogElement[]} askers */
  #done(answer, isFresh, askers) {
    for (const asker of askers) asker.close();
    const taken = "places" in answer ? answer : answer.sold;
    // A receipt has only the till's own money, so the refund through the gateway comes from the quote.
    if (!("places" in answer) && answer.returned && answer.returned.booking_id === this.basket.back?.booking.id) answer.onlineRefund = this.basket.quote?.online_refund;
    if ("places" in answer || answer.tender) {
      closeDialogs();
      this.endSale();
    }
    if ("places" in answer || answer.kind === "closing") this.panel.forgetReceipt();
    // A collected reservation may be for another performance in the same hall.
    if (taken && taken.performance_id === this.basket.date?.id) this.seating.source?.taken(taken.places.map((place) => place.place_id));
    if ("places" in answer) return this.tell("good", `${answer.name}: ${t("till-reserved-until", { when: when(this.till.office, answer.expires_at) })}`);
    if (answer.kind === "handout") this.tell("good", `${texts.word("till-kind", answer.kind)}: ${answer.note}`);
    else if (answer.kind === "closing") showClosing(this.till, answer);
    else if (answer.kind !== "opening") this.panel.showReceipt(answer);
    if (answer.card_due) settleCard(this, answer, isFresh);
    else this.till.deliver(answer);
  }

  #showTill() {
    const { sellsOffline } = this.till;
    this.connectivity.className = sellsOffline ? "tag good" : "tag";
    this.connectivity.textContent = sellsOffline ? t("office-sells-offline") : t("office-needs-internet");
    const troubles = this.#troubles();
    // What has not changed is not read out again, and keeps the focus.
    if (troubles.map((trouble) => trouble.textContent).join("") !== this.troubles.textContent) this.troubles.replaceChildren(...troubles);
    const isOpen = this.till.state.session !== null;
    if (isOpen === this.#isOpen) return;
    this.#isOpen = isOpen;
    this.find.hidden = !isOpen || this.till.office.branch !== null;
    this.desk.className = isOpen ? "till-desk" : "till-closed";
    this.desk.replaceChildren(...(isOpen ? [this.seating.element, this.panel.element] : [opening(this)]));
    this.desk.querySelector("input")?.focus();
    if (isOpen) this.seating.open(this.basket.date);
    else this.seating.stop();
  }

  #troubles() {
    const { till } = this;
    if (till.failure) return [notice("bad", this.#explainOutage(till.failure))];
    const { troubles, unpaid, unprinted } = till.state;
    const isPrinterDown = troubles.some((trouble) => !["drawer_stuck", "signer_silent"].includes(trouble));
    const queue = [...till.missed, ...(isPrinterDown ? unprinted : [])].filter((number) => unpaid.every((receipt) => receipt.number !== number));
    const card = (/** @type {Receipt} */ receipt) => {
      const open = { number: receipt.number, amount: money(Math.abs(receipt.card_due), receipt.currency) };
      return notice("warn", receipt.card_due < 0 ? t("till-card-refund-open", open) : t("till-card-open", open), button(t("till-card-settle"), () => settleCard(this, receipt, false)));
    };
    const printHere = () => button(t("till-print-here", { number: queue[0] }), () => till.printInstead(queue[0]));
    return [
      ...this.#boxOfficeNotices(),
      ...troubles.map((trouble) => notice("warn", texts.word("till-trouble", trouble.replaceAll("_", "-")))),
      ...(queue.length > 0 ? [notice("warn", t("till-unprinted", { count: queue.length }), printHere())] : []),
      ...unpaid.map(card),
    ];
  }

  /** @param {Refused} error of the last poll */
  #explainOutage(error) {
    if (!document.body.dataset.boxOffice) return error.status === 0 ? t("till-no-internet") : explain(error);
    // The box office computer has responded, but cannot reach the venue's region.
    return error.code === "not-home" && !this.till.sellsOffline ? t("till-closed-offline") : explain(error);
  }

  /** Explains why a till that has a box office node needs the internet, or why that node must stay on. */
  #boxOfficeNotices() {
    const { office, state, sellsOffline } = this.till;
    const { boxOffice, hasDevices } = document.body.dataset;
    if (!state.staff_url) return [];
    if (sellsOffline && state.is_disconnected) return [notice("", office.branch ? t("till-disconnected-branch") : t("till-disconnected"))];
    if (sellsOffline) return state.session || office.branch ? [] : [notice("", t("till-keep-on"))];
    if (!boxOffice) return [notice("warn", t("till-through-shop"), make("a", { href: `${state.staff_url}/till?office=${office.id}` }, t("till-to-box-office")))];
    return [notice("warn", hasDevices === undefined ? t("till-not-open") : `${t("till-not-open")} ${t("till-devices-wait")}`)];
  }
}
