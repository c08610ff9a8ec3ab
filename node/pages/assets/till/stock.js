/** The seats that a branch can sell of one date, row by row. They are in its own books: the hall's map may be out of reach. */

import { make } from "../elements.js";
import { button, dialog, readFirst } from "../office/forms.js";
import { seatLabel } from "../office/seat-kinds.js";
import { t, texts } from "../texts.js";
import { money } from "../words.js";

/** @import { Performance, Place } from "../office/shapes.js" */
/** @import { Listeners } from "../office/hall-map.js" */
/** @import { Till } from "./till.js" */
/** @typedef {{id: string, section: string, row: string, table: ?string, number: string, price_category: string, is_beside: boolean, restricted_view: boolean, seat_kind?: string, remoteness: ?number}} Seat */
/** @typedef {{allotment_id: string, seats: Seat[]}} Allotment */

/** How soon a sale of the branch's other tills is seen. */
const LOOK_MS = 2_000;
/** More than any two seats can be remote. */
const RESTRICTED_COST = 2 ** 33;

export class Stock {
  /** @type {Allotment[]} */
  #allotments = [];
  /** @type {Map<string, HTMLButtonElement>} */
  #buttons = new Map();
  /** @type {string[]} */
  #chosen = [];
  #version = 0;
  #timer = 0;
  element = make("div", { class: "card stack-l till-stock", "data-testid": "stock" });

  /** @param {Till} till @param {Performance} date @param {Listeners} on */
  constructor(till, date, on) {
    this.till = till;
    this.date = date;
    this.on = on;
  }

  /** @param {Till} till @param {Performance} date @param {Listeners} on */
  static async read(till, date, on) {
    const stock = new Stock(till, date, on);
    await stock.#look();
    return stock;
  }

  start() {
    this.#show(this.#allotments);
    // The till says by itself when its node does not answer.
    this.#timer = window.setInterval(() => document.hidden || this.#look().catch(() => {}), LOOK_MS);
  }

  stop() {
    clearInterval(this.#timer);
  }

  /** The price categories, by their usual price. */
  wishes() {
    return [...new Set(this.date.prices.map((price) => price.price_category))].map((key) => [key, this.#price(key)]);
  }

  /** Neighbours with a clear view near the focal point; else the first, since the best rows come first. @param {number} quantity @param {string} wish @returns {Place[]} */
  best(quantity, wish) {
    let [best, least] = [[], Infinity];
    for (const allotment of this.#allotments) {
      let run = [];
      for (const seat of allotment.seats) {
        const fits = !seat.seat_kind && (!wish || seat.price_category === wish) && this.#price(seat.price_category);
        run = !fits ? [] : seat.is_beside ? [...run, seat].slice(-quantity) : [seat];
        if (run.length < quantity) continue;
        const cost = (run.some((seat) => seat.restricted_view) ? RESTRICTED_COST : 0) + (run[0].remoteness ?? 0) + (seat.remoteness ?? 0);
        if (cost < least) [best, least] = [run.map((seat) => placeOf(allotment, seat)), cost];
      }
    }
    return best;
  }

  /** @param {string} id */
  left(id) {
    return Number(this.#buttons.has(id));
  }

  /** @param {string[]} ids */
  choose(ids) {
    this.#chosen = ids;
    for (const [id, seat] of this.#buttons) seat.ariaPressed = String(ids.includes(id));
  }

  /** @param {string[]} ids */
  taken(ids) {
    const rest = (/** @type {Seat[]} */ seats) => seats.flatMap((seat, nth) => (ids.includes(seat.id) ? [] : { ...seat, is_beside: seat.is_beside && !ids.includes(seats[nth - 1].id) }));
    this.#show(this.#allotments.map((allotment) => ({ ...allotment, seats: rest(allotment.seats) })));
  }

  async #look() {
    const version = this.#version;
    const { items } = await this.till.connection.read(`/v1/offices/${this.till.office.id}/stock?performance_id=${this.date.id}`);
    if (version === this.#version && JSON.stringify(items) !== JSON.stringify(this.#allotments)) this.#show(items);
  }

  /** @param {Allotment[]} allotments */
  #show(allotments) {
    const [focused = ""] = [...this.#buttons].find(([, seat]) => seat === document.activeElement) ?? [];
    this.#version += 1;
    this.#allotments = allotments;
    this.#buttons.clear();
    this.element.replaceChildren(...allotments.map((allotment) => this.#block(allotment)));
    if (allotments.length === 0) this.element.append(make("p", { class: "soft" }, t("till-no-stock")));
    this.#buttons.get(focused)?.focus();
    this.choose(this.#chosen);
    this.on.change();
  }

  /** @param {Allotment} allotment */
  #block(allotment) {
    const rows = new Map();
    for (const seat of allotment.seats) {
      const name = `${t(seat.table ? "table-row-of-section" : "till-row", { section: seat.section, row: seat.table ?? seat.row })} · ${this.#price(seat.price_category)}`;
      if (!rows.has(name)) rows.set(name, make("div", { class: "stock-row" }, make("p", { class: "small soft" }, name)));
      const place = placeOf(allotment, seat);
      const pick = button(seat.number, () => this.on.pick(place), { look: seat.is_beside ? "quiet" : "quiet is-apart" });
      pick.ariaLabel = place.words;
      this.#buttons.set(seat.id, pick);
      rows.get(name).append(pick);
    }
    const heading = make("h2", {}, t("seats-free", { count: allotment.seats.length }));
    return make("div", { class: "stack" }, make("div", { class: "row-between" }, heading, button(t("till-relinquish"), () => this.#relinquish(allotment))), ...rows.values());
  }

  /** @param {Allotment} allotment */
  #relinquish({ allotment_id }) {
    const { connection, office } = this.till;
    const act = () => connection.call("POST", `/v1/offices/${office.id}/relinquishments`, { allotment_id }).then(() => this.#look());
    dialog(t("till-relinquish"), [readFirst(t("till-relinquish-words"))], { submit: t("till-relinquish"), look: "danger", act });
  }

  /** Empty if it is not sold. @param {string} category */
  #price(category) {
    const price = this.date.prices.find((price) => price.price_category === category);
    return price ? money(price.amount, this.date.currency) : "";
  }
}

/** @param {Allotment} allotment @param {Seat} seat @returns {Place} */
function placeOf(allotment, { id, section, row, table, number, price_category: category, seat_kind: seatKind }) {
  const place = t(table ? "table-seat-place" : "seat-place", { section, row: table ?? row, seat: number });
  return { id, words: seatLabel({ place, kind: seatKind && texts.word("seat-is", seatKind), seat_kind: seatKind }), category, pool: allotment.allotment_id };
}
