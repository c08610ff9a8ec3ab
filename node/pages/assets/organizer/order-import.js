/** Maps, previews and imports a spreadsheet. For sold tickets, it also lists and undoes earlier imports. */

import { call } from "../api.js";
import { make } from "../elements.js";
import { chooser, encoding, form, formParams, noteList, notice, output, readFailure, run, section, withChosenEncoding, word } from "./import-form.js";
import { differenceTable, formatAmount, sampleTable, selects, showUnusedColumns } from "./import-preview.js";
import { chosenValues, resetValues, showValues } from "./import-values.js";

/**
 * @typedef {import("./import-form.js").Note} Note
 * @typedef {{complete: boolean, source?: string, header: string[], columns: Record<string, string>,
 *   tickets: Record<string, number>, amounts: {currency: string, decimal: string}[],
 *   values: import("./import-values.js").Value[], undecided_rows: number, over_allowance: number, erased_lines?: number[],
 *   unlisted?: {count: number, tickets: {order_id: string, reference: string, barcode: string}[]},
 *   sample: import("./import-preview.js").Sample[], unused_columns: import("./import-preview.js").UnusedColumn[],
 *   corrections?: {updated: number, updatable: number, kept: number, differences: import("./import-preview.js").Difference[]},
 *   errors: Note[], error_count: number, not_emailed: number, notes: Note[]}} Result
 * @typedef {{id: string, name: string, created_at: string, status: string, tickets: number, kept_orders: number}} Import
 * @typedef {{file: Blob, params: Record<string, string>}} Upload
 */

const API = form.dataset.api;
/** The fields that are shown even if the file has no column for them. */
const MAIN_FIELDS = ["order", "barcode", "status", "row", "seat", "price", "email", "name", "code", "pin", "balance", "expires", "visits"];
const language = document.documentElement.lang;
const mapping = /** @type {HTMLDetailsElement} */ (document.getElementById("import-columns"));
const allFields = document.getElementById("import-all-fields");
const importList = document.getElementById("import-list");
/** The column names of the last preview, as JSON. */
let previewedHeader = "";

for (const input of [chooser, encoding]) {
  input.addEventListener("input", () => {
    mapping.hidden = true;
    showUnusedColumns([], [], false);
  });
}
for (const input of [chooser, encoding, ...Array.from(form.querySelectorAll("[name=performance]"))]) input.addEventListener("input", resetValues);
allFields.querySelector("button").addEventListener("click", showAllFields);
form.addEventListener("submit", (event) => {
  event.preventDefault();
  run(preview);
});
listImports();

/** @returns {Promise<Node[]>} */
async function preview() {
  const [chosen] = Array.from(chooser.files);
  if (chosen.size > Number(form.dataset.bytesMax)) return [notice(word("too-large"))];
  // This also keeps a copy, because the file on disk may change before the user confirms.
  const file = await withChosenEncoding(chosen)
    .then((plain) => new Response(plain.stream().pipeThrough(new CompressionStream("gzip"))).blob())
    .catch(readFailure);
  if (!(file instanceof Blob)) return [file];
  const params = formParams();
  params.name = chosen.name.slice(0, 100);
  const columns = Object.fromEntries(selects.map((select) => [select.dataset.field, select.value]));
  if (!mapping.hidden) params.columns = JSON.stringify(columns);
  params.values = chosenValues();
  params.interactive = "true";
  const upload = { file, params };
  try {
    const result = await send(upload, { dry_run: "true" });
    const header = JSON.stringify(result.header);
    // A corrected file keeps the columns that were chosen for its predecessor.
    if (mapping.hidden && header === previewedHeader && selects.some(({ dataset, value }) => value !== result.columns[dataset.field])) {
      mapping.hidden = false;
      return await preview();
    }
    previewedHeader = header;
    showMapping(result);
    showUnusedColumns(result.unused_columns, result.header, !result.source);
    showValues(result.values);
    // Skipping undecided rows would put their seats on sale, so the page does not offer the import yet.
    if (result.undecided_rows > 0) return [warning("undecided", result.undecided_rows), ...render("previewed", result)];
    return [...render("previewed", result), ...confirmation(upload, result)];
  } catch (error) {
    return [notice(error.status === 413 ? word("too-large") : error.title, explain(error))];
  }
}

