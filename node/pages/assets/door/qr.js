/**
 * Reads a QR code in a picture, for browsers without `BarcodeDetector`: dark on light, at any angle.
 *
 * Three finders fix a perspective but for two numbers: how much farther away the second and the third are than the first. Their
 * sizes give a guess of those and of the version; the pose is then moved until the patterns that every code has fit best. If
 * that gives no text, the paper may not be flat, and the grid is corrected region by region (`fitWarp`).
 */

import { corners, darkness, measured, sample, smoothed } from "./qr-finders.js";
import { VERSION_MAX, patternsOf, readSymbol, sideOf } from "./qr-symbol.js";

/** @import { Finder, Picture } from "./qr-finders.js" */
/** @typedef {number[]} Pose x and y of the three finders, then the depths of the second and the third; the first has depth 1 */
/** @typedef {(x: number, y: number) => number} Sampler A value at fractional module coordinates. */

/** How far a depth may be from its guess, in steps that move the fourth corner by half a module. */
const DEPTH_STEPS = 8;
/** How much of its neighbours is taken out of a module, for a picture that is out of focus. */
const SHARPENINGS = [0, 0.12, 0.22];
/** Approximate distance between the centers of regions, in modules. */
const SPACING = 5;
/** A region reaches this many modules from its center. */
const RADIUS = 4;
/** Step sizes of the search, in modules. Their sum is below half a module, so a region cannot slip to the next peak. */
const STEPS = [0.25, 0.12, 0.06];

/**
 * The text of one code in the picture, if any can be read.
 * @param {Picture} grey from 0 for black to 255
 */
export function readQr(grey) {
  const side = Math.min(grey.width, grey.height);
  // Large codes in grainy pictures, then small and faint ones.
  return readIn(grey, darkness(smoothed(grey, 1), side >> 4)) ?? readIn(grey, darkness(grey, side >> 6));
}

/** @type {(grey: Picture, dark: Picture) => string | undefined} */
function readIn(grey, dark) {
  for (const [a, b, c] of corners(dark)) {
    const [top, left] = [edge(dark, a, b), edge(dark, a, c)];
    if (!top || !left || Math.abs(Math.log(top.modules / left.modules)) > 0.2) continue;
    const likeliest = Math.round(((top.modules + left.modules) / 2 - 10) / 4);
    const failed = [];
    for (const version of [likeliest, likeliest - 1, likeliest + 1]) {
      if (version < 1 || version > VERSION_MAX) continue;
      const { pose, fit } = fitted(dark, [a.x, a.y, b.x, b.y, c.x, c.y, top.depth, left.depth], version, a.across / 7);
      const text = readModules((x, y) => moduleAt(grey, pose, sideOf(version), x, y), version);
      if (text) return text;
      failed.push({ pose, fit, version });
    }
    // Fitting a warp is slow, so only the best-fitting version gets one.
    const [best] = failed.sort((one, other) => other.fit - one.fit);
    const text = best && readWarped(grey, dark, best.pose, best.version);
    if (text) return text;
  }
  return undefined;
}

/** @type {(dark: Picture, from: Finder, to: Finder) => {modules: number, depth: number} | undefined} */
function edge(dark, from, to) {
  const angle = Math.atan2(to.y - from.y, to.x - from.x);
  const [near, far] = [measured(dark, from, angle), measured(dark, to, angle)];
  if (!near || !far) return undefined;
  // Along a line, lengths shrink with the square of their depth.
  const module = Math.sqrt(near.across * far.across) / 7;
  return { modules: Math.hypot(to.x - from.x, to.y - from.y) / module, depth: Math.sqrt(near.across / far.across) };
}

/** @type {(dark: Picture, guess: Pose, version: number, modulePixels: number) => {pose: Pose, fit: number}} */
function fitted(dark, guess, version, modulePixels) {
  const [side, patterns] = [sideOf(version), [...patternsOf(version).values()]];
  let [best, bestFit] = [guess, -Infinity];
  const consider = (/** @type {Pose} */ pose) => {
    let fit = 0;
    for (const { x, y, isDark } of patterns) fit += (isDark ? 1 : -1) * moduleAt(dark, pose, side, x, y);
    if (fit > bestFit) [best, bestFit] = [pose, fit];
  };
  for (let right = -DEPTH_STEPS; right <= DEPTH_STEPS; right++) {
    for (let down = -DEPTH_STEPS; down <= DEPTH_STEPS; down++) {
      consider([...guess.slice(0, 6), guess[6] + right / (2 * side), guess[7] + down / (2 * side)]);
    }
  }
  for (const modules of [0.3, -0.3, 0.2, -0.2, 0.1, -0.1, 0.1, -0.1]) {
    for (const moved of guess.keys()) {
      const step = moved < 6 ? modules * modulePixels : modules / side;
      consider(best.map((value, at) => (at === moved ? value + step : value)));
    }
  }
  return { pose: best, fit: bestFit / patterns.length };
}

