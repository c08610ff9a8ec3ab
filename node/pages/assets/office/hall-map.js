/** A performance's live seat map for who works at the venue: the customers' chart, in terms of places. */

import { announcer, make } from "../elements.js";
import { Chart } from "../seat-map/chart.js";
import { follow } from "../seat-map/documents.js";
import { Hall } from "../seat-map/hall.js";
import { Neighbours } from "../seat-map/neighbours.js";
import { propose } from "../seat-map/proposal.js";
import { t } from "../texts.js";
import { money } from "../words.js";
import { button, row } from "./forms.js";

/** @import { Place } from "./shapes.js" */
/** @typedef {{pick: (place: Place) => void, pickTaken?: (place: Place) => void, change: () => void, reset: () => void}} Listeners `reset`: the hall has another plan */

/** Browsers give a stream up that was refused, as it is by a node that starts. */
const REOPEN_MS = 5_000;

export class HallMap {
  #reopening = 0;
  #unfollow = () => {};

  /** @param {?string} performance null for a series, which has no live updates and its own prices @param {any} seats the answer of `GET …/seats` @param {Listeners} on */
  constructor(performance, seats, on) {
    this.on = on;
    this.stream = performance && `/v1/performances/${performance}/seats/stream`;
    /** @type {any} */
    this.hall = new Hall(seats);
    /** @type {Map<string, number>} */
    this.seatOf = new Map(this.hall.ids.flatMap((id, seat) => [[id, seat]]));
    this.live = make("p", { class: "map-live", "data-testid": "live" });
    const tool = (sign, label, onclick) => make("button", { type: "button", "aria-label": label, onclick }, sign);
    const frame = make("div", { class: "map-frame" },
      make("canvas", { tabindex: 0, role: "application", "aria-label": t("office-map") }),
      this.live,
      make("div", { class: "map-tip", hidden: true }),
      make("div", { class: "map-tools" }, tool("+", t("office-zoom-in"), () => this.chart.zoomIn()), tool("−", t("office-zoom-out"), () => this.chart.zoomOut())));
    this.spoken = make("div", { class: "visually-hidden", "aria-live": "polite" });
    this.areas = this.hall.areas.map((area) => button("", () => on.pick(this.#inArea(area))));
    this.free = make("p", { class: "small strong", "data-testid": "free" });
    this.element = make("div", { class: "hall-map" }, frame, row(this.free, this.#legend(), ...this.areas), this.spoken);
  }

  /** To be called once the element is in the page, whose colours the chart reads. */
  start() {
    const { hall, on } = this;
    const describe = {
      seat: (seat) => [hall.place(seat), hall.isFree(seat) ? this.#priceWords(hall.category[seat]) : t("seat-taken"), hall.particular(seat)].filter(Boolean),
      section: (seat) => [hall.section(seat).name, t("seats-free", { count: hall.freeOfSection[hall.row(seat).section] })],
    };
    this.chart = new Chart(this.element.firstChild, hall, describe, () => true, {
      pick: (seat) => (hall.isFree(seat) ? on.pick : on.pickTaken)?.(this.#atSeat(seat)),
      area: (area) => on.pick(this.#inArea(area)),
      look: () => {},
      say: announcer(this.spoken),
    });
    this.watch();
  }

  /** Keeps the numbers of free tickets current. */
  watch() {
    this.hall.onChange(() => {
      this.showFree();
      this.on.change();
    });
    this.showFree();
    if (this.stream) this.#follow();
    else this.live.remove();
  }

  stop() {
    clearTimeout(this.#reopening);
    this.#unfollow();
    this.chart?.life.abort();
  }

  /** Where the best places can be asked for: values for `best`, with their words. @returns {string[][]} */
  wishes() {
    const { hall } = this;
    const seated = hall.categories.filter((_, index) => hall.category.includes(index));
    return [
      ...seated.map(({ key, name }) => [`category ${key}`, name]),
      ...hall.areas.map(({ id, name }) => [id, name]),
      ...(hall.ids.some((_, seat) => hall.isAccessible(seat)) ? [["wheelchair", t("office-wheelchair")]] : []),
    ];
  }

  /** The best places side by side; none if there are not so many. @param {number} quantity @param {string} wish @returns {Place[]} */
  best(quantity, wish) {
    const { hall } = this;
    const isSold = (category) => hall.usualPrice(category) !== undefined;
    const accessible = wish === "wheelchair";
    const wanted = hall.categories.map(({ key }, index) => isSold(index) && (!wish || accessible || wish === `category ${key}`));
    const seats = propose(hall, new Neighbours(hall), { quantity, accessible, fits: (seat) => wanted[hall.category[seat]] });
    if (seats.length > 0) return seats.map((seat) => this.#atSeat(seat));
    const area = hall.areas.find(({ id, free, category }) => (!wish || wish === id) && free >= quantity && isSold(category));
    return area ? Array(quantity).fill(this.#inArea(area)) : [];
  }

  /** How often a place can still be sold. @param {string} id @returns {number} */
  left(id) {
    return this.seatOf.has(id) ? Number(this.hall.isFree(this.seatOf.get(id))) : (this.hall.areas.find((area) => area.id === id)?.free ?? 0);
  }

  /** @param {string} id of a seat or an area @returns {Place} */
  place(id) {
    return this.seatOf.has(id) ? this.#atSeat(this.seatOf.get(id)) : this.#inArea(this.hall.areas.find((area) => area.id === id));
  }

  /** Marks what is chosen. @param {string[]} ids */
  choose(ids) {
    this.chart.choose(this.#seats(ids));
  }

  /** Notes seats as gone before the stream says so: the next sale may be quicker. @param {string[]} ids */
  taken(ids) {
    this.hall.change(this.hall.seq, this.#seats(ids).map((seat) => [seat, "b"]), []);
  }

  /** Leaves only the seats that are also free at other performances. @param {any[]} others their answers of `GET …/seats` */
  excludeTaken(others) {
    for (const hall of others.map((seats) => new Hall(seats))) this.taken(hall.ids.filter((_, seat) => !hall.isFree(seat)));
  }

  #follow() {
    this.#unfollow();
    this.live.textContent = t("reconnecting");
    this.#unfollow = follow(this.stream, this.hall, (state) => {
      this.live.dataset.state = state;
      this.live.textContent = state === "live" ? t("live") : t("reconnecting");
      clearTimeout(this.#reopening);
      if (state === "waiting" && this.element.isConnected) this.#reopening = window.setTimeout(() => this.#follow(), REOPEN_MS);
      if (state === "reset") this.on.reset();
    });
  }

  showFree() {
    const { hall } = this;
    this.free.hidden = hall.length === 0;
    this.free.textContent = t("seats-free", { count: hall.freeOfSection.reduce((sum, free) => sum + free, 0) });
    hall.areas.forEach(({ name, free }, nth) => (this.areas[nth].textContent = `+ ${name} · ${t("places-left-in-area", { count: free })}`));
  }

  #legend() {
    return make("ul", { class: "legend" }, ...this.hall.categories.map(({ color }, index) => {
      const dot = make("span", { class: "category-dot" });
      dot.style.backgroundColor = color;
      return make("li", {}, dot, this.#priceWords(index));
    }));
  }

  /** @param {number} category */
  #priceWords(category) {
    const [{ name }, price] = [this.hall.categories[category], this.hall.usualPrice(category)];
    return price === undefined || !this.stream ? name : `${name} ${money(price, this.hall.currency)}`;
  }

  /** @param {string[]} ids */
  #seats(ids) {
    return ids.flatMap((id) => this.seatOf.get(id) ?? []);
  }

  /** @param {number} seat @returns {Place} */
  #atSeat(seat) {
    const { hall } = this;
    const words = [hall.place(seat), hall.particular(seat)].filter(Boolean).join(", ");
    return { id: hall.ids[seat], words, category: hall.categories[hall.category[seat]].key, pool: "seats" };
  }

  /** @param {{id: string, name: string, price_category: string}} area @returns {Place} */
  #inArea(area) {
    return { id: area.id, words: area.name, category: area.price_category, pool: "areas" };
  }
}
