/** What is written on the map: stage, areas, sections and rows, each where it has room. */

import { known, t } from "../texts.js";
import { extent, roomiest, tableTop } from "./geometry.js";
import { measureSection, placeLabels } from "./section-labels.js";

/** Section names are placed again this many times while the scale doubles. */
const SCALE_STEPS = 6;
/** From this many pixels on, a row that the frame cuts off is labeled at the edge. */
const PITCH_EDGE_LABELS = 20;

export class MapWords {
  constructor(hall, view, grid, redraw) {
    Object.assign(this, { hall, view, grid, redraw });
    this.sections = hall.sections.map((section) => measureSection(hall, section));
    this.areas = hall.areas.map((area) => roomiest(area.outline));
    this.tables = new Map(hall.rows.filter((row) => row.table).map((row) => [row, tableTop(hall, row)]).filter(([, top]) => top));
    this.prefix = commonPrefix(hall.sections.map((section) => section.name));
    this.widths = new Map();
  }

  look(colours, font) {
    Object.assign(this, { colours, font });
    this.widths.clear();
  }

  /** @param context with pixels of the page as units */
  draw(context) {
    const { hall, view, colours } = this;
    this.context = context;
    context.textAlign = "center";
    context.textBaseline = "middle";
    this.fontSet = 0;
    const pitch = view.scale * 100;
    if (hall.stage) {
      const { label, shape, outline } = hall.stage;
      const { x, y, width, height } = extent(outline);
      // A screen is thinner than its label, which then gets a background.
      const look = { weight: 600, size: 13, colour: colours.soft, room: width * view.scale - 8, pill: height * view.scale < 16 };
      this.#word(label || known(`map-label-${shape}`) || t("map-label-stage"), x, y, look);
    }
    for (const [index, area] of hall.areas.entries()) {
      const { x, y, width } = this.areas[index];
      const room = width * view.scale - 12;
      const size = Math.round(Math.min(18, Math.max(12, 130 * view.scale)));
      const name = { weight: 650, size, colour: colours.ink, room, up: size * 0.65 };
      this.#word(area.name, x, y, name);
      const none = hall.closed.has(area.category) ? t("seat-not-sold-online") : t("section-sold-out");
      const left = area.free > 0 ? t("places-left-in-area", { count: area.free }) : none;
      this.#word(left, x, y, { weight: 500, size: size * 0.85, colour: colours.soft, room, up: this.#width(area.name, name) > room ? 0 : -size * 0.65 });
    }
    this.#sectionNames();
    const size = Math.round(Math.min(18, Math.max(10, pitch * 0.6)));
    for (const [row, { x, y, width }] of this.tables) this.#word(row.table, x, y, { weight: 650, size, colour: colours.ink, room: width * view.scale });
    if (pitch >= 13) this.#rowLabels(pitch);
  }

  #sectionNames() {
    const look = { weight: 650, size: 12, colour: this.colours.ink, pill: true, room: Infinity };
    // Placing is too slow for every frame of a zoom, so it is done in steps of scale.
    const scale = 2 ** (Math.floor(Math.log2(this.view.scale) * SCALE_STEPS) / SCALE_STEPS);
    if (this.placed?.scale !== scale) this.placed = { scale, ...this.#placeNames(scale, look) };
    const { names, spots } = this.placed;
    spots.forEach((spot, index) => spot && this.#word(names[index], spot.x, spot.y, { ...look, up: spot.up }));
  }

  /** Either all names are shortened or none. */
  #placeNames(scale, look) {
    const { hall, view, sections } = this;
    const hasRoom = (name, index) => this.#width(name, look) <= Math.max(sections[index].width, 150) * view.scale + 6;
    const whole = hall.sections.map(({ name }) => name);
    const names = whole.every(hasRoom) ? whole : whole.map((name) => name.slice(this.prefix.length) || name);
    const labels = names.map((name, index) => ({ ...sections[index], widthPx: hasRoom(name, index) ? this.#width(name, look) + 12 : 0 }));
    return { names, spots: placeLabels(hall, this.grid, labels, scale) };
  }

  #rowLabels(pitch) {
    const { hall, view, colours } = this;
    this.labels ??= hall.rows.filter((row) => !this.tables.has(row) && row.label !== hall.sections[row.section].name).flatMap((row) => labelsOf(hall, row));
    const look = { weight: 600, size: Math.round(Math.min(14, pitch * 0.7)), colour: colours.soft, room: Infinity };
    const [[left, top], [right, bottom]] = [view.toMap(-60, -20), view.toMap(view.width + 60, view.height + 20)];
    for (const { text, x, y } of this.labels) if (x > left && x < right && y > top && y < bottom) this.#word(text, x, y, look);
    if (pitch < PITCH_EDGE_LABELS) return;
    // Only a zoomed map needs the module. If it fails to load, rows keep the labels at their ends.
    this.edgeLabelsRequest ??= import("./edge-labels.js").then(({ edgeLabels }) => {
      this.edgeLabels = edgeLabels;
      this.redraw();
    }, () => {});
    const edgeLook = { ...look, colour: colours.ink, pill: true };
    for (const { text, x, y } of this.edgeLabels?.(hall, view, this.grid, (text) => this.#width(text, look)) ?? []) this.#word(text, x, y, edgeLook);
  }

  /** Setting a font has the browser look at styles, also when it is the same. */
  #setFont(weight, size) {
    if (this.fontSet === weight * 100 + size) return;
    this.fontSet = weight * 100 + size;
    this.context.font = `${weight} ${size}px ${this.font}`;
  }

  #width(text, { weight, size }) {
    const key = `${weight}/${size}/${text}`;
    let width = this.widths.get(key);
    if (width === undefined) {
      this.#setFont(weight, size);
      width = this.context.measureText(text).width;
      this.widths.set(key, width);
    }
    return width;
  }

  /** Writes a word around a point of the map, if it is seen and there is room. */
  #word(text, x, y, { weight, size, colour, room, up = 0, pill = false }) {
    const { context, view, colours } = this;
    const width = this.#width(text, { weight, size });
    if (width > room) return;
    const [px, py] = view.toFrame(x, y);
    if (px < -width || py < -40 || px > view.width + width || py > view.height + 40) return;
    if (pill) {
      context.fillStyle = colours.label;
      context.beginPath();
      context.roundRect(px - width / 2 - 6, py - size * 0.8 - up, width + 12, size * 1.6, size * 0.8);
      context.fill();
    }
    this.#setFont(weight, size);
    context.fillStyle = colour;
    context.fillText(text, px, py - up + 0.5);
  }
}

/** A row's label beyond each of its ends; that of a single seat on its left. */
function labelsOf(hall, { label, seats }) {
  return [[seats[0], seats[1]], [seats.at(-1), seats.at(-2)]].map(([end, next = end]) => {
    const [x, y] = [hall.x[end], hall.y[end]];
    const away = Math.hypot(x - hall.x[next], y - hall.y[next]);
    const [dx, dy] = away > 0 ? [(x - hall.x[next]) / away, (y - hall.y[next]) / away] : [-1, 0];
    return { text: label, x: x + dx * 88, y: y + dy * 88 };
  });
}

/** What all names begin with, up to a space: `Section ` of `Section 101` and `Section 102`. */
function commonPrefix(names) {
  if (names.length < 2) return "";
  let prefix = names[0];
  for (const name of names) while (!name.startsWith(prefix)) prefix = prefix.slice(0, -1);
  return prefix.slice(0, prefix.lastIndexOf(" ") + 1);
}
