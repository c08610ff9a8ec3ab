/** What the customer at the counter is about to get and to give back. Nothing of it is held: the node decides when it is rung up. */

/** @import { Booking, Performance, Place, Quote, Reservation, Ticket } from "../office/shapes.js" */
/** @typedef {Place & {concession: string}} Line */

export class Basket {
  /** @type {Performance | undefined} */
  date;
  /** @type {Line[]} */
  lines = [];
  /** Where the lines are the best places of; null if somebody picked them. @type {?string} */
  wish = null;
  /** Sold instead of lines. @type {?Reservation} */
  reservation = null;
  /** @type {?{booking: Booking, tickets: Ticket[]}} */
  back = null;
  /** @type {{promo_code?: string, add_ons?: {key: string, quantity: number}[], donation?: number}} */
  options = {};
  /** The node's quote for a cash payment, once it has arrived. @type {?Quote} */
  quote = null;
  onChange = () => {};
  /** Whether this till may exchange a booking's tickets. @type {(booking: Booking) => boolean} */
  mayExchange = () => false;

  /** Whether the lines can replace the returned tickets one for one. The node checks the other conditions. */
  get isExchangeable() {
    const { promo_code: code, add_ons: addOns = [], donation } = this.options;
    if (!this.back || this.lines.length === 0 || code || addOns.length > 0 || donation) return false;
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
    return this.lines.length > 0 || this.reservation !== null;
  }

  get performanceId() {
    return this.reservation?.performance_id ?? this.date?.id;
  }

  /** The price types of a place, the usual one first. @param {Place} place */
  prices(place) {
    return this.date?.prices.filter((price) => price.price_category === place.category) ?? [];
  }

  /** @param {Line} line */
  price(line) {
    return this.prices(line).find((price) => price.concession === line.concession)?.amount ?? 0;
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
    return sum(this.reservation?.places.map((place) => place.price) ?? this.lines.map((line) => this.price(line)));
  }

  /** The amount that the customer pays, or gets if it is negative. Until the quote arrives, it is an estimate. @param {string} [tender] */
  due(tender) {
    if (tender === "free") return 0 - this.credit(tender);
    if (this.isExchange(tender) !== this.isExchange()) return this.listed() - this.credit(tender);
    return this.quote?.amount ?? this.listed() - this.credit();
  }

  /** A refund uses the original payment method. @param {string} tender */
  takes(tender) {
    if (this.isExchange(tender)) return this.due() > 0 || tender === (this.due() < 0 ? this.refundTender : "cash");
    if (tender === "split" && this.sells && this.back) return false;
    if (this.credit(tender) > 0) return tender === this.refundTender;
    return this.sells || (this.back !== null && tender === "cash");
  }

  /** Chooses these places instead; the nth keeps the price type of the nth before. @param {Place[]} places @param {?string} wish */
  choose(places, wish) {
    this.lines = places.map((place, nth) => {
      const prices = this.prices(place);
      return { ...place, concession: (prices.find((price) => price.concession === this.lines[nth]?.concession) ?? prices[0])?.concession };
    });
    [this.wish, this.reservation] = [wish, null];
    this.onChange();
  }

  /** @param {Line[]} lines */
  remove(lines) {
    [this.lines, this.wish] = [this.lines.filter((line) => !lines.includes(line)), null];
    this.onChange();
  }

  /** @param {Reservation} reservation */
  collect(reservation) {
    [this.lines, this.wish, this.reservation] = [[], null, reservation];
    this.options = {};
    this.onChange();
  }

  /** @param {Booking} booking @param {Ticket[]} tickets none pays out only what is owed */
  takeBack(booking, tickets) {
    this.back = { booking, tickets };
    this.onChange();
  }

  clear() {
    this.back = null;
    this.choose([], null);
  }

  /** The lines that cannot be sold any more. @param {(id: string) => number} left */
  gone(left) {
    return this.lines.filter(({ id }, nth) => this.lines.slice(0, nth).filter((line) => line.id === id).length >= left(id));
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
  toQuote(options = this.options) {
    const tickets = this.lines.map(({ category, concession }) => ({ price_category: category, concession }));
    return {
      sale: this.sells ? { performance_id: this.performanceId, reservation_id: this.reservation?.id, tickets, ...options } : undefined,
      return: this.back ? { booking_id: this.back.booking.id, ticket_ids: this.back.tickets.map(({ id }) => id) } : undefined,
    };
  }

  /** Both halves of a trade as the API takes them. @param {{name?: string, email?: string, reason?: string, freeSeats?: string}} said */
  trade({ name, email, reason, freeSeats }) {
    const places = this.reservation ? { reservation_id: this.reservation.id } : { selection: this.selection() };
    return {
      sale: this.sells ? { performance_id: this.performanceId, ...places, ...this.options, name, email } : undefined,
      return: this.back ? { booking_id: this.back.booking.id, ticket_ids: this.back.tickets.map(({ id }) => id), reason, free_used_seats: Boolean(freeSeats) } : undefined,
    };
  }
}

/** @param {number[]} amounts */
function sum(amounts) {
  return amounts.reduce((total, amount) => total + amount, 0);
}
