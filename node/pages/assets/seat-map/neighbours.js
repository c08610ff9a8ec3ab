/** Which seats are side by side: neighbours in a row that no aisle parts. */

import { list } from "../words.js";

export class Neighbours {
  constructor(hall) {
    this.hall = hall;
    this.known = new Map();
  }

  /** A row's seats in pieces without an aisle. */
  pieces(row) {
    if (!this.known.has(row)) this.known.set(row, this.#cut(this.hall.rows[row].seats));
    return this.known.get(row);
  }

  #cut(seats) {
    const pieces = [];
    for (const seat of seats) {
      if (pieces.length === 0 || this.hall.isApart(seat)) pieces.push([]);
      pieces.at(-1).push(seat);
    }
    return pieces;
  }

  /** These seats in groups of neighbours, the largest first. */
  groups(seats) {
    const wanted = new Set(seats);
    const rows = new Set([...wanted].map((seat) => this.hall.rowOf[seat]));
    const groups = [];
    for (const row of rows) {
      // Whoever sits at one table sits together.
      if (this.hall.rows[row].table) {
        groups.push(this.hall.rows[row].seats.filter((seat) => wanted.has(seat)));
        continue;
      }
      for (const piece of this.pieces(row)) {
        let group = [];
        for (const seat of piece) {
          if (wanted.has(seat)) group.push(seat);
          else if (group.length > 0) group = (groups.push(group), []);
        }
        if (group.length > 0) groups.push(group);
      }
    }
    return groups.sort((one, other) => other.length - one.length);
  }

  /** `Stalls, row C, seats 5 and 6` */
  places(seats) {
    const { hall } = this;
    return list(this.groups(seats).map((group) => {
      const row = hall.row(group[0]);
      if (group.length === 1) return hall.place(group[0]);
      return hall.say("seats-place", row, { seats: list(group.map((seat) => hall.numbers[seat])) });
    }));
  }

  /**
   * `row C, seats 5 and 6`
   * @param {Iterable<number>} seats
   */
  rowsAndSeats(seats) {
    const { hall } = this;
    return list(this.groups(seats).map((group) => {
      const values = { seats: list(group.map((seat) => hall.numbers[seat])) };
      return hall.say(group.length === 1 ? "row-and-seat" : "row-and-seats", hall.row(group[0]), values);
    }));
  }

  /**
   * Free seats that these would leave alone between what is taken: nobody buys a single seat gladly. Where a party cannot
   * sit without leaving one, nothing is said.
   */
  lonely(chosen) {
    const lonely = [];
    for (const group of this.groups(chosen)) {
      if (this.hall.row(group[0]).table) continue;
      const piece = this.pieces(this.hall.rowOf[group[0]]).find((piece) => piece.includes(group[0]));
      const isVacant = (at) => at >= 0 && at < piece.length && this.hall.isVacant(piece[at]) && !chosen.has(piece[at]);
      const [first, last] = [piece.indexOf(group[0]), piece.indexOf(group.at(-1))];
      const before = run(isVacant, first - 1, -1);
      const after = run(isVacant, last + 1, 1);
      if (before + after <= 1) continue;
      if (before === 1) lonely.push(piece[first - 1]);
      if (after === 1) lonely.push(piece[last + 1]);
    }
    return lonely;
  }
}

/** How many in a line are vacant, from a place on. */
function run(isVacant, from, step) {
  let length = 0;
  while (isVacant(from + length * step)) length++;
  return length;
}
