/** The basket of the seat page: what is chosen, and how it is shown. */

import { make } from "../elements.js";
import { t } from "../texts.js";
import { concessionName, money, tickets } from "../words.js";
import { FREE } from "./hall.js";

/**
 * What a customer has chosen and not yet held: seats with their concessions, or places in areas.
 *
 * A hold is of seats or of areas, so choosing the one lets go of the other.
 */
export class Choice {
  constructor(hall, limit) {
    Object.assign(this, { hall, limit });
    /** Seat → concession. */
    this.seats = new Map();
    /** `area index/concession` → quantity. */
    this.places = new Map();
    this.listeners = new Set();
  }

  onChange(listener) {
    this.listeners.add(listener);
  }

  #tell() {
    for (const listener of this.listeners) listener();
  }

  quantity() {
    return this.seats.size + [...this.places.values()].reduce((sum, quantity) => sum + quantity, 0);
  }

  total() {
    let total = 0;
    for (const [seat, concession] of this.seats) total += this.hall.price(this.hall.category[seat], concession) ?? 0;
    for (const [key, quantity] of this.places) total += this.#placePrice(key) * quantity;
    return total;
  }

  #placePrice(key) {
    const [index, concession] = split(key);
    const area = this.hall.areas.find((area) => area.index === index);
    return this.hall.price(area.category, concession) ?? 0;
  }

  /** Adds or removes a seat. Returns why not, in words; or an empty text. */
  toggle(seat) {
    if (this.seats.delete(seat)) {
      this.#tell();
      return "";
    }
    if (this.hall.status[seat] !== FREE) return t("not-for-sale", { place: this.hall.place(seat) });
    const [concession] = this.hall.concessionsOf(this.hall.category[seat]);
    if (this.seats.size >= this.limit) return this.#limitWords();
    this.places.clear();
    this.seats.set(seat, concession);
    this.#tell();
    return "";
  }

  /** Chooses these seats instead of what was chosen, each under the concession at its place in the list. */
  replace(seats, concessions) {
    this.places.clear();
    this.seats.clear();
    seats.slice(0, this.limit).forEach((seat, nth) => this.seats.set(seat, concessions[nth]));
    this.#tell();
  }

  setConcession(seat, concession) {
    if (!this.seats.has(seat)) return;
    this.seats.set(seat, concession);
    this.#tell();
  }

  /** Sets how many places of an area; returns how many it became and why not more. */
  setPlaces(area, concession, quantity) {
    const key = `${area.index}/${concession}`;
    const others = [...this.places].reduce((sum, [other, count]) => sum + (other === key ? 0 : count), 0);
    const most = Math.max(0, Math.min(area.free, this.limit - others));
    const set = Math.max(0, Math.min(most, Math.floor(quantity) || 0));
    if (set > 0) this.seats.clear();
    if (set === 0) this.places.delete(key);
    else this.places.set(key, set);
    this.#tell();
    if (quantity <= most) return [set, ""];
    return [set, area.free <= this.limit - others ? t("area-has-left", { area: area.name, count: area.free }) : this.#limitWords()];
  }

  placesOf(area, concession) {
    return this.places.get(`${area.index}/${concession}`) ?? 0;
  }

  clear() {
    this.seats.clear();
    this.places.clear();
    this.#tell();
  }

  /** Lets go of chosen seats that somebody else took; returns them. */
  dropTaken(changed) {
    const lost = changed.filter((seat) => this.hall.status[seat] !== FREE && this.seats.delete(seat));
    if (lost.length > 0) this.#tell();
    return lost;
  }

  /** Lets go of chosen places that are not there any more; returns the areas. */
  dropFull(changed) {
    const lost = [];
    for (const [key, quantity] of this.places) {
      const [index] = split(key);
      const area = this.hall.areas.find((area) => area.index === index);
      if (!changed.includes(index) || quantity <= area.free) continue;
      if (area.free === 0) this.places.delete(key);
      else this.places.set(key, area.free);
      lost.push(area);
    }
    if (lost.length > 0) this.#tell();
    return lost;
  }

  /** The body of `POST …/holds`. */
  request() {
    if (this.seats.size > 0) {
      return { seats: [...this.seats].map(([seat, concession]) => ({ id: this.hall.ids[seat], concession })) };
    }
    return {
      areas: [...this.places].map(([key, quantity]) => {
        const [index, concession] = split(key);
        return { area: this.hall.areas.find((area) => area.index === index).id, quantity, concession };
      }),
    };
  }

  #limitWords() {
    return t("one-customer-limit", { count: this.limit });
  }
}

function split(key) {
  const at = key.indexOf("/");
  return [Number(key.slice(0, at)), key.slice(at + 1)];
}

