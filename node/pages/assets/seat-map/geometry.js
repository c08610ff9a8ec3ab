/** Shapes on the map, as lists of points, and the spatial index of the seats. */

/** A path around points. */
export function outline(points) {
  const path = new Path2D();
  points.forEach(([x, y], at) => (at === 0 ? path.moveTo(x, y) : path.lineTo(x, y)));
  path.closePath();
  return path;
}

/** The middle and the size of what points span. */
export function extent(points) {
  const [xs, ys] = [points.map((point) => point[0]), points.map((point) => point[1])];
  const [left, right, top, bottom] = [Math.min(...xs), Math.max(...xs), Math.min(...ys), Math.max(...ys)];
  return { x: (left + right) / 2, y: (top + bottom) / 2, width: right - left, height: bottom - top };
}

/** Whether a polygon contains a point: an odd number of edges to its right. */
export function contains(points, x, y) {
  let isInside = false;
  points.forEach(([x1, y1], at) => {
    const [x2, y2] = points[(at + 1) % points.length];
    if (y1 > y !== y2 > y && x < ((x2 - x1) * (y - y1)) / (y2 - y1) + x1) isInside = !isInside;
  });
  return isInside;
}

/** Where in a polygon a word has most room, which for a U is not its middle; and how wide the polygon is there. */
export function roomiest(points) {
  const STEPS = 24;
  const all = extent(points);
  const edges = points.map((point, at) => [point, points[(at + 1) % points.length]]);
  let best = { x: all.x, y: all.y, width: all.width };
  let most = 0;
  for (let step = 1; step < STEPS; step++) {
    const y = all.y - all.height / 2 + (all.height * step) / STEPS;
    // Where edges cross a horizontal line; between pairs of crossings the polygon is inside.
    const crossings = edges
      .filter(([[, y1], [, y2]]) => y1 > y !== y2 > y)
      .map(([[x1, y1], [x2, y2]]) => x1 + ((x2 - x1) * (y - y1)) / (y2 - y1))
      .sort((left, right) => left - right);
    for (let at = 0; at + 1 < crossings.length; at += 2) {
      const width = crossings[at + 1] - crossings[at];
      const x = crossings[at] + width / 2;
      const room = Math.min(...edges.map((edge) => distance(x, y, edge)));
      // Among equals the one nearest to the middle.
      if (room - Math.abs(y - all.y) * 0.001 > most) {
        most = room;
        best = { x, y, width };
      }
    }
  }
  return best;
}

/** How far a point is from a line between two others. */
export function distance(x, y, [[x1, y1], [x2, y2]]) {
  const [dx, dy] = [x2 - x1, y2 - y1];
  const along = Math.min(1, Math.max(0, ((x - x1) * dx + (y - y1) * dy) / (dx * dx + dy * dy || 1)));
  return Math.hypot(x - x1 - along * dx, y - y1 - along * dy);
}

/** The top of a table: round within a ring of chairs, and otherwise long, between its two sides. */
export function tableTop(hall, { seats }) {
  const chairs = seats.map((seat) => [hall.x[seat], hall.y[seat]]);
  const [x, y] = [0, 1].map((axis) => chairs.reduce((sum, chair) => sum + chair[axis], 0) / chairs.length);
  const reaches = chairs.map((chair) => Math.hypot(chair[0] - x, chair[1] - y));
  const [near, far] = [Math.min(...reaches), Math.max(...reaches)];
  // Half a chair, and a little room before it.
  const clearance = 50;
  const { width, height } = extent(chairs);
  const isRound = far <= near * 1.1;
  const [across, down] = isRound ? [near, near] : width > height ? [width / 2 + clearance, height / 2] : [width / 2, height / 2 + clearance];
  // Chairs in one line, as at a counter, leave no room for one.
  if (Math.min(across, down, near) < clearance + 15) return undefined;
  return { x, y, width: 2 * (across - clearance), height: 2 * (down - clearance), corner: isRound ? near : 20 };
}

const CELL = 400;

/** Finds seats by position: a grid of cells, each with the seats in it. */
export class Grid {
  constructor(hall) {
    this.hall = hall;
    this.columns = Math.max(1, Math.ceil(hall.width / CELL) + 1);
    this.rows = Math.max(1, Math.ceil(hall.height / CELL) + 1);
    const cells = this.columns * this.rows;
    // A counting sort: where each cell's seats begin, then the seats.
    this.starts = new Uint32Array(cells + 1);
    const cellOf = new Int32Array(hall.length).fill(-1);
    for (let seat = 0; seat < hall.length; seat++) {
      if (Number.isNaN(hall.x[seat])) continue;
      cellOf[seat] = this.#cell(hall.x[seat], hall.y[seat]);
      this.starts[cellOf[seat] + 1]++;
    }
    for (let cell = 0; cell < cells; cell++) this.starts[cell + 1] += this.starts[cell];
    this.seats = new Uint32Array(this.starts[cells]);
    const next = this.starts.slice();
    for (let seat = 0; seat < hall.length; seat++) {
      if (cellOf[seat] >= 0) this.seats[next[cellOf[seat]]++] = seat;
    }
  }

  #column(x) {
    return Math.min(this.columns - 1, Math.max(0, Math.floor(x / CELL)));
  }

  #row(y) {
    return Math.min(this.rows - 1, Math.max(0, Math.floor(y / CELL)));
  }

  #cell(x, y) {
    return this.#row(y) * this.columns + this.#column(x);
  }

  /** Calls `visit(seat)` for every seat in the cells that a rectangle touches. */
  within(left, top, right, bottom, visit) {
    for (let row = this.#row(top); row <= this.#row(bottom); row++) {
      for (let column = this.#column(left); column <= this.#column(right); column++) {
        const cell = row * this.columns + column;
        for (let at = this.starts[cell]; at < this.starts[cell + 1]; at++) visit(this.seats[at]);
      }
    }
  }

  /** The seat nearest to a point, at most `reach` away; -1 if there is none. */
  nearest(x, y, reach) {
    let best = -1;
    let least = reach * reach;
    this.within(x - reach, y - reach, x + reach, y + reach, (seat) => {
      const distance = (this.hall.x[seat] - x) ** 2 + (this.hall.y[seat] - y) ** 2;
      if (distance <= least) [best, least] = [seat, distance];
    });
    return best;
  }

  /** The next seat from one in a direction (`dx`, `dy` are -1, 0 or 1): straight ahead before aside. */
  towards(seat, dx, dy) {
    const { x, y } = this.hall;
    for (let reach = 300; ; reach *= 3) {
      let best = -1;
      let least = Infinity;
      this.within(x[seat] - reach, y[seat] - reach, x[seat] + reach, y[seat] + reach, (other) => {
        const along = (x[other] - x[seat]) * dx + (y[other] - y[seat]) * dy;
        const aside = Math.abs((x[other] - x[seat]) * dy) + Math.abs((y[other] - y[seat]) * dx);
        if (along < 20 || aside > along * 1.5) return;
        const cost = along + aside * 2;
        if (cost < least) [best, least] = [other, cost];
      });
      if (best >= 0 || reach > Math.max(this.hall.width, this.hall.height)) return best;
    }
  }
}
