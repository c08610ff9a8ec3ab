/** Previews the import of a file, and applies exactly the previewed changes. */

import { call } from "../api.js";
import { make } from "../elements.js";
import { chooser, form, formParams, noteList, notice, readFailure, run, section, withChosenEncoding, word } from "./import-form.js";

/**
 * @typedef {import("./import-form.js").Note} Note
 * @typedef {{id?: string, hall: string, starts_at: string, doors_at?: string, on_sale_from?: string,
 *   currency: string, prices: string[], needs_confirmation: boolean}} Performance
 * @typedef {{name: string, previous?: string, value: string, source: string}} Field
 * @typedef {{action: string, title: string, fields: Field[], performance?: Performance}} Change
 * @typedef {{id: string, title: string, hall: string, starts_at: string}} Missing
 * @typedef {{dry_run: boolean, preview: string, changes: Change[], missing: Missing[], notes: Note[]}} Result
 * @typedef {{file: Blob, params: Record<string, string>}} Upload
 */

/** File extensions that the API accepts as a format. */
const FORMATS = ["csv", "tsv", "xlsx", "ics", "ical", "jsonld"];
const TIME_FIELDS = ["starts_at", "doors_at", "on_sale_from", "on_sale_until"];
const FLAG_FIELDS = ["shares_hall", "allows_exchange", "pay_later"];

const priceRows = document.getElementById("import-prices");
const timeFormat = new Intl.DateTimeFormat(document.documentElement.lang, {
  weekday: "short", day: "numeric", month: "short", year: "numeric", hour: "numeric", minute: "2-digit", timeZone: "UTC",
});

form.addEventListener("submit", (event) => {
  event.preventDefault();
  run(previewChosenFile);
});
document.getElementById("import-add-price").addEventListener("click", () => {
  priceRows.append(priceRows.firstElementChild.cloneNode(true));
  const inputs = priceRows.lastElementChild.querySelectorAll("input");
  inputs.forEach((input) => (input.value = ""));
  inputs[0].focus();
});

/** Returns the filled-in rows as the API's `prices` parameter. The API reports incomplete ones. */
function enteredPrices() {
  const items = Array.from(priceRows.children).flatMap((row) => {
    const [category, type, amount] = Array.from(row.querySelectorAll("input"), (input) => input.value.trim());
    return category || type || amount ? [`${category}${type && `/${type}`}=${amount}`] : [];
  });
  return items.join(";");
}

async function previewChosenFile() {
  const [chosen] = Array.from(chooser.files);
  if (chosen.size > Number(form.dataset.bytesMax)) return [notice(word("too-large"))];
  const params = formParams();
  const prices = enteredPrices();
  if (prices) params.prices = prices;
  const extension = chosen.name.split(".").at(-1).toLowerCase();
  if (FORMATS.includes(extension)) params.format = extension;
  // Keep a copy, because the file on disk may change before the user confirms.
  const bytes = await withChosenEncoding(chosen).then((file) => file.arrayBuffer()).catch(readFailure);
  return bytes instanceof ArrayBuffer ? preview({ file: new Blob([bytes]), params }) : [bytes];
}

/** @param {Upload} upload @param {Record<string, string>} more @returns {Promise<Result>} */
function send({ file, params }, more) {
  return call("POST", `/v1/imports?${new URLSearchParams({ ...params, ...more })}`, file);
}

/** @param {Upload} upload @returns {Promise<Node[]>} */
async function preview(upload) {
  try {
    return render(upload, await send(upload, { dry_run: "true" }));
  } catch (error) {
    const { errors, notes = [], detail } = error.problem ?? {};
    if (errors?.length) return [notice(word("invalid"), noteList(errors)), ...section("notes", noteList(notes))];
    return [notice(error.code === "invalid-query" ? detail : error.message)];
  }
}

/** @param {Upload} upload @param {string} token @param {string} confirm @returns {Promise<Node[]>} */
async function apply(upload, token, confirm) {
  try {
    return render(upload, await send(upload, { preview: token, confirm }));
  } catch (error) {
    const reason = make("p", {}, error.problem?.applied ? error.problem.detail : error.message);
    const failure = error.status === 412 ? notice(word("stale")) : notice(word("interrupted"), reason);
    return [failure, ...(await preview(upload))];
  }
}