/** Shows what is chosen: each seat with its concession and price, the total, and the steppers of areas. */
export class Basket {
  /** @param root the page's seat-picking part; @param complain shows why something cannot be chosen */
  constructor(root, hall, choice, complain) {
    Object.assign(this, { hall, choice, complain });
    this.list = root.querySelector("[data-testid=basket-list]");
    this.empty = root.querySelector("[data-testid=basket-empty]");
    this.totals = root.querySelectorAll("[data-total]");
    this.counts = root.querySelectorAll("[data-count]");
    this.buttons = root.querySelectorAll("[data-continue]");
    this.filled = root.querySelectorAll("[data-when-chosen]");
    this.areaList = root.querySelector("[data-testid=areas]");
    this.isBusy = false;
    this.steppers = [];
    this.areaFree = [];
    this.lines = new Map();
    if (this.areaList) this.#makeSteppers();
    choice.onChange(() => this.show());
    hall.onChange((_seats, areas) => areas.length > 0 && this.#showAreas());
    this.show();
  }

  busy(isBusy) {
    this.isBusy = isBusy;
    this.show();
  }

  show() {
    const { hall, choice } = this;
    for (const [seat, line] of this.lines) {
      if (choice.seats.has(seat)) continue;
      line.element.remove();
      this.lines.delete(seat);
    }
    for (const [seat, concession] of choice.seats) {
      if (!this.lines.has(seat)) this.#addLine(seat);
      const line = this.lines.get(seat);
      if (line.select) line.select.value = concession;
      line.price.textContent = money(hall.price(hall.category[seat], concession), hall.currency);
    }
    const quantity = choice.quantity();
    this.empty.hidden = quantity > 0;
    for (const element of this.filled) element.hidden = quantity === 0;
    // An empty basket shows no total, which keeps the slow setup of the currency formatter out of the page load.
    for (const element of this.totals) element.textContent = quantity > 0 ? money(choice.total(), hall.currency) : "";
    for (const element of this.counts) element.textContent = tickets(quantity);
    for (const button of this.buttons) button.disabled = quantity === 0 || this.isBusy;
    this.#showAreas();
  }

  #addLine(seat) {
    const { hall, choice } = this;
    const category = hall.category[seat];
    const row = hall.row(seat);
    const place = hall.place(seat);
    const particular = hall.particular(seat);
    const kind = make("div", { class: "kind" }, hall.categories[category].name, ...(particular ? [" · ", make("b", {}, particular)] : []));
    const concessions = hall.concessionsOf(category);
    const price = make("span", { class: "money strong" });
    const select = concessions.length > 1 && make(
      "select",
      { class: "input", "aria-label": t("ticket-for", { place }), "data-testid": "concession", onchange: (event) => choice.setConcession(seat, event.target.value) },
      ...concessions.map((concession) => make("option", { value: concession }, `${concessionName(concession)} – ${money(hall.price(category, concession), hall.currency)}`)),
    );
    const element = make(
      "li",
      { class: "basket-seat", "data-testid": "basket-seat", "data-seat-id": hall.ids[seat] },
      make("div", {}, make("div", { class: "place" }, hall.say("seat-place-short", row, { seat: hall.numbers[seat] })), kind),
      price,
      select || make("span", { class: "kind" }, concessionName(concessions[0] ?? "")),
      make("button", { type: "button", class: "link-button remove", "aria-label": t("remove-place", { place }), onclick: () => choice.toggle(seat) }, t("remove")),
    );
    this.list.append(element);
    this.lines.set(seat, { element, price, select });
  }

  #makeSteppers() {
    const { hall, choice } = this;
    for (const area of hall.areas.filter(({ category }) => !hall.closed.has(category))) {
      const free = make("span", { class: "soft small" });
      const line = make("li", { class: "area-line", id: `area-${area.index}`, "data-testid": "area", "data-area-id": area.id }, make("div", { class: "row-between" }, make("span", { class: "strong" }, area.name), free));
      for (const concession of hall.concessionsOf(area.category)) {
        const price = money(hall.price(area.category, concession), hall.currency);
        const input = make("input", { type: "number", min: 0, value: 0, inputmode: "numeric", "aria-label": t("tickets-for-area", { kind: concessionName(concession), area: area.name, price }), "data-testid": "area-quantity", "data-concession": concession });
        const set = (quantity) => {
          const [, why] = choice.setPlaces(area, concession, quantity);
          input.value = choice.placesOf(area, concession);
          if (why) this.complain(why);
        };
        input.addEventListener("change", () => set(Number(input.value)));
        const told = { kind: concessionName(concession), area: area.name };
        const step = (by, sign, words) => make("button", { type: "button", "aria-label": words, onclick: () => set(choice.placesOf(area, concession) + by) }, sign);
        const [less, more] = [step(-1, "−", t("one-less", told)), step(1, "+", t("one-more", told))];
        line.append(make("div", { class: "row-between" }, make("span", {}, concessionName(concession), " ", make("span", { class: "money soft" }, price)), make("span", { class: "stepper" }, less, input, more)));
        this.steppers.push({ area, concession, input, less, more });
      }
      this.areaList.append(line);
      this.areaFree.push({ area, free });
    }
  }

  #showAreas() {
    if (!this.areaList) return;
    for (const { area, free } of this.areaFree) {
      free.textContent = area.free > 0 ? t("places-left-in-area", { count: area.free }) : t("area-sold-out");
    }
    for (const { area, concession, input, less, more } of this.steppers) {
      const quantity = this.choice.placesOf(area, concession);
      if (document.activeElement !== input) input.value = quantity;
      less.disabled = quantity === 0;
      more.disabled = area.free <= quantity;
      input.disabled = area.free === 0 && quantity === 0;
    }
  }
}

/** On a phone, what is chosen is a sheet at the bottom: a bar with the sum, which opens to the list. */
export function bindSheet(root) {
  const toggle = root.querySelector("[data-testid=sheet-toggle]");
  const set = (isOpen) => {
    root.dataset.sheet = isOpen ? "open" : "closed";
    toggle.setAttribute("aria-expanded", String(isOpen));
  };
  toggle.addEventListener("click", () => set(root.dataset.sheet !== "open"));
  root.addEventListener("keydown", (event) => event.key === "Escape" && set(false));
  root.querySelector(".map-frame").addEventListener("pointerdown", () => set(false));
  set(false);
}
