/** What the customer at the counter is about to get and to give back. Nothing of it is held: the node decides when it is rung up. */

import { mistake } from "../office/forms.js";
import { t } from "../texts.js";
import { tally } from "./tally.js";

/** @import { Booking, Package, Performance, Place, Quote, Reservation, Ticket } from "../office/shapes.js" */
/** @typedef {Place & {concession: string}} Line */
/** @typedef {{performance_id?: string, selection?: object}} Seats a selection, a reservation or both, as the API takes it */
/** @typedef {{title: string, details: string[], price: number, count?: number, package?: ?Package, reservation?: ?Reservation, sale?: Seats | Seats[], card?: object, seller?: string}} BasketItem */

export class Basket {
  /** @type {Performance | undefined} */
  date;
  /** The performance to return to after a sale that added others. @type {Performance | undefined} */
  homeDate;
  /** @type {Line[]} */
  lines = [];
  /** Where the lines are the best places of; null if somebody picked them. @type {?string} */
  wish = null;
  /** The reservation that the lines collect. The node keeps its seats until the sale, however the lines change. @type {?Reservation} */
  reservation = null;
  /** @type {?{booking: Booking, tickets: Ticket[]}} */
  back = null;
  /** @type {{promo_code?: string, add_ons?: {key: string, quantity: number}[], donation?: number}} */
  options = {};
  /** Earlier selections, and cards to sell. @type {BasketItem[]} */
  items = [];
  /** The package that the lines belong to. @type {?Package} */
  package = null;
  /** The gift cards and passes that pay. @type {{id: string, code: string, title: string, details: string[]}[]} */
  giftCards = [];
  /** The node's quote for a cash payment, once it has arrived. @type {?Quote} */
  quote = null;
  onChange = () => {};
  /** Reports a reservation that leaves the basket unsold. @type {(reservation: Reservation) => void} */
  onDrop = () => {};
  /** Whether this till may exchange a booking's tickets. @type {(booking: Booking) => boolean} */
  mayExchange = () => false;

  /** Whether the lines can replace the returned tickets one for one. The node checks the other conditions. */
  get isExchangeable() {
    const { promo_code: code, add_ons: addOns = [], donation } = this.options;
    if (!this.back || this.reservation || this.lines.length === 0 || code || addOns.length > 0 || donation) return false;
    return this.lines.length === this.back.tickets.length && this.mayExchange(this.back.booking);
  }

  /** Whether only the difference is settled. Otherwise the sale and the return are independent. @param {string} [tender] */
  isExchange(tender = "cash") {
    return !["invoice", "free"].includes(tender) && (this.quote ? Boolean(this.quote.isExchange) : this.isExchangeable);
  }

  /** The payment method that the till refunds with. */
  get refundTender() {
    return this.quote?.refund_tender ?? this.back?.booking.tender;
  }

  get sells() {
    return this.hasSelection || this.items.length > 0;
  }

  get hasSelection() {
    return this.lines.length > 0;
  }

  /** Whether the lines differ from the reservation that they collect. */
  get changesReservation() {
    const reserved = this.reservation?.places.map(({ place_id: id, concession }) => ({ id, concession }));
    return reserved !== undefined && !areSameTickets(this.lines, reserved);
  }

  /** Whether the sale has one performance at its usual prices and no gift card. A return can be added only to such a sale. */
  get isPlain() {
    return this.items.length === 0 && this.package === null && this.giftCards.length === 0;
  }

  get performanceId() {
    return this.date?.id;
  }

  get hasSeats() {
    return this.date?.has_seats ?? true;
  }

  /** The price of the default ticket type. */
  get usualPrice() {
    return (this.package ?? this.date)?.prices[0];
  }

  /** The number of tickets to sell. */
  get count() {
    return sum(this.allItems().map((item) => item.count ?? 0));
  }

  /** The price types of a place, the usual one first. @param {Place} place */
  prices(place) {
    return (this.package ?? this.date)?.prices.filter((price) => price.price_category === place.category) ?? [];
  }

  /** @param {Line} line */
  price(line) {
    return this.#priceOf(line)?.amount ?? 0;
  }