/** @param {Upload} upload @param {Result} result @returns {Node[]} */
function render(upload, { dry_run: isPreview, preview: token, changes, missing, notes }) {
  const counts = ["create", "update", "leave", "none"].flatMap((action) => {
    const count = changes.filter((change) => change.action === action).length;
    return count > 0 ? [make("span", { class: "tag" }, `${word(action)}: ${count}`)] : [];
  });
  const listed = changes.filter((change) => change.action !== "none");
  const list = make("ul", { class: "stack-s" }, ...listed.map((change) => changeCard(change, isPreview)));
  const links = missing.map(({ id, title, hall, starts_at }) =>
    make("li", {}, make("a", { href: `/organizer/performances/${id}` }, `${time(starts_at)} · ${title} · ${hall}`)));
  const parts = [
    make("h2", {}, word(isPreview ? "previewed" : "done")),
    make("p", { class: "row" }, ...counts),
    ...section("notes", noteList(notes)),
    list,
    ...section("missing", make("ul", { class: "stack-s" }, ...links)),
  ];
  const boxes = /** @type {HTMLInputElement[]} */ (Array.from(list.querySelectorAll("input")));
  if (isPreview && (boxes.length > 0 || listed.some((change) => change.action !== "leave"))) {
    const onclick = () => {
      const ids = boxes.filter((box) => box.checked).map((box) => box.value);
      run(() => apply(upload, token, ids.length > 0 && ids.length === boxes.length ? "all" : ids.join(",")));
    };
    parts.push(make("div", {}, make("button", { class: "button", "data-testid": "import-apply", onclick }, word("apply"))));
  }
  return parts;
}

/** @param {Change} change @param {boolean} isPreview */
function changeCard({ action, title, fields, performance }, isPreview) {
  const card = make("li", { class: "card stack-s", "data-testid": "import-change" });
  const tag = make("span", { class: action === "leave" ? "tag" : "tag good" }, word(action));
  card.append(make("p", { class: "row-between" }, make("strong", {}, title), tag));
  if (performance) card.append(make("p", {}, `${time(performance.starts_at)} · ${performance.hall}`));
  if (action !== "create") card.append(fieldList(fields));
  else if (performance) card.append(...newTerms(performance, fields));
  if (isPreview && performance?.needs_confirmation) {
    const box = make("input", { type: "checkbox", value: performance.id });
    box.addEventListener("change", () => (tag.textContent = word(box.checked ? "update" : "leave")));
    card.append(make("label", { class: "choice" }, box, make("span", {}, word("confirm"))));
  }
  return card;
}

/** Summarizes a new performance's prices and the sources of its terms. @param {Performance} performance @param {Field[]} fields */
function newTerms({ currency, prices, doors_at, on_sale_from }, fields) {
  const details = [
    `${currency} ${prices.join("; ")}`,
    doors_at && `${word("doors")}: ${time(doors_at)}`,
    on_sale_from && `${word("on-sale")}: ${time(on_sale_from)}`,
  ];
  const inherited = fields.filter(({ source }) => source !== "own" && source !== "default");
  const sources = new Set(inherited.map(({ source }) => word(`source-${source}`)));
  const summary = make("summary", {}, [word("terms"), ...sources].join(" · "));
  return [
    make("p", { class: "soft small" }, details.filter(Boolean).join(" · ")),
    make("details", { class: "disclosure" }, summary, fieldList(fields)),
  ];
}

/** @param {Field[]} fields */
function fieldList(fields) {
  const items = fields.map(({ name, previous, value, source }) => {
    const [field, ...keys] = name.split("/");
    const label = [word(`field-${field}`), ...keys].join(" · ");
    const before = previous === undefined ? [] : [make("del", {}, fieldValue(name, previous)), " → "];
    const origin = source === "own" ? null : make("span", { class: "soft" }, ` (${word(`source-${source}`)})`);
    return make("li", {}, `${label}: `, ...before, make("strong", {}, fieldValue(name, value)), origin);
  });
  return make("ul", { class: "stack-s small" }, ...items);
}

/** @param {string} name @param {string} value */
function fieldValue(name, value) {
  if (FLAG_FIELDS.includes(name)) return word(value ? "yes" : "no");
  if (!value) return word("unset");
  return TIME_FIELDS.includes(name) ? time(value) : value;
}

/** Formats a venue's local time without converting it to the browser's time zone. @param {string} local */
function time(local) {
  return timeFormat.format(new Date(`${local.slice(0, 16)}Z`));
}
