/** The part of the panel that sets the hall's focal point: the best available seats are those nearest to it. */

import { make } from "../elements.js";
import { button, group } from "./fields.js";
import { byId } from "./model.js";
import { layout } from "./seats.js";
import { t } from "./tool-words.js";

/**
 * @param {any} editor
 * @param {() => number[] | undefined} [selected] the middle of what is selected, if anything is
 */
export function focalPart(editor, selected) {
  /** @param {number[] | undefined} focalPoint */
  const set = (focalPoint) => {
    editor.change(t("editor-did-focal"), { ...editor.doc, focalPoint });
    editor.say(stateWords(editor.doc));
  };
  /** @param {string} words @param {string} testid @param {() => void} act */
  const action = (words, testid, act) => button(words, act, /** @type {any} */ ({ testid }));
  const state = make("p", { class: "soft small wide", "data-testid": "focal-state" });
  const here = selected ? action(t("editor-focal-here"), "focal-here", () => set(selected())) : make("p", { class: "soft small wide" }, t("editor-focal-hint"));
  const reset = action(t("editor-focal-reset"), "focal-reset", () => set(undefined));
  const refresh = () => {
    state.textContent = stateWords(editor.doc);
    reset.hidden = !editor.doc.focalPoint;
  };
  for (const element of [here, reset]) element.classList.add("wide");
  refresh();
  return { fields: [{ refresh }], element: group(t("editor-focal"), [state, here, reset]) };
}

/** @param {?{left: number, right: number, top: number, bottom: number}} box */
export function middleOf(box) {
  return box ? [(box.left + box.right) / 2, (box.top + box.bottom) / 2] : undefined;
}

/** The middle of the selected seats. @param {any} editor */
export function middleOfSeats(editor) {
  let [x, y, count] = [0, 0, 0];
  for (const [id, places] of editor.seats) {
    const laid = layout(byId(editor.doc).get(id));
    for (let seat = 0; seat < laid.length; seat++) {
      if (places.has(`${laid.row[seat]}:${laid.place[seat]}`)) [x, y, count] = [x + laid.x[seat], y + laid.y[seat], count + 1];
    }
  }
  return count > 0 ? [x / count, y / count] : undefined;
}

/** @param {{focalPoint?: number[], things: {shape?: string}[]}} doc */
function stateWords({ focalPoint, things }) {
  if (focalPoint) return t("editor-focal-set");
  return things.some((thing) => thing.shape === "screen") ? t("editor-focal-screen") : t("editor-focal-ranks");
}
