/** Previews the import of a file, and applies exactly the previewed changes. */

import { call } from "../api.js";
import { make } from "../elements.js";

/**
 * @typedef {{line?: number, pointer: string, detail: string}} Note
 * @typedef {{id?: string, hall: string, starts_at: string, previous_starts_at?: string, doors_at?: string, on_sale_from?: string,
 *   currency: string, prices: string[], previous_currency?: string, previous_prices?: string[], needs_confirmation: boolean}} Performance
 * @typedef {{action: string, title: string, performance?: Performance}} Change
 * @typedef {{id: string, title: string, hall: string, starts_at: string}} Missing
 * @typedef {{dry_run: boolean, preview: string, changes: Change[], missing: Missing[], notes: Note[]}} Result
 * @typedef {{file: Blob, params: Record<string, string>}} Upload
 */

/** File extensions that the API accepts as a format. */
const FORMATS = ["csv", "tsv", "xlsx", "ics", "ical", "jsonld"];

const form = /** @type {HTMLFormElement} */ (document.getElementById("import-form"));
const chooser = /** @type {HTMLInputElement} */ (document.getElementById("import-file"));
const output = document.getElementById("import-result");
const words = /** @type {HTMLTemplateElement} */ (document.getElementById("import-words")).content;
const timeFormat = new Intl.DateTimeFormat(document.documentElement.lang, {
  weekday: "short", day: "numeric", month: "short", year: "numeric", hour: "numeric", minute: "2-digit", timeZone: "UTC",
});

// A preview is valid only for the input that it was made from.
form.addEventListener("input", () => output.replaceChildren());
form.addEventListener("submit", (event) => {
  event.preventDefault();
  run(previewChosenFile);
});

/** Locks the form while `step` runs, and shows the elements that it returns. @param {() => Promise<Node[]>} step */
async function run(step) {
  output.replaceChildren(make("p", { role: "status" }, word("busy")));
  form.inert = true;
  try {
    output.replaceChildren(...(await step()));
  } finally {
    form.inert = false;
    output.focus();
  }
}

async function previewChosenFile() {
  const [chosen] = Array.from(chooser.files);
  if (chosen.size > Number(form.dataset.bytesMax)) return [notice(word("too-large"))];
  /** @type {Record<string, string>} */
  const params = {};
  new FormData(form).forEach((value, name) => {
    if (String(value).trim()) params[name] = String(value).trim();
  });
  const extension = chosen.name.split(".").at(-1).toLowerCase();
  if (FORMATS.includes(extension)) params.format = extension;
  // Keep a copy, because the file on disk may change before the user confirms.
  const bytes = await chosen.arrayBuffer().catch(() => null);
  return bytes ? preview({ file: new Blob([bytes]), params }) : [notice(word("unreadable"))];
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
function changeCard({ action, title, performance }, isPreview) {
  const card = make("li", { class: "card stack-s", "data-testid": "import-change" });
  const tag = make("span", { class: action === "leave" ? "tag" : "tag good" }, word(action));
  card.append(make("p", { class: "row-between" }, make("strong", {}, title), tag));
  if (!performance) return card;
  const { id, hall, starts_at, previous_starts_at, doors_at, on_sale_from, currency, prices, previous_currency, previous_prices } = performance;
  const before = previous_starts_at ? [make("s", {}, time(previous_starts_at)), " → "] : [];
  const oldPrices = previous_prices ? [make("s", {}, `${previous_currency} ${previous_prices.join("; ")}`), " → "] : [];
  const details = [
    `${currency} ${prices.join("; ")}`,
    doors_at && `${word("doors")}: ${time(doors_at)}`,
    on_sale_from && `${word("on-sale")}: ${time(on_sale_from)}`,
  ];
  card.append(make("p", {}, ...before, `${time(starts_at)} · ${hall}`), make("p", { class: "soft small" }, ...oldPrices, details.filter(Boolean).join(" · ")));
  if (isPreview && performance.needs_confirmation) {
    const box = make("input", { type: "checkbox", value: id });
    box.addEventListener("change", () => (tag.textContent = word(box.checked ? "update" : "leave")));
    card.append(make("label", { class: "choice" }, box, make("span", {}, word("confirm"))));
  }
  return card;
}

/** @param {Note[]} notes */
function noteList(notes) {
  const items = notes.map(({ line, pointer, detail }) => {
    const location = [line && `${word("line")} ${line}`, pointer].filter(Boolean).join(", ");
    return make("li", {}, location && `${location}: `, make("span", { lang: "en" }, detail));
  });
  return make("ul", { class: "stack-s small" }, ...items);
}

/** Returns a heading and a list, or nothing if the list is empty. @param {string} heading @param {Element} list */
function section(heading, list) {
  return list.childElementCount > 0 ? [make("p", {}, make("strong", {}, word(heading))), list] : [];
}

/** @param {string} text @param {Node} [details] */
function notice(text, details) {
  return make("div", { class: "notice bad stack-s", role: "alert" }, make("p", {}, text), details);
}

/** Formats a venue's local time without converting it to the browser's time zone. @param {string} local */
function time(local) {
  return timeFormat.format(new Date(`${local.slice(0, 16)}Z`));
}

/** @param {string} name */
function word(name) {
  return words.getElementById(name).textContent;
}