  /** Names a line's ticket type, and its area if the performance sells several categories or the basket has several areas. @param {Line} line */
  typeLabel(line) {
    const needsArea = this.lines.some(({ id }) => id !== line.id) || this.date.prices.some((price) => price.price_category !== line.category);
    return [this.#priceOf(line)?.concession_name, needsArea && line.words].filter(Boolean).join(", ");
  }

  /** @param {Line} line */
  #priceOf(line) {
    return this.prices(line).find((price) => price.concession === line.concession);
  }

  /** The amount that the till pays out or credits to an invoice. Until the quote arrives, it is an estimate. */
  credit(tender = "cash") {
    if (!this.back) return 0;
    if (this.quote && this.isExchange(tender) === this.isExchange()) return this.quote.credit;
    const { booking, tickets } = this.back;
    const price = sum(tickets.map((ticket) => ticket.price));
    if (this.isExchange(tender)) return Math.min(price, this.listed() + booking.return_amount);
    return Math.min(booking.return_amount, booking.owed + price);
  }

  /** The sum of the prices that are listed next to the tickets. */
  listed() {
    return sum(this.allItems().map((item) => item.price));
  }

  /** Turns the selected seats into an item, so that others can be selected. @param {string} performance its description */
  keepSelection(performance) {
    this.items = this.allItems(this.options, performance);
    this.options = { promo_code: this.options.promo_code };
    if (this.hasSelection) this.reservation = null;
    this.dropSelection();
  }

  /** The items, followed by the selected seats. @returns {BasketItem[]} */
  allItems(options = this.options, performance = "") {
    if (!this.hasSelection) return this.items;
    const offer = this.package;
    return [...this.items, {
      title: offer?.name ?? performance,
      details: [offer?.min_events ? performance : "", ...tally(this.lines.map((line) => (this.hasSeats ? line.words : this.typeLabel(line))))],
      price: sum(this.lines.map((line) => this.price(line))),
      count: this.lines.length,
      package: offer,
      reservation: this.reservation,
      sale: { ...this.#seats(), ...(offer ? {} : options) },
    }];
  }

  #seats() {
    const selection = this.reservation && !this.changesReservation ? undefined : this.selection();
    return { performance_id: this.performanceId, reservation_id: this.reservation?.id, selection };
  }

  /** A sale that is not plain, as the API takes it. The promo code is tried on every performance. */
  basketSale(options = this.options, giftCards = this.giftCards) {
    const items = this.allItems(options);
    const salesOf = (/** @type {?Package} */ offer) => items.filter((item) => item.package === offer).flatMap(({ sale }) => sale);
    const offers = [...new Set(items.flatMap((item) => item.package ?? []))];
    return {
      tickets: salesOf(null).map((sale) => ({ ...sale, promo_code: options.promo_code })),
      packages: offers.map((offer) => ({ package_id: offer.id, renewal_id: offer.renewal?.id, dates: salesOf(offer) })),
      cards: items.flatMap((item) => item.card ?? []),
      gift_cards: giftCards.map(({ code }) => code),
    };
  }

  /** The amount that the customer pays, or gets if it is negative. Until the quote arrives, it is an estimate. @param {string} [tender] */
  due(tender) {
    if (tender === "free") return 0 - this.credit(tender);
    if (this.isExchange(tender) !== this.isExchange()) return this.listed() - this.credit(tender);
    return this.quote?.amount ?? this.listed() - this.credit();
  }

  /** A refund uses the original payment method. @param {string} tender */
  takes(tender) {
    if (["free", "invoice"].includes(tender) && (this.giftCards.length > 0 || this.items.some((item) => item.card))) return false;
    if (tender === "free" && this.items.some((item) => item.reservation?.package_name)) return false;
    if (this.giftCards.length > 0 && this.due() === 0) return tender === "cash";
    if (this.isExchange(tender)) return this.due() > 0 || tender === (this.due() < 0 ? this.refundTender : "cash");
    if (tender === "split" && this.sells && this.back) return false;
    if (this.credit(tender) > 0) return tender === this.refundTender;
    return this.sells || (this.back !== null && tender === "cash");
  }

