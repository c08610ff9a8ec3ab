/** What the seat map does without a browser: when the tiles of its ground are painted, and where the names of sections go. */

import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";

import { Grid } from "../../../node/pages/assets/seat-map/geometry.js";
import { measureSection, placeLabels } from "../../../node/pages/assets/seat-map/section-labels.js";
import { Tiles } from "../../../node/pages/assets/seat-map/tiles.js";
import { View } from "../../../node/pages/assets/seat-map/view.js";

const HALL = { width: 20_000, height: 20_000, length: 0, rows: [], x: [], y: [] };
let now, realNow, realDocument;

/** A canvas that keeps what was drawn on it. */
function canvas() {
  const drawn = [];
  const context = { drawn, scale() {}, setTransform() {}, clearRect() {}, drawImage: (...given) => drawn.push(given) };
  return { width: 0, height: 0, getContext: () => context };
}

beforeEach(() => {
  [realNow, realDocument] = [performance.now, globalThis.document];
  now = 1000;
  performance.now = () => now;
  globalThis.document = { createElement: canvas };
});

afterEach(() => {
  performance.now = realNow;
  globalThis.document = realDocument;
});

/** Tiles over a painter of which every slice takes a millisecond; `painted` are the scales of what was begun. */
function tiled({ slices = 3 } = {}) {
  const painted = [];
  const painter = {
    ribbons() {},
    square() {},
    *paint(_context, _box, scale) {
      painted.push(scale);
      for (let slice = 0; slice < slices; slice++) {
        now += 1;
        yield;
      }
    },
  };
  const view = new View(HALL.width, HALL.height);
  view.resize(400, 600);
  view.fit();
  view.zoom(4);
  const tiles = new Tiles(HALL, painter);
  const frame = () => {
    const screen = canvas().getContext();
    const begun = now;
    const ratio = tiles.begin(view, 2, now);
    const isMore = tiles.draw(screen, view, ratio);
    const took = now - begun;
    now += 16;
    return { isMore, took, ratio, drawn: screen.drawn };
  };
  const rest = () => {
    for (let frames = 0; frame().isMore; frames++) assert.ok(frames < 1000, "it never rests");
  };
  return { tiles, view, painted, frame, rest };
}

test("a frame paints as long as it may, and goes on with the same tile in the next", () => {
  const { frame, painted, rest } = tiled({ slices: 20 });
  const { took, isMore } = frame();
  assert.ok(took >= 4 && took <= 5, `${took} ms`);
  assert.equal(isMore, true);
  assert.equal(painted.length, 1);
  frame();
  assert.equal(painted.length, 1, "it was begun again");
  rest();
  const tiles = painted.length;
  assert.equal(frame().isMore, false);
  assert.equal(painted.length, tiles);
});

test("while somebody zooms, what there is grows; when they rest, it is painted at the scale they see", () => {
  const { view, frame, painted, rest } = tiled();
  rest();
  const before = painted.length;
  const [shown] = new Set(painted);
  for (let step = 0; step < 6; step++) {
    view.zoom(1.1);
    const { drawn, took } = frame();
    assert.ok(drawn.length > 0 && took === 0);
  }
  assert.equal(painted.length, before, "it was painted while the fingers moved");
  rest();
  assert.ok(painted.at(-1) > shown);
  // Where it would be much too coarse, it is painted even so, in little time.
  for (let step = 0; step < 5; step++) {
    view.zoom(1.5);
    assert.ok(frame().took <= 3);
  }
  assert.ok(painted.at(-1) > 2 * shown);
});

test("only a device that loses frames zooms with fewer pixels, and it rests with all", () => {
  const { view, frame, rest } = tiled();
  const zoom = (lostMs) => [1, 2, 3, 4].map(() => {
    view.zoom(1.05);
    now += lostMs;
    return frame().ratio;
  });
  rest();
  assert.deepEqual(zoom(0), [2, 2, 2, 2]);
  rest();
  assert.deepEqual(zoom(16), [2, 2, 1, 1]);
  rest();
  assert.equal(frame().ratio, 2);
  assert.deepEqual(zoom(0), [2, 1, 1, 1], "a button's single step stays sharp");
});

test("every place is drawn once, from what there is", () => {
  const { view, frame, rest, tiles } = tiled({ slices: 30 });
  rest();
  const areas = (drawn) => drawn.reduce((sum, given) => sum + given.at(-1) * given.at(-2), 0);
  const shown = areas(frame().drawn);
  view.pan(-150, -150);
  view.zoom(3);
  now += 1000;
  const { drawn, isMore } = frame();
  assert.equal(isMore, true);
  const side = 256 / 2 ** (Math.ceil(2 * Math.log2(view.scale * 2)) / 2);
  const [columns, rows] = [view.width / view.scale / side + 2, view.height / view.scale / side + 2];
  assert.ok(areas(drawn) <= columns * rows * side * side, "something is drawn twice");
  assert.ok(areas(drawn) >= (view.width / view.scale) * (view.height / view.scale) && shown > 0);
  assert.ok(tiles.count > 0);
});

test("a seat that changes is painted again while the tile as it was is shown", () => {
  const hall = { ...HALL };
  const { tiles, view, frame, rest } = tiled({ slices: 10 });
  rest();
  const [x, y] = view.toMap(200, 300);
  Object.assign(hall, { x: [x], y: [y] });
  tiles.hall = hall;
  const pictures = () => new Set(frame().drawn.map(([picture]) => picture));
  const before = pictures();
  tiles.touch([0]);
  const meanwhile = pictures();
  assert.deepEqual([...meanwhile].filter((picture) => !before.has(picture)), []);
  rest();
  assert.equal([...pictures()].filter((picture) => !before.has(picture)).length, 1);
});

/** Three nested horseshoes of three rows each, which all have their mean in the empty middle. */
function horseshoes() {
  const hall = { width: 7000, height: 7000, length: 0, x: [], y: [], rows: [], rowOf: [], areas: [], sections: [], row: (seat) => hall.rows[hall.rowOf[seat]] };
  for (let section = 0; section < 3; section++) {
    hall.sections.push({ rows: [] });
    for (const radius of [0, 110, 220].map((depth) => 1800 + section * 450 + depth)) {
      const seats = [];
      for (let angle = -0.7; angle < Math.PI + 0.7; angle += 100 / radius) {
        hall.x.push(3500 + radius * Math.cos(angle));
        hall.y.push(3500 + radius * Math.sin(angle));
        hall.rowOf.push(hall.rows.length);
        seats.push(hall.length++);
      }
      hall.sections[section].rows.push(hall.rows.length);
      hall.rows.push({ section, seats });
    }
  }
  return hall;
}

test("the names of nested horseshoes lie on their own seats, and apart from each other", () => {
  const hall = horseshoes();
  const grid = new Grid(hall);
  const labels = hall.sections.map((section) => ({ ...measureSection(hall, section), widthPx: 100 }));
  for (const scale of [0.035, 0.05, 0.08, 0.12, 0.2, 0.5]) {
    const centers = placeLabels(hall, grid, labels, scale).map((spot) => [spot.x, spot.y - spot.up / scale]);
    assert.deepEqual(centers.map(([x, y]) => hall.row(grid.nearest(x, y, 7000)).section), [0, 1, 2], `at ${scale}`);
    for (const [nth, [x, y]] of centers.entries()) {
      const overlaps = centers.slice(0, nth).some(([otherX, otherY]) => Math.abs(x - otherX) * scale < 100 && Math.abs(y - otherY) * scale < 20);
      assert.equal(overlaps, false, `at ${scale}`);
    }
  }
});