/** @type {(grey: Picture, dark: Picture, pose: Pose, version: number) => string | undefined} */
function readWarped(grey, dark, pose, version) {
  const side = sideOf(version);
  const warp = fitWarp((x, y) => moduleAt(dark, pose, side, x, y), side);
  return readModules((x, y) => moduleAt(grey, pose, side, ...warp(x, y)), version);
}

/** @type {(brightness: (x: number, y: number) => number, version: number) => string | undefined} */
function readModules(brightness, version) {
  const side = sideOf(version);
  const values = new Float32Array(side * side).map((_, at) => brightness(at % side, Math.floor(at / side)));
  const dark = darkness({ width: side, height: side, values }, 4).values;
  /** @type {(x: number, y: number) => number} */
  const at = (x, y) => (Math.min(x, y) >= 0 && Math.max(x, y) < side ? dark[y * side + x] : 0);
  for (const share of SHARPENINGS) {
    const text = readSymbol((x, y) => at(x, y) > share * (at(x - 1, y) + at(x + 1, y) + at(x, y - 1) + at(x, y + 1)), version);
    if (text) return text;
  }
  return undefined;
}

/** @type {(picture: Picture, pose: Pose, side: number, x: number, y: number) => number} The picture in the middle of a module. */
function moduleAt(picture, pose, side, x, y) {
  const a = side - 1 - x - y;
  const b = (x - 3) * pose[6];
  const c = (y - 3) * pose[7];
  const depth = a + b + c;
  return sample(picture, (a * pose[0] + b * pose[2] + c * pose[4]) / depth, (a * pose[1] + b * pose[3] + c * pose[5]) / depth);
}

/**
 * Follows the module grid of a QR code on bent or crumpled paper, where no single perspective fits.
 *
 * Contrast is highest when samples hit the centers of modules, so each region is shifted to where its contrast peaks. That fixes
 * the shift only up to whole modules. The search therefore starts at the finders, whose position is known, and each region
 * starts from the shift of its neighbors.
 * @param {Sampler} darkness positive in dark modules and negative in light ones
 * @param {number} side of the code, in modules
 * @returns {(x: number, y: number) => [number, number]} the corrected coordinates of a module
 */
function fitWarp(darkness, side) {
  // The outermost regions are centered on the finders, 3 modules from the edge.
  const last = Math.round((side - 7) / SPACING);
  const spacing = (side - 7) / last;
  const regions = Array.from({ length: (last + 1) ** 2 }, (_, at) => {
    const [column, row] = [at % (last + 1), Math.floor(at / (last + 1))];
    const distance = Math.min(Math.hypot(column, row), Math.hypot(last - column, row), Math.hypot(column, last - row));
    return { column, row, distance, right: 0, down: 0 };
  });
  /** @type {typeof regions} */
  const fitted = [];
  for (const region of [...regions].sort((one, other) => one.distance - other.distance)) {
    const neighbors = fitted.filter(({ column, row }) => Math.abs(column - region.column) <= 1 && Math.abs(row - region.row) <= 1);
    for (const { right, down } of neighbors) {
      region.right += right / neighbors.length;
      region.down += down / neighbors.length;
    }
    const [x, y] = [Math.round(3 + region.column * spacing), Math.round(3 + region.row * spacing)];
    Object.assign(region, climb((right, down) => contrast(darkness, side, x, y, right, down), region));
    fitted.push(region);
  }
  return (x, y) => {
    const [across, along] = [x, y].map((at) => (at - 3) / spacing);
    const [column, row] = [across, along].map((at) => Math.max(0, Math.min(last - 1, Math.floor(at))));
    for (const [right, down] of [[0, 0], [1, 0], [0, 1], [1, 1]]) {
      const weight = (right ? across - column : 1 + column - across) * (down ? along - row : 1 + row - along);
      const region = regions[(row + down) * (last + 1) + column + right];
      x += weight * region.right;
      y += weight * region.down;
    }
    return [x, y];
  };
}

/** @type {(score: Sampler, start: {right: number, down: number}) => {right: number, down: number}} The best shift near `start`. */
function climb(score, { right, down }) {
  let best = score(right, down);
  for (const step of STEPS) {
    for (const [dx, dy] of [[step, 0], [-step, 0], [0, step], [0, -step]]) {
      const value = score(right + dx, down + dy);
      if (value > best) [best, right, down] = [value, right + dx, down + dy];
    }
  }
  return { right, down };
}

/** @type {(darkness: Sampler, side: number, x: number, y: number, right: number, down: number) => number} */
function contrast(darkness, side, x, y, right, down) {
  let sum = 0;
  for (let row = Math.max(0, y - RADIUS); row <= Math.min(side - 1, y + RADIUS); row++) {
    for (let column = Math.max(0, x - RADIUS); column <= Math.min(side - 1, x + RADIUS); column++) sum += darkness(column + right, row + down) ** 2;
  }
  return sum;
}
