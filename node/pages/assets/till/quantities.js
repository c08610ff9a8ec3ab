/** Replaces the seat map where there are no seats: a quantity for each area and ticket type. */

import { make } from "../elements.js";
import { HallMap } from "../office/hall-map.js";
import { t } from "../texts.js";
import { money } from "../words.js";

/** @import { Line } from "./basket.js" */
/** @typedef {{id: string, concession: string}} Wanted a ticket, whose area may belong to another seat map */

/** The most tickets that any sale can have. */
const TICKETS_MAX = 200;

export class Quantities extends HallMap {
  /** @type {{line: Line, input: HTMLInputElement}[]} */
  #rows = [];

  /**
   * @param {?string} performance
   * @param {any} seats
   * @param {import("../office/hall-map.js").Listeners} on
   * @param {import("./counter.js").Counter} counter
   */
  constructor(performance, seats, on, counter) {
    super(performance, seats, on);
    this.counter = counter;
    /** @type {HTMLElement[]} */
    this.tags = this.hall.areas.map(() => make("span", { "data-testid": "free" }));
    const sections = this.tags.map((tag, nth) => {
      const place = this.place(this.hall.areas[nth].id);
      const rows = counter.basket.prices(place).map((price) => this.#row({ ...place, concession: price.concession }, price));
      return rows.length > 0 ? make("div", { class: "stack-s" }, make("div", { class: "row" }, make("h2", {}, place.words), tag), make("ul", { class: "lines" }, ...rows)) : null;
    });
    this.element = make("div", { class: "card stack-l till-quantities", "data-testid": "quantities" }, ...sections, this.live);
    document.documentElement.dataset.steppers = "";
  }

  start() {
    this.watch();
  }

  showFree() {
    this.tags.forEach((tag, nth) => {
      const { free } = this.hall.areas[nth];
      tag.className = free > 0 ? "tag" : "tag bad";
      tag.textContent = free > 0 ? t("places-left-in-area", { count: free }) : t("till-sold-out");
    });
  }

  /** Shows the basket's quantities. */
  choose() {
    for (const { line, input } of this.#rows) {
      const { length } = this.#same(line);
      if (Number(input.value) !== length) input.value = String(length);
    }
  }

  /** A pass is limited by its fullest date. @param {any[]} others */
  excludeTaken(others) {
    const least = (/** @type {{index: number, free: number}} */ { index, free }) => [index, Math.min(free, ...others.map(({ areas }) => areas[index]?.free ?? 0))];
    this.hall.change(this.hall.seq, [], this.hall.areas.map(least));
  }

  /** Sets the quantity of a ticket type in the first area that has tickets. @param {string} concession @param {number} quantity */
  setType(concession, quantity) {
    const rows = this.#rows.filter(({ line }) => line.concession === concession);
    const row = rows.find(({ line }) => this.left(line.id) > 0) ?? rows[0];
    if (row) this.#set(row.line, quantity);
  }

  /** Selects the tickets that were chosen or sold for another performance. @param {Wanted[]} tickets */
  refill(tickets) {
    const area = (/** @type {string} */ id) => id.split("-").at(-1);
    for (const { line } of this.#rows) {
      const { length } = tickets.filter(({ id, concession }) => area(id) === area(line.id) && concession === line.concession);
      if (length > 0) this.#set(line, length);
    }
    const found = this.counter.basket.lines.length;
    if (found < tickets.length) this.counter.tell("warn", t("till-fewer-tickets", { found, wanted: tickets.length }));
  }

  /** @param {Line} line @param {{concession_name: string, amount: number}} price */
  #row(line, { concession_name: kind, amount }) {
    const names = { kind, area: line.words };
    const change = (/** @type {number} */ quantity) => {
      this.counter.notices.replaceChildren();
      this.#set(line, quantity);
    };
    const input = make("input", {
      type: "number", min: 0, value: "0", inputmode: "numeric", "aria-label": `${kind}, ${line.words}`,
      onfocus: () => input.select(),
      oninput: () => change(Math.floor(Number(input.value))),
      onblur: () => (input.value = String(this.#same(line).length)),
    });
    // The arrow keys do the same in the field, so Tab leads to the next ticket type.
    const step = (/** @type {number} */ by, /** @type {string} */ sign, /** @type {string} */ label) => make("button", { type: "button", tabindex: -1, "aria-label": label, onclick: () => change(this.#same(line).length + by) }, sign);
    this.#rows.push({ line, input });
    return make("li", { class: "entry" },
      make("p", {}, make("b", {}, kind), " ", make("span", { class: "soft money" }, money(amount, this.hall.currency))),
      make("span", { class: "stepper" }, step(-1, "−", t("one-less", names)), input, step(1, "+", t("one-more", names))));
  }

  /** @param {Line} line */
  #same({ id, concession }) {
    return this.counter.basket.lines.filter((line) => line.id === id && line.concession === concession);
  }

  /** Lowers a quantity that is too high, and says so. @param {Line} line @param {number} wanted */
  #set(line, wanted) {
    const { basket } = this.counter;
    const same = this.#same(line);
    const others = basket.lines.filter((other) => !same.includes(other));
    const room = this.left(line.id) + basket.kept(line.id) - others.filter(({ id }) => id === line.id).length;
    const quantity = Math.max(0, Math.min(wanted, room, TICKETS_MAX - others.length));
    if (quantity < wanted) this.counter.tell("warn", t("till-fewer-tickets", { found: quantity, wanted }));
    basket.choose(this.#rows.flatMap((row) => (row.line === line ? Array(quantity).fill(line) : this.#same(row.line))), null);
  }
}