  /** Chooses these places instead; the nth keeps its own price type, or else that of the nth before. @param {(Place & Partial<Line>)[]} places @param {?string} wish */
  choose(places, wish) {
    this.lines = places.map((place, nth) => {
      const prices = this.prices(place);
      return { ...place, concession: (prices.find((price) => price.concession === (place.concession ?? this.lines[nth]?.concession)) ?? prices[0])?.concession };
    });
    this.wish = wish;
    this.onChange();
  }

  /** @param {Line[]} lines */
  remove(lines) {
    [this.lines, this.wish] = [this.lines.filter((line) => !lines.includes(line)), null];
    this.onChange();
  }

  /** Empties the selection. A reservation stays open at the node. */
  dropSelection() {
    if (this.reservation) this.onDrop(this.reservation);
    this.reservation = null;
    this.choose([], null);
  }

  /** @param {Booking} booking @param {Ticket[]} tickets none pays out only what is owed */
  takeBack(booking, tickets) {
    if (!this.isPlain) throw mistake(t("till-return-separately"));
    this.back = { booking, tickets };
    this.onChange();
  }

  clear() {
    this.back = null;
    this.date = this.homeDate ?? this.date;
    this.homeDate = undefined;
    this.items = [];
    this.package = null;
    this.reservation = null;
    this.choose([], null);
  }

  /** How many tickets of a seat or area are kept for this customer, by their reservation or renewal. @param {string} id */
  kept(id) {
    const ids = this.reservation?.places.map((place) => place.place_id) ?? this.package?.renewal?.seats.map((seat) => seat.id) ?? [];
    return ids.filter((other) => other === id).length;
  }

  /** The lines that cannot be sold any more. @param {(id: string) => number} left */
  gone(left) {
    return this.lines.filter(({ id }, nth) => this.lines.slice(0, nth).filter((line) => line.id === id).length >= left(id) + this.kept(id));
  }

  /** The lines as the API takes them. */
  selection() {
    if (this.lines[0]?.pool !== "areas") return { seats: this.lines.map(({ id, concession }) => ({ id, concession })) };
    const areas = new Map();
    for (const { id, concession } of this.lines) {
      const key = `${id} ${concession}`;
      areas.set(key, { area: id, concession, quantity: (areas.get(key)?.quantity ?? 0) + 1 });
    }
    return { areas: [...areas.values()] };
  }

  /** Both halves of a trade as a quote request takes them. */
  toQuote(options = this.options, giftCards = this.giftCards) {
    if (this.back && giftCards.length > 0) return this.trade({ reason: t("till-kind-exchange") }, {}, options, giftCards);
    if (!this.isPlain || giftCards.length > 0) return { basket: { sale: this.basketSale(options, giftCards) } };
    const tickets = this.lines.map(({ category, concession }) => ({ price_category: category, concession }));
    return {
      sale: this.sells ? { performance_id: this.performanceId, reservation_id: this.reservation?.id, changes_reservation: this.changesReservation, tickets, ...options } : undefined,
      return: this.back ? { booking_id: this.back.booking.id, ticket_ids: this.back.tickets.map(({ id }) => id) } : undefined,
    };
  }

  /** Both halves of a trade as the API takes them. @param {{reason?: string, freeSeats?: string}} said @param {object} [customer] */
  trade({ reason, freeSeats }, customer = {}, options = this.options, giftCards = this.giftCards) {
    if (!this.isPlain && !this.back) return { basket: { sale: { ...this.basketSale(), ...customer } } };
    const halves = {
      sale: this.sells ? { ...this.#seats(), ...options, ...customer } : undefined,
      return: this.back ? { booking_id: this.back.booking.id, ticket_ids: this.back.tickets.map(({ id }) => id), reason, free_used_seats: Boolean(freeSeats) } : undefined,
    };
    return giftCards.length > 0 ? { basket: { exchange: { ...halves, gift_cards: giftCards.map(({ code }) => code) } } } : halves;
  }
}

/** Compares seats and ticket types, in any order. @param {{id: string, concession: string}[][]} lists */
export function areSameTickets(...lists) {
  const [one, other] = lists.map((tickets) => tickets.map(({ id, concession }) => `${id} ${concession}`).sort().join());
  return one === other;
}

/** @param {number[]} amounts */
export function sum(amounts) {
  return amounts.reduce((total, amount) => total + amount, 0);
}
