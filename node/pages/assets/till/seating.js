/** The date that is sold and its places: on the live map at the venue's own office, from its stock at a branch. */

import { make } from "../elements.js";
import { datesOf, formatStart } from "../office/dates.js";
import { button, explain, mistake, notice, row, select } from "../office/forms.js";
import { HallMap } from "../office/hall-map.js";
import { t } from "../texts.js";
import { list } from "../words.js";
import { keep } from "./connection.js";
import { preload } from "./preload.js";

/** @import { Office, Package, Performance, Place } from "../office/shapes.js" */
/** @import { Quantities, Wanted } from "./quantities.js" */
/** @import { Stock } from "./stock.js" */

export class Seating {
  /** @type {HallMap | Quantities | Stock | undefined} */
  source;
  /** The performance and package that the seat map was opened for. @type {{id?: string, offer: ?Package} | undefined} */
  #opened;
  #openings = 0;
  #picker = preload(import("./date-picker.js"));

  /** @param {import("./counter.js").Counter} counter */
  constructor(counter) {
    this.counter = counter;
    this.date = make("span");
    this.where = select("where", []);
    this.where.ariaLabel = t("till-where");
    this.places = make("div", { class: "till-places" });
    // Who points at a seat and then presses Enter wants to take the money, not to pick that seat again.
    this.places.addEventListener("click", (/** @type {MouseEvent} */ event) => event.detail > 0 && !(event.target instanceof HTMLInputElement) && counter.panel.usualTender()?.focus({ preventScroll: true }));
    const digits = [..."123456789"].map((key) => button(key, () => this.#best(Number(key)), { key, look: "quiet" }));
    this.digitsLabel = make("span", { class: "small strong", id: "digits-label" });
    this.element = make("div", { class: "till-seating" },
      button(this.date, () => this.askDate(), { key: "D", look: "quiet option" }),
      row(make("div", { class: "till-best", role: "group", "aria-labelledby": "digits-label" }, this.digitsLabel, ...digits), this.where),
      this.places);
  }

  /**
   * Shows a date. What is being given back stays in the basket, to be exchanged, and so does a reservation for this date.
   * @param {Performance | undefined} date
   * @param {Wanted[]} [wanted] the tickets to select if it has no seats
   */
  async open(date, wanted = []) {
    const { basket, till } = this.counter;
    const opening = ++this.#openings;
    this.stop();
    this.#opened = { id: date?.id, offer: basket.package };
    const series = basket.package?.min_events ? null : basket.package;
    basket.date = date;
    if (!basket.reservation || basket.reservation.performance_id !== date?.id) basket.dropSelection();
    this.date.replaceChildren(date ? dateLabel(till.office, date, basket.package) : t("office-no-dates"));
    this.digitsLabel.textContent = basket.hasSeats ? t("till-best") : basket.usualPrice?.concession_name;
    this.where.hidden = !basket.hasSeats;
    this.where.replaceChildren(new Option(t("till-anywhere"), ""));
    this.places.replaceChildren(date?.is_cancelled ? notice("warn", t("till-called-off-words")) : "");
    if (!date || date.is_cancelled) return;
    const on = {
      pick: (/** @type {Place} */ place) => this.#pick(place), pickTaken: (/** @type {Place} */ place) => (basket.kept(place.id) > 0 ? this.#pick(place) : this.counter.search(({ showSeatOwner }) => showSeatOwner(this.counter, place))),
      change: () => this.dropGone(), reset: () => this.open(date, basket.lines),
    };
    try {
      const source = till.office.branch === null
        ? await this.#readHall(date, Boolean(series), on)
        : await (await import("./stock.js")).Stock.read(till, date, on);
      const others = await Promise.all((series?.performance_ids.slice(1) ?? []).map((id) => till.connection.read(`/v1/performances/${id}/seats`)));
      if (opening !== this.#openings) return;
      this.source = source;
      this.places.replaceChildren(source.element);
      this.where.append(...source.wishes().map(([value, words]) => new Option(words, value)));
      source.start();
      if (source instanceof HallMap) source.excludeTaken(others);
      if ("refill" in source) /** @type {Quantities} */ (source).refill(wanted);
      if (basket.reservation) this.mark();
    } catch (error) {
      if (opening === this.#openings) this.places.replaceChildren(notice("bad", explain(error), button(t("try-again"), on.reset)));
    }
  }

  /** @param {Performance} date @param {boolean} isSeries @param {import("../office/hall-map.js").Listeners} on @returns {Promise<HallMap | Quantities>} */
  async #readHall({ id }, isSeries, on) {
    const seats = await this.counter.till.connection.read(`/v1/performances/${id}/seats`);
    const live = isSeries ? null : id;
    return seats.seats.length > 0 ? new HallMap(live, seats, on) : new (await import("./quantities.js")).Quantities(live, seats, on, this.counter);
  }

  stop() {
    this.source?.stop();
    this.source = undefined;
  }

  /** Shows the basket's places as chosen, on the seat map of its performance or package. */
  mark() {
    const { date, lines, package: offer } = this.counter.basket;
    if (this.#opened && (this.#opened.id !== date?.id || this.#opened.offer !== offer)) return void this.open(date);
    this.source?.choose(lines.map(({ id }) => id));
  }

  /** Lets go of places that were sold elsewhere. Two tills are proposed the same best seats, so the slower one gets the next best. */
  dropGone() {
    const { counter, source } = this;
    const { basket } = counter;
    const gone = source && !counter.isRinging ? basket.gone((id) => source.left(id)) : [];
    if (!source || gone.length === 0) return;
    const [due, others] = [basket.due(), basket.wish === null ? [] : source.best(basket.lines.length, basket.wish)];
    if (others.length > 0) basket.choose(others, basket.wish);
    else basket.remove(gone);
    // A payment goes on only for as many tickets at the same price.
    if (others.length === 0 || basket.due() !== due) /** @type {?HTMLDialogElement} */ (document.querySelector("dialog[open][data-of-basket]"))?.close();
    counter.tell("warn", others.length > 0 ? t("till-next-best") : t("till-gone", { places: list([...new Set(gone.map(({ words }) => words))]) }));
  }

  /** @param {number} quantity */
  #best(quantity) {
    if (!this.source) return;
    const { basket } = this.counter;
    if ("setType" in this.source && !basket.reservation) {
      this.source.setType(basket.usualPrice?.concession, quantity);
    } else {
      // The number counts the tickets beyond a reservation's.
      const added = basket.gone(() => 0);
      const reserved = basket.reservation ? basket.lines.filter((line) => !added.includes(line)) : [];
      const wish = reserved[0]?.pool === "areas" ? reserved[0].id : this.where.value;
      const places = this.source.best(quantity, wish);
      if (places.some(({ pool }) => reserved.some((line) => line.pool !== pool))) throw mistake(t("till-other-pool"));
      basket.choose([...reserved, ...places], basket.reservation ? null : wish);
      if (places.length === 0) throw mistake(this.source.best(1, wish).length > 0 ? t("till-none-together") : t("till-none-left"));
    }
    this.counter.panel.usualTender()?.focus({ preventScroll: true });
  }

  /** @param {Place} place */
  #pick(place) {
    const { counter } = this;
    const { basket } = counter;
    const same = basket.lines.filter(({ id }) => id === place.id);
    counter.notices.replaceChildren();
    if (same.length > 0 && place.pool !== "areas") basket.remove(same);
    else if (basket.lines.some(({ pool }) => pool !== place.pool)) counter.tell("warn", t("till-other-pool"));
    else if (basket.prices(place).length === 0 || same.length >= (this.source?.left(place.id) ?? 0) + basket.kept(place.id)) counter.tell("warn", t("not-for-sale", { place: place.words }));
    else basket.choose([...basket.lines, place], null);
  }

  /** @param {Wanted[]} [wanted] tickets without seats to select at the new date; by default, those that are selected now */
  askDate(wanted) {
    const { basket, till } = this.counter;
    const choice = basket.package?.min_events ? basket.package : null;
    const choose = (/** @type {Performance} */ date) => {
      if (!basket.homeDate) keep(`date.${till.state.id}`, this.counter.isCurrentDay(date) ? date.id : null);
      const tickets = wanted ?? (basket.package === choice ? basket.lines : []);
      basket.package = choice;
      this.open(date, tickets);
    };
    return this.#picker(({ pickDate }) => pickDate(this.counter, choice, choose));
  }

  /** Takes in dates and prices that changed since the page was loaded; tells whether any did. */
  async readDates() {
    const { counter } = this;
    const { basket, till } = counter;
    // The dates that are known are sold on while the node does not answer.
    const dates = await datesOf(till.connection.read, till.office).catch(() => counter.dates);
    if (JSON.stringify(dates) === JSON.stringify(counter.dates)) return false;
    counter.dates = dates;
    basket.date = dates.find(({ id }) => id === basket.date?.id) ?? basket.date;
    if (basket.date) this.date.replaceChildren(dateLabel(till.office, basket.date, basket.package));
    basket.onChange();
    return true;
  }
}

/** @param {Office} office @param {Performance} date @param {?Package} [offer] @returns {HTMLElement} */
export function dateLabel(office, date, offer) {
  const details = [offer?.renewal?.name, offer && date.title, formatStart(office, date.starts_at), date.hall, date.is_cancelled && t("till-called-off")];
  return make("span", { class: "till-date" }, make("b", {}, offer?.name ?? date.title), " ", make("span", { class: "soft" }, details.filter(Boolean).join(" · ")), " ");
}
