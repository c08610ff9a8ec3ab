/** Lists a file's distinct values, such as its statuses, and collects the seller's targets for them. */

import { make } from "../elements.js";
import { concessionName } from "../words.js";
import { word } from "./import-form.js";

/** @typedef {{kind: string, value: string, rows: number, target?: string, labels: string[], choices: string[]}} Value */

/** Further drop-downs get their options on first use, because a season can have thousands of performances. */
const FILLED_SELECTS = 50;
/** The kinds whose targets are keywords, which the page translates. */
const KEYWORD_KINDS = ["price", "expiry", "date_order"];
const container = document.getElementById("import-values");
const performances = /** @type {HTMLSelectElement} */ (document.getElementById("import-performance"));
/** The seller's targets by kind and value. @type {Record<string, Record<string, string>>} */
let chosen = {};

export function resetValues() {
  chosen = {};
  showValues([]);
}

/** Returns the API's `values` parameter. */
export function chosenValues() {
  return JSON.stringify(chosen);
}

/** Shows one group for each kind, with its undecided values first. @param {Value[]} values */
export function showValues(values) {
  const groups = Array.from(new Set(values.map(({ kind }) => kind)), (kind) => {
    const members = values.filter((value) => value.kind === kind);
    members.sort((a, b) => Number("target" in a) - Number("target" in b));
    return make("section", { class: "card stack" },
      make("h2", {}, word(`values-${kind}`)),
      kind === "status" ? make("p", { class: "hint" }, word("status-hint")) : null,
      ...members.map(kind === "visit_value" ? amountField : valueField));
  });
  container.replaceChildren(...groups);
  container.hidden = groups.length === 0;
}

/** @param {Value} item @param {number} position */
function valueField(item, position) {
  const { kind, value, target } = item;
  const isUndecided = target === undefined;
  const current = make("option", { value: target, selected: true, disabled: isUndecided }, targetLabel(item));
  const select = make("select", { class: "input", "data-kind": kind, "aria-invalid": isUndecided && "true" }, current);
  const fill = () => {
    // If the rows have several targets, the first one must remain a choice for all of them.
    if (select.length === 1) select.append(...options(item).filter((option) => option.value !== target || item.labels.length > 1));
  };
  if (position < FILLED_SELECTS) fill();
  select.addEventListener("focus", fill);
  select.addEventListener("pointerdown", fill);
  select.addEventListener("input", () => {
    chosen[kind] = { ...chosen[kind], [value]: select.value };
    select.removeAttribute("aria-invalid");
  });
  return labeled(item, select);
}

/** @param {Value} item */
function amountField(item) {
  const { kind, value, target } = item;
  const input = make("input", { class: "input", inputmode: "decimal", value: chosen[kind]?.[value], "aria-invalid": target === undefined && "true" });
  input.addEventListener("input", () => {
    // An empty target would leave the rows out.
    chosen[kind] = { ...chosen[kind], [value]: input.value.trim() || undefined };
    input.removeAttribute("aria-invalid");
  });
  return labeled(item, input);
}

/** @param {Value} item @param {Element} control */
function labeled({ value, rows }, control) {
  const label = `${value || word("no-column")} (${word("rows")}: ${rows.toLocaleString(document.documentElement.lang)})`;
  return make("label", { class: "field" }, make("span", { class: "label" }, label), control);
}

/** @param {Value} item */
function targetLabel({ kind, target, labels }) {
  if (target === undefined) return word("choose");
  if (target === "") return word("leave-out");
  return labels.map((label) => choiceLabel(kind, label)).join(", ");
}

/** @param {string} kind @param {string} choice */
function choiceLabel(kind, choice) {
  if (kind === "status" || kind === "series") return word("as-valid");
  if (kind === "product" || kind === "add_on") return concessionName(choice);
  return KEYWORD_KINDS.includes(kind) ? word(`target-${choice}`) : choice;
}

/** @param {Value} item */
function options({ kind, choices }) {
  const targets = kind === "performance"
    ? Array.from(performances.options).slice(1).map(({ text, value }) => new Option(text, value))
    : choices.map((choice) => new Option(choiceLabel(kind, choice), choice));
  return [new Option(word("leave-out"), ""), ...targets];
}
