/** Places the names of sections on the map, so that none covers another name or belongs to other seats. */

import { contains } from "./geometry.js";

/** @typedef {{x: number, y: number, up: number}} Spot a label's center is `up` pixels above this point of the map */
/** @typedef {{left: number, top: number, right: number, bottom: number}} Box in map units */

/** From this many pixels between neighbours, seats can be picked, so a name goes in front of them if there is room. */
const PITCH_NEAR = 9;
/** From this many pixels on, seats show their numbers, and no name covers them. */
const PITCH_UNCOVERED = 22;
const LABEL_HEIGHT_PX = 22;
/** Map units between a seat's center and a label in front of it. */
const CLEARANCE = 55;
/** How many seats of a section are tried if the middle one does not suit. */
const SAMPLES = 24;

/**
 * Returns a section's width, the spot in front of it, and spots on its seats, from the middle outward.
 * @param {any} hall
 * @param {{rows: number[]}} section
 * @returns {{width: number, front: Spot, onSeats: Spot[]}}
 */
export function measureSection(hall, { rows }) {
  const { x, y } = hall;
  /** @type {number[]} */
  const seats = rows.flatMap((row) => hall.rows[row].seats);
  const least = (/** @type {(seat: number) => number} */ cost) => seats.reduce((best, seat) => (cost(seat) < cost(best) ? seat : best));
  const [meanX, meanY] = [x, y].map((axis) => seats.reduce((sum, seat) => sum + axis[seat], 0) / seats.length);
  // The mean of a horseshoe lies outside it. Its bend has more room for a name than its arms have.
  const central = least((seat) => 4 * Math.abs(x[seat] - meanX) + Math.abs(y[seat] - meanY));
  const column = seats.filter((seat) => Math.abs(x[seat] - x[central]) < 60).sort((one, other) => y[one] - y[other]);
  const middle = column[column.length >> 1];
  const distance = (/** @type {number} */ seat) => Math.hypot(x[seat] - x[middle], y[seat] - y[middle]);
  const samples = seats.filter((_seat, nth) => nth % Math.ceil(seats.length / SAMPLES) === 0).sort((one, other) => distance(one) - distance(other));
  return {
    width: x[least((seat) => -x[seat])] - x[least((seat) => x[seat])],
    front: { x: Math.abs(x[central] - meanX) < 160 ? meanX : x[central], y: y[column[0]] - CLEARANCE, up: LABEL_HEIGHT_PX / 2 + 2 },
    onSeats: [middle, ...samples].map((seat) => ({ x: x[seat], y: y[seat], up: 0 })),
  };
}

/**
 * Returns a spot for each section's label, or undefined where it has no room.
 * @param {any} hall
 * @param {import("./geometry.js").Grid} grid
 * @param {{front: Spot, onSeats: Spot[], widthPx: number}[]} labels by section; a width of 0 means no label
 * @param {number} scale pixels per map unit
 * @returns {(Spot | undefined)[]}
 */
export function placeLabels(hall, grid, labels, scale) {
  /** @type {Box[]} */
  const placed = [];
  return labels.map(({ front, onSeats, widthPx }, section) => {
    if (widthPx === 0) return undefined;
    const usesFront = scale * 100 >= PITCH_NEAR && belongsTo(hall, grid, section, front.x, front.y - front.up / scale);
    const spots = [...(usesFront ? [front] : []), ...(scale * 100 < PITCH_UNCOVERED ? onSeats : [])];
    let best;
    for (const spot of spots) {
      const [y, halfWidth, halfHeight] = [spot.y - spot.up / scale, widthPx / 2 / scale, LABEL_HEIGHT_PX / 2 / scale];
      const box = { left: spot.x - halfWidth, top: y - halfHeight, right: spot.x + halfWidth, bottom: y + halfHeight };
      if (placed.some((other) => other.left < box.right && box.left < other.right && other.top < box.bottom && box.top < other.bottom)) continue;
      const covered = foreignSeats(hall, grid, section, box);
      if (spot === front && covered > 0) continue;
      if (!best || covered < best.covered) best = { spot, box, covered };
      if (covered === 0) break;
    }
    if (best) placed.push(best.box);
    return best?.spot;
  });
}

/**
 * Whether a point beside a section is outside all standing areas, and nearer to that section than to another.
 * @param {any} hall
 * @param {import("./geometry.js").Grid} grid
 * @param {number} section
 * @param {number} x
 * @param {number} y
 */
function belongsTo(hall, grid, section, x, y) {
  return hall.row(grid.nearest(x, y, 400))?.section === section && !hall.areas.some((/** @type {any} */ area) => contains(area.outline, x, y));
}

/**
 * Counts the seats of other sections that a box touches.
 * @param {any} hall
 * @param {import("./geometry.js").Grid} grid
 * @param {number} section
 * @param {Box} box
 */
function foreignSeats(hall, grid, section, box) {
  const [left, top, right, bottom] = [box.left - CLEARANCE, box.top - CLEARANCE, box.right + CLEARANCE, box.bottom + CLEARANCE];
  let count = 0;
  grid.within(left, top, right, bottom, (/** @type {number} */ seat) => {
    if (hall.row(seat).section !== section && hall.x[seat] > left && hall.x[seat] < right && hall.y[seat] > top && hall.y[seat] < bottom) count++;
  });
  return count;
}