/** Returns the buttons that start the import, if it would change anything. @param {Upload} upload @param {Result} result */
function confirmation(upload, result) {
  const hasErrors = result.error_count > 0;
  const buttons = [
    !result.complete && make("button", { class: hasErrors ? "button quiet" : "button", "data-testid": "import-apply" },
      word(hasErrors ? "apply-valid" : "apply")),
    result.corrections?.updatable > 0 && make("button", { class: "button quiet", value: "true", "data-testid": "import-update" },
      hasErrors ? `${word("apply-update")} (${word("apply-valid")})` : word("apply-update")),
  ].filter(Boolean);
  if (buttons.length === 0) return [];
  const ignored = `${word("unused-confirm")}: ${result.unused_columns.map(({ name }) => name).join(", ")}`;
  // A recognized export has dozens of columns, none of which changes the meaning of a row.
  const agreement = result.source
    ? make("p", { class: "small soft" }, ignored)
    : make("label", { class: "choice" }, make("input", { type: "checkbox", required: true, "data-testid": "import-ignore" }), make("span", {}, ignored));
  const onsubmit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const update = event.submitter?.getAttribute("value");
    run(() => apply(update ? { ...upload, params: { ...upload.params, update } } : upload, result));
  };
  return [make("form", { class: "stack", onsubmit }, result.unused_columns.length > 0 ? agreement : null, make("div", { class: "row" }, ...buttons))];
}

/** Sends the file until all of it is imported. @param {Upload} upload @param {Result} previewed */
async function apply(upload, previewed) {
  const progress = make("progress", { max: previewed.tickets.new + previewed.tickets.imported, "aria-label": word("progress") });
  output.replaceChildren(make("p", { role: "status" }, word("progress")), progress);
  try {
    // Once the import has begun, a seat that is sold meanwhile must not stop it.
    for (let skipsErrors = previewed.error_count > 0, notEmailed = 0, updated = 0; ; skipsErrors = true) {
      const result = await send(upload, { skip_errors: String(skipsErrors) });
      notEmailed += result.not_emailed;
      updated += result.corrections?.updated ?? 0;
      result.tickets.updated = updated;
      result.unlisted ??= previewed.unlisted;
      if (result.complete) return [...render("done", result), ...(notEmailed > 0 ? [notice(counted("not-emailed", notEmailed))] : [])];
      progress.setAttribute("value", String(result.tickets.imported));
    }
  } catch (error) {
    return [notice(word("interrupted"), explain(error))];
  } finally {
    await listImports();
  }
}

/** @param {Upload} upload @param {Record<string, string>} more @returns {Promise<Result>} */
async function send({ file, params }, more) {
  const result = await call("POST", `${API}?${new URLSearchParams({ ...params, ...more })}`, file);
  // Imports of anything but tickets return fewer members.
  return { tickets: result.counts, not_emailed: 0, ...result };
}

/** @param {Result} result */
function showMapping({ source, header, columns }) {
  for (const select of selects) {
    select.replaceChildren(new Option(word("no-column"), ""), ...header.map((name) => new Option(name, name)));
    select.value = columns[select.dataset.field] ?? "";
    select.parentElement.hidden = !allFields.hidden && !select.value && !MAIN_FIELDS.includes(select.dataset.field);
  }
  if (mapping.hidden) mapping.open = !source;
  mapping.hidden = false;
}

function showAllFields() {
  for (const select of selects) select.parentElement.hidden = false;
  allFields.hidden = true;
  selects[0].focus();
}

