/** Finds seats for people and shows them on the map: the best available, the same together, the nearest to one that is gone. */

import { make } from "../elements.js";
import { t } from "../texts.js";
import { money } from "../words.js";
import { Neighbours } from "./neighbours.js";
import { middle, propose, proposeApart } from "./proposal.js";
import { waitlistLinks } from "./waitlist.js";

export class Finder {
  /** @param on.tell shows a notice, on.say announces a text, on.chart is the map, on.proposal is the element below it, on.waitlist the page's data */
  constructor(hall, choice, filter, on) {
    Object.assign(this, { hall, neighbours: new Neighbours(hall), choice, filter, on });
    // A proposal speaks of what is chosen: it goes when that changes.
    choice.onChange(() => (on.proposal.hidden = true));
  }

  /** What the form for the best available seats asks for. */
  best(form) {
    Object.assign(this, { form, refused: [] });
    this.#best();
  }

  #best() {
    const { form, hall, neighbours, filter } = this;
    const where = form.elements.where.value;
    const [section, category] = ["s", "c"].map((letter) => (where.startsWith(letter) ? Number(where.slice(1)) : undefined));
    const concession = form.elements.concession?.value ?? hall.concessions[0];
    const fits = (seat) =>
      (section === undefined || hall.section(seat).name === hall.sectionNames[section]) &&
      (category === undefined ? filter.suits(seat) : hall.category[seat] === category) &&
      hall.price(hall.category[seat], concession) !== undefined;
    const quantity = Math.min(Number(form.elements.quantity.value), this.choice.limit);
    const wish = { quantity, fits, accessible: form.elements.accessible?.checked ?? false, refused: this.refused };
    let seats = propose(hall, neighbours, wish);
    const areTogether = seats.length > 0;
    if (!areTogether) seats = proposeApart(hall, neighbours, wish);
    this.failure?.remove();
    const waitlist = areTogether ? [] : this.#waitlist(quantity, wish.accessible, category);
    if (seats.length === 0) {
      const more = this.refused.length > 0 ? t("none-like-these") : t("ask-for-fewer");
      this.failure = this.on.tell("warn", `${t("none-together", { seats: quantity })} ${more}`, ...waitlist);
      return;
    }
    this.choice.replace(seats, seats.map(() => concession));
    this.#offer(seats, areTogether, waitlist);
    this.#show(seats);
  }

  /**
   * @param {number} quantity
   * @param {boolean} accessible
   * @param {number} [category] by default the one that is selected in the legend
   */
  #waitlist(quantity, accessible, category) {
    const { categories } = this.filter;
    const selected = categories.size === 1 ? [...categories][0] : undefined;
    return waitlistLinks(this.on.waitlist, this.hall, { quantity, accessible, category: category ?? selected });
  }

  #offer(seats, areTogether, waitlist) {
    const told = { places: this.neighbours.places(seats), total: money(this.choice.total(), this.hall.currency) };
    const words = areTogether ? t("best-for-you", told) : t("not-side-by-side", told);
    const another = () => {
      this.refused.push(new Set(seats));
      this.#best();
    };
    const { proposal, say } = this.on;
    const button = make("button", { type: "button", class: "button quiet compact", onclick: another, "data-testid": "proposal-other" }, t("show-others"));
    proposal.replaceChildren(make("p", {}, words), make("div", { class: "row" }, button, ...waitlist));
    proposal.hidden = false;
    proposal.scrollIntoView({ block: "nearest" });
    // The form scrolls out of view, so the focus follows. This also closes a phone's keyboard.
    button.focus({ preventScroll: true });
    say(words);
  }

  /** @param {number[]} seats */
  #show(seats) {
    const { chart } = this.on;
    chart.show(seats);
    chart.frame.scrollIntoView({ block: "nearest" });
  }

  /** As many as are chosen, side by side, as near as may be to the first of them. */
  together() {
    const { hall, choice, neighbours } = this;
    const [[first], concessions] = [choice.seats.keys(), [...choice.seats.values()]];
    const fits = (seat) => concessions.every((concession) => hall.price(hall.category[seat], concession) !== undefined);
    const near = { x: hall.x[first], y: hall.y[first] };
    const seats = propose(hall, neighbours, { quantity: choice.seats.size, fits, near });
    if (seats.length === 0) {
      const accessible = [...choice.seats.keys()].some((seat) => hall.isAccessible(seat));
      return this.on.tell("warn", t("none-together", { seats: choice.seats.size }), ...this.#waitlist(choice.seats.size, accessible));
    }
    choice.replace(seats, concessions);
    this.#show(seats);
    this.on.say(t("places-selected", { places: this.neighbours.places(seats) }));
  }

  /** The nearest to seats that are gone, beside what is still chosen if there is room. */
  nearest(lost) {
    const { hall, choice, neighbours } = this;
    const chosen = new Set(choice.seats.keys());
    const [x, y] = middle(hall, chosen.size > 0 ? [...chosen] : lost);
    const concession = choice.seats.values().next().value ?? hall.concessionsOf(hall.category[lost[0]])[0];
    const fits = (seat) => !chosen.has(seat) && hall.price(hall.category[seat], concession) !== undefined;
    let seats = propose(hall, neighbours, { quantity: lost.length, fits, near: { x, y }, beside: chosen });
    if (seats.length === 0) seats = proposeApart(hall, neighbours, { quantity: lost.length, fits, near: { x, y }, beside: chosen });
    if (seats.length === 0) {
      const party = [...chosen, ...lost];
      return this.on.tell("warn", t("nothing-like-it"), ...this.#waitlist(party.length, party.some((seat) => hall.isAccessible(seat))));
    }
    for (const seat of seats) choice.toggle(seat);
    this.#show([...choice.seats.keys()]);
    this.on.say(t("places-selected", { places: this.neighbours.places(seats) }));
  }
}
