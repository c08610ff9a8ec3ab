/** The small parts of the scanner's screens, and how they write times. */

import { make } from "../elements.js";
import { known, language, texts } from "../texts.js";

const SVG = "http://www.w3.org/2000/svg";
const ICONS = {
  admitted: "M5 12.5l5 5L19 7",
  left: "M10 5H5v14h5M10 12h10M16 8l4 4-4 4",
  used: "M12 5v9M12 19v.01",
  refused: "M6 6l12 12M18 6L6 18",
  undecided: "M8 9a4 4 0 1 1 6 3.4c-1.4.8-2 1.4-2 2.6M12 19.5v.01",
  settings: "M4 7h9m4 0h3M4 17h3m4 0h9M17 4v6M7 14v6",
  frame: "M2 6V4a2 2 0 0 1 2-2h2M18 2h2a2 2 0 0 1 2 2v2M22 18v2a2 2 0 0 1-2 2h-2M6 22H4a2 2 0 0 1-2-2v-2",
};

/** @param {keyof typeof ICONS} name */
export function icon(name) {
  const picture = document.createElementNS(SVG, "svg");
  picture.setAttribute("viewBox", "0 0 24 24");
  picture.setAttribute("aria-hidden", "true");
  picture.appendChild(document.createElementNS(SVG, "path")).setAttribute("d", ICONS[name]);
  return picture;
}

/** @type {(label: string, onclick: () => unknown, kind?: string) => HTMLButtonElement} */
export function button(label, onclick, kind = "quiet") {
  return make("button", { type: "button", class: `button ${kind}`, onclick }, label);
}

/** @type {(label: string, attributes: object) => HTMLElement} */
export function field(label, attributes) {
  return make("label", { class: "field" }, make("span", { class: "label" }, label), make("input", { class: "input", ...attributes }));
}

/** @type {(attributes: object, onSent: (fields: FormData) => unknown, ...children: (Node | null)[]) => HTMLFormElement} */
export function form(attributes, onSent, ...children) {
  const element = make("form", attributes, ...children);
  element.addEventListener("submit", (/** @type {Event} */ event) => {
    event.preventDefault();
    onSent(new FormData(element));
  });
  return element;
}

/** @type {(kind: string, ...children: (Node | string)[]) => HTMLElement} */
export function notice(kind, ...children) {
  return make("div", { class: `notice ${kind}` }, ...children);
}

/** @type {(parent: Element, ...children: Element[]) => void} Leaves alone what reads the same, so that it keeps the focus and is not read out again. */
export function update(parent, ...children) {
  if (parent.textContent !== children.map((child) => child.textContent).join("")) parent.replaceChildren(...children);
}

export function languages() {
  return /** @type {HTMLTemplateElement} */ (document.getElementById("languages")).content.cloneNode(true);
}

/** @type {(...parts: (string | undefined)[]) => string} */
export function dotted(...parts) {
  return parts.filter(Boolean).join(" · ");
}

/** @param {string} reason one without a title of its own gets that of the result */
export function verdictWords(reason, result = "refused") {
  const key = reason.replaceAll("_", "-");
  return {
    title: known(`door-verdict-${key}`) ?? texts.word("door-verdict", result, {}),
    advice: known(`door-verdict-${key}-words`),
  };
}

/**
 * An instant by the venue's clocks; with its day, unless that is today.
 * @type {(lists: import("./lists.js").Lists, instant: string | number, timeStyle?: "short" | "medium") => string}
 */
export function when({ post, clock, day }, instant, timeStyle = "short") {
  const date = new Date(instant);
  const dateStyle = day.format(date) === day.format(clock.nowMs()) ? undefined : "medium";
  return date.toLocaleString(language, { timeZone: post.office.venue.time_zone, dateStyle, timeStyle }).replace(/([^,]) /g, "$1\u00a0");
}
