/** The notice about chosen seats that somebody else took. */

import { make } from "../elements.js";
import { t } from "../texts.js";
import { Neighbours } from "./neighbours.js";

/**
 * Returns the notice's text and its button.
 * @param {any} hall
 * @param {number[]} seats
 * @param {() => void} findNearest
 * @param {number} [remaining] after a failed hold, the number of tickets that are still chosen
 * @returns {[string, HTMLElement]}
 */
export function describeLost(hall, seats, findNearest, remaining) {
  const values = { count: seats.length, places: new Neighbours(hall).places(seats) };
  const advice = remaining ? t("continue-with-rest") : t("choose-others");
  const words = remaining === undefined ? t("just-taken", values) : `${t("taken-before-hold", values)} ${advice}`;
  const button = make("button", { type: "button", class: "button quiet compact", "data-testid": "find-nearest", onclick: findNearest }, t("find-nearest", values));
  return [words, button];
}