/** @param {string} heading @param {Result} result @returns {Node[]} */
function render(heading, result) {
  const { source, tickets, amounts, errors, error_count: errorCount, notes, unlisted, over_allowance: overAllowance, corrections } = result;
  const erased = result.erased_lines ?? [];
  const isPreview = heading === "previewed";
  const changesNothing = isPreview && result.complete && !result.undecided_rows && !corrections?.updatable;
  const label = (/** @type {string} */ name) => (isPreview && name === "imported" ? "already-imported" : name);
  const sample = isPreview && !changesNothing ? result.sample.filter(({ line }) => !errors.some((error) => error.line === line)) : [];
  const counts = Object.entries({ ...tickets, updatable: corrections?.updatable }).filter(([, count]) => count > 0);
  const totals = amounts.map(formatAmount);
  return [
    make("h2", {}, word(heading)),
    source && make("p", {}, `${word("recognized")}: ${source}`),
    make("p", { class: "row" }, ...counts.map(([name, count]) => make("span", { class: "tag" }, counted(label(name), count)))),
    changesNothing && make("p", { class: "notice", role: "status" }, word("nothing")),
    totals.length > 0 && make("p", {}, `${word("amount")}: ${totals.join(" + ")}`),
    ...sampleTable(sample),
    corrections?.kept > 0 && warning("not-updatable", corrections.kept),
    ...differenceTable(corrections?.differences ?? []),
    unlisted?.count > 0 && warning("missing", unlisted.count, ...unlisted.tickets.map(ticketLink)),
    overAllowance > 0 && warning("over-allowance", overAllowance),
    erased.length > 0 && warning("erased", erased.length, make("p", { class: "small", "data-testid": "import-erased" }, `${word("line")} ${erased.join(", ")}`)),
    errorCount > 0 && notice(counted("errors", errorCount), noteList(errors)),
    errorCount > errors.length && make("p", {}, word("first-errors")),
    // Notes without a line repeat in English what the page already shows.
    ...section("notes", noteList(notes.filter(({ line }) => line))),
  ].filter(Boolean);
}

/** @param {string} name @param {number} count @param {Node[]} details */
function warning(name, count, ...details) {
  return notice(counted(name, count), make("div", { class: "stack-s" }, make("p", {}, word(`${name}-hint`)), ...details));
}

/** @param {Result["unlisted"]["tickets"][number]} ticket */
function ticketLink({ order_id: order, reference, barcode }) {
  return make("p", { class: "small" }, make("a", { href: `/organizer/orders/${order}`, target: "_blank" }, reference), ` ${barcode}`);
}

async function listImports() {
  if (!importList) return;
  try {
    const cards = [];
    for (let query = ""; query !== null;) {
      const { items, next } = await call("GET", API + query);
      cards.push(...items.map(importCard));
      query = next ? `?cursor=${next}` : null;
    }
    importList.replaceChildren(...(cards.length > 0 ? cards : [make("p", { class: "soft" }, word("empty"))]));
  } catch (error) {
    importList.replaceChildren(notice(error.message));
  }
}

/** @param {Import} item */
function importCard({ id, name, created_at: createdAt, status, tickets, kept_orders: keptOrders }) {
  const time = new Date(createdAt).toLocaleString(language, { dateStyle: "medium", timeStyle: "short" });
  const onclick = () => confirm(word("undo-confirm")) && run(() => undo(id));
  const action = status !== "undone"
    ? make("button", { class: "button quiet compact", "data-testid": "import-undo", onclick }, word("undo"))
    : make("span", { class: "tag" }, word("undone"));
  const summary = [name, time, counted("imported", tickets), keptOrders > 0 && counted("kept", keptOrders)];
  return make("div", { class: "card row-between" }, make("p", {}, summary.filter(Boolean).join(" · ")), action);
}

/** @param {string} id */
async function undo(id) {
  try {
    for (;;) {
      const { status } = await call("POST", `${API}/${id}/undo`);
      await listImports();
      if (status === "undone") return [make("p", { class: "notice", role: "status" }, word("undone"))];
    }
  } catch (error) {
    /** @type {string[]} */
    const orders = error.problem?.orders ?? [];
    const links = orders.map((order) => make("li", {}, make("a", { href: `/organizer/orders/${order}` }, order)));
    return [links.length > 0 ? notice(word("touched"), make("ul", {}, ...links)) : notice(error.message)];
  }
}

/** @param {{message: string, problem?: {errors?: Note[]}}} error */
function explain({ message, problem }) {
  return problem?.errors?.length ? noteList(problem.errors) : make("p", {}, message);
}

/** @param {string} name @param {number} count */
function counted(name, count) {
  return `${word(name)}: ${count.toLocaleString(language)}`;
}
