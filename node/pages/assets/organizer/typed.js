/**
 * What was typed into a form, for as long as the tab is open: who comes back by the browser's history, or loads the page again, finds
 * it as they left it. Browsers do so themselves only for pages that they may keep, and nobody keeps these. Only the fields that the
 * user changed are restored, and a notice says so.
 */

import { resizeLists } from "./fields.js";

const PLACE = "marquee.typed";
/** The `baseline` of the form that was just submitted, for the page that shows it again with errors, warnings or a preview. */
const SUBMITTED = "marquee.submitted";
/** How many pages of the tab's history are remembered. */
const PAGES = 20;
/** So long after the last key. */
const AFTER_MS = 300;
/** What a page says for itself. */
const OWN = ["csrf", "request", "confirmed_warnings"];
/** The server compares these fields with the stored record to detect a conflict. */
const REVISION = ["version", "original"];

/** @typedef {Record<string, (string | boolean)[]>} Values the values of a form's controls, by name */

/** Remembers the form's fields, and fills in what was remembered of the same person. */
export function rememberTyped(form) {
  const page = `${document.body.dataset.person} ${thisPage(form)}`;
  const known = all().find((typed) => typed.page === page);
  const baseline = baselineOf(form);
  if (known?.baseline) restore(form, known);
  const keep = () => (known || isTyped(form)) && remember({ page, request: form.elements.request.value, baseline, fields: valuesOf(form, currentValue) });
  let later = 0;
  form.addEventListener("input", () => {
    clearTimeout(later);
    later = setTimeout(keep, AFTER_MS);
  });
  form.addEventListener("submit", () => {
    keep();
    write(SUBMITTED, { action: form.getAttribute("action"), baseline });
  });
  addEventListener("pagehide", keep);
}

/**
 * The name of this place in the tab's history. A page that answers a form that was refused becomes one that can be asked for, so that
 * coming back to it asks nobody whether the form is to be sent once more.
 */
function thisPage(form) {
  const page = history.state?.page ?? `${Date.now()}.${Math.random()}`;
  const address = location.pathname.endsWith("/deletion") ? form.action : location.href;
  history.replaceState({ ...history.state, page }, "", address);
  return page;
}

function controls(form) {
  return [...form.elements].filter((control) => control.name && !OWN.includes(control.name) && control.type !== "submit");
}

/** Returns whether the page shows a submitted form again, so that its default values are the user's input. */
function isSubmittedForm() {
  return document.querySelector("[data-testid=faults], [data-testid=problem], [data-testid=warnings], #preview") !== null;
}

/** Returns the values from before the user's changes. If they are unknown, every field counts as changed. @returns {Values} */
function baselineOf(form) {
  const submitted = read(SUBMITTED);
  write(SUBMITTED, null);
  if (!isSubmittedForm()) return valuesOf(form, defaultValue);
  return submitted && submitted.action === form.getAttribute("action") ? submitted.baseline : {};
}

/** What is typed differs from what the page came with; after a refusal, and beside a preview, the page came with what was typed. */
function isTyped(form) {
  if (isSubmittedForm()) return true;
  return controls(form).some((control) => {
    if (isCheckable(control)) return control.checked !== control.defaultChecked;
    if (control.options) return [...control.options].some((option) => option.selected && !option.defaultSelected);
    return control.type !== "hidden" && control.value !== control.defaultValue;
  });
}

function isCheckable(control) {
  return control.type === "checkbox" || control.type === "radio";
}

function currentValue(control) {
  return isCheckable(control) ? control.checked : control.value;
}

function defaultValue(control) {
  if (control.options) return ([...control.options].find((option) => option.defaultSelected) ?? control.options[0])?.value ?? "";
  return isCheckable(control) ? control.defaultChecked : control.defaultValue;
}

/** @returns {Values} */
function valuesOf(form, valueOf) {
  /** @type {Values} */
  const values = {};
  for (const control of controls(form)) (values[control.name] ??= []).push(valueOf(control));
  return values;
}

/** @param {HTMLFormElement} form @param {Values} values @param {string[]} names */
function fill(form, values, names) {
  for (const name of names) {
    controls(form).filter((control) => control.name === name).forEach((control, nth) => {
      control[isCheckable(control) ? "checked" : "value"] = values[name][nth];
    });
  }
}

function isEqual(one, other) {
  return JSON.stringify(one) === JSON.stringify(other);
}

function showNotice(form) {
  const notice = Object.assign(document.createElement("p"), { className: "notice warn", textContent: document.body.dataset.restored });
  notice.setAttribute("role", "status");
  notice.dataset.testid = "input-restored";
  form.before(notice);
}

/**
 * What is sent again as it was is done once: it has the same `request`. A thing that is there can be changed again; whatever else makes
 * something is asked about first, by the node.
 */
function restore(form, { request, baseline, fields }) {
  const saved = valuesOf(form, defaultValue);
  // The input does not fit a form with other fields, or with another table of prices.
  if (!isEqual(Object.keys(saved), Object.keys(fields)) || !isEqual(saved.grid, fields.grid)) return;
  const names = Object.keys(fields).filter((name) => !REVISION.includes(name));
  const changed = names.filter((name) => !isEqual(fields[name], baseline[name]));
  resizeLists(form, changed.flatMap((name) => fields[name].map(() => name)));
  const resized = valuesOf(form, currentValue);
  if (changed.some((name) => resized[name].length !== fields[name].length)) return;
  fill(form, fields, changed);
  const differing = names.filter((name) => !isEqual(fields[name], saved[name]));
  if (differing.some((name) => changed.includes(name))) showNotice(form);

  // If somebody has saved only other fields, the page shows their values, and the edit continues from the current revision.
  const revision = REVISION.filter((name) => name in fields);
  const savedMeanwhile = differing.filter((name) => !isEqual(saved[name], baseline[name]));
  if (revision.length > 0 && savedMeanwhile.length > 0 && !savedMeanwhile.some((name) => changed.includes(name))) return;

  const { original } = form.elements;
  const stored = original?.value;
  const hidden = controls(form).filter(({ name, type }) => type === "hidden" && saved[name].length === 1);
  // A form without a revision is recognized as sent before only if its hidden fields are the same too.
  fill(form, fields, revision.length > 0 ? revision : hidden.map(({ name }) => name));
  const own = form.elements.request;
  const fresh = own.value;
  own.value = request;
  if (form.elements.version) form.addEventListener("input", () => (own.value = fresh), { once: true });
  // The restored values are saved already. With the older `original`, changing one back would count as no change.
  if (original && !isTyped(form)) {
    const startNewEdit = () => {
      own.value = fresh;
      original.value = stored;
    };
    form.addEventListener("input", startNewEdit, { once: true });
  }
}

function all() {
  return read(PLACE) ?? [];
}

function remember(typed) {
  const others = all().filter(({ page }) => page !== typed.page);
  write(PLACE, [typed, ...others].slice(0, PAGES));
}

function read(key) {
  try {
    return JSON.parse(sessionStorage.getItem(key));
  } catch {
    return null;
  }
}

function write(key, value) {
  try {
    sessionStorage.setItem(key, JSON.stringify(value));
  } catch {
    // Without storage, or with a full one, forms work all the same.
  }
}
