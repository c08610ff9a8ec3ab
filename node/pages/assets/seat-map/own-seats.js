/** The seats of one's own holds on the map: marked while they are held, and chosen again when the address ends in `#again`. */

import { amend, holds, isLive, watch } from "../hold/own.js";

/** @import { Hold } from "../hold/own.js" */

export class OwnSeats {
  /** What this browser holds. @type {Set<number>} */
  held = new Set();
  /** Seats to choose again, with their concessions. @type {[number, string][]} */
  #wanted = [];

  /** @param {string} performance @param {any} hall @param {any} choice */
  constructor(performance, hall, choice) {
    this.performance = performance;
    this.hall = hall;
    this.choice = choice;
  }

  /** @param {{markOwn: (seats: Set<number>) => void, show: (seats: number[]) => void}} chart */
  start(chart) {
    this.chart = chart;
    watch(() => this.#mark());
    this.hall.onChange(() => {
      if (this.held.size > 0) this.#mark();
      this.#choose();
    });
    this.choice.onChange(() => (this.#wanted = []));
    addEventListener("hashchange", () => this.#again());
    this.#again();
  }

  #holds() {
    return holds().filter((hold) => hold.performance === this.performance);
  }

  /** Without those of another version of the map. @param {Hold} hold @returns {[number, string][]} */
  #seatsOf(hold) {
    return hold.seats.flatMap(([id, concession]) => {
      const seat = Number(id.split("-")[1]);
      return this.hall.ids[seat] === id ? [[seat, concession]] : [];
    });
  }

  #mark() {
    this.held = new Set(this.#holds().filter(isLive).flatMap((hold) => this.#seatsOf(hold).map(([seat]) => seat)));
    this.chart.markOwn(this.held);
  }

  #again() {
    if (location.hash !== "#again") return;
    history.replaceState(null, "", location.pathname);
    const last = this.#holds().find((hold) => hold.state !== "ordered" && !isLive(hold));
    if (!last) return;
    amend(last.id, { state: "over" });
    this.#wanted = this.#seatsOf(last);
    this.#choose();
  }

  /** All of them or none. The map may hear a moment later than the page that they are free. */
  #choose() {
    const { hall } = this;
    const isSold = ([seat, concession]) => hall.isFree(seat) && hall.price(hall.category[seat], concession) !== undefined;
    if (this.#wanted.length === 0 || !this.#wanted.every(isSold)) return;
    const seats = this.#wanted.map(([seat]) => seat);
    this.choice.replace(seats, this.#wanted.map(([, concession]) => concession));
    this.chart.show(seats);
  }
}
