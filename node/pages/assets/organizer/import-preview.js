/** Shows a file's first rows as they will be imported, its unused columns, and the cards that differ from it. */

import { make } from "../elements.js";
import { concessionName } from "../words.js";
import { word } from "./import-form.js";

/**
 * @typedef {{line: number, cells: Record<string, string>}} Sample
 * @typedef {{name: string, example: string}} UnusedColumn
 * @typedef {{line: number, card_id: string, suffix: string, fields: string[], balance: Amount, file_balance: Amount, can_update: boolean}} Difference
 * @typedef {{currency: string, decimal: string}} Amount
 */

/** The drop-down of each field, in the form's order. */
export const selects = Array.from(document.getElementById("import-columns").querySelectorAll("select"));
const unusedList = /** @type {HTMLDetailsElement} */ (document.getElementById("import-unused"));

/** Lets the seller assign each unused column to a field. @param {UnusedColumn[]} columns @param {string[]} header @param {boolean} isOpen */
export function showUnusedColumns(columns, header, isOpen) {
  if (unusedList.hidden) unusedList.open = isOpen;
  unusedList.hidden = columns.length === 0;
  const fields = columns.map((column) => unusedField(column, header.includes(column.name)));
  unusedList.replaceChildren(
    make("summary", {}, `${word("unused")}: ${columns.length}`),
    make("div", { class: "card stack" }, make("p", { class: "hint" }, word("unused-hint")), ...fields));
}

/** The API lists ticket types by key, one for each seat of a subscriber. @param {string} field @param {string} [text] */
function cellText(field, text) {
  if (!text) return "";
  return field === "ticket_type" ? text.split(", ").map((key) => concessionName(key)).join(", ") : text;
}

/** @param {Sample[]} rows @returns {Node[]} */
export function sampleTable(rows) {
  const fields = selects.filter(({ dataset }) => rows.some(({ cells }) => dataset.field in cells));
  const body = rows.map(({ line, cells }) => [String(line), ...fields.map(({ dataset }) => cellText(dataset.field, cells[dataset.field]))]);
  return table("sample", [word("line"), ...fields.map(fieldLabel)], body);
}

/** @param {Difference[]} differences @returns {Node[]} */
export function differenceTable(differences) {
  const body = differences.map(({ line, card_id: id, suffix, fields, balance, file_balance: fileBalance, can_update: canUpdate }) => [
    String(line),
    make("a", { href: `/organizer/gift-cards/${id}`, target: "_blank" }, `${word(canUpdate ? "card-unused" : "card-used")} …${suffix}`),
    selects.filter(({ dataset }) => fields.includes(dataset.field)).map(fieldLabel).join(", "),
    formatAmount(balance),
    formatAmount(fileBalance),
  ]);
  return table("differences", ["line", "card", "difference", "balance-now", "balance-in-file"].map(word), body);
}

/** @param {Amount} amount */
export function formatAmount({ currency, decimal }) {
  return Number(decimal).toLocaleString(document.documentElement.lang, { style: "currency", currency });
}

/** @param {UnusedColumn} column @param {boolean} canBeMapped */
function unusedField({ name, example }, canBeMapped) {
  const options = selects.map((select) => new Option(fieldLabel(select), select.dataset.field));
  const choice = make("select", { class: "input", disabled: !canBeMapped }, new Option(word("not-imported"), ""), ...options);
  const previewed = selects.map((select) => select.value);
  choice.addEventListener("input", () => {
    selects.forEach((select, index) => {
      if (select.dataset.field === choice.value) select.value = name;
      else if (select.value === name) select.value = previewed[index];
    });
  });
  return make("label", { class: "field" }, make("span", { class: "label" }, `${name} (${word("example")}: ${example})`), choice);
}

/** @param {HTMLSelectElement} select */
function fieldLabel(select) {
  return select.previousElementSibling.textContent;
}

/** @param {string} name @param {string[]} headings @param {(Node | string)[][]} rows @returns {Node[]} */
function table(name, headings, rows) {
  if (rows.length === 0) return [];
  const head = make("thead", {}, make("tr", {}, ...headings.map((text) => make("th", { scope: "col" }, text))));
  const row = (/** @type {(Node | string)[]} */ cells) => cells.map((cell, index) => make("td", { "data-label": headings[index] }, cell));
  const body = make("tbody", {}, ...rows.map((cells) => make("tr", {}, ...row(cells))));
  const attributes = { class: "cards-table", "aria-label": word(name), "data-testid": `import-${name}` };
  return [make("p", {}, make("strong", {}, word(name))), make("table", attributes, head, body)];
}
