/** Fields, buttons and dialogs of the till and of the organizer's box office. A refusal is shown where it was asked for. */

import { Refused } from "../api.js";
import { make } from "../elements.js";
import { known, t, texts } from "../texts.js";

/** @typedef {Node | string | null | undefined} Child */
/** @typedef {Record<string, string | undefined>} Values what was filled in, by name; empty fields are left out */

let ids = 0;

/** What a page refuses by itself. @param {string} words */
export function mistake(words) {
  return new Refused({ detail: words }, 422);
}

/** What went wrong and what to do. Anything but a refusal is a bug, and is thrown on. @param {unknown} error */
export function explain(error) {
  if (!(error instanceof Refused)) throw error;
  if (error.code === "permission-required") return permissionNeeded(error.problem.permission);
  if (error.problem.card_use) return texts.word("office-refused-card", error.problem.card_use);
  if (known(`office-refused-${error.code}`)) return texts.word("office-refused", error.code);
  // The last sentence is advice for API clients.
  if (error.code === "invalid") return error.message.replace(/\. [^.]+\.$/, ".");
  return error.problem.detail || known(`problem-${error.code}-words`) ? error.message : error.title;
}

/** @param {string} permission its name in the API */
export function permissionLabel(permission) {
  return texts.word("office-permission", permission.replaceAll("_", "-"));
}

/** @param {string} permission its name in the API */
export function permissionNeeded(permission) {
  return t("office-needs-permission", { permission: permissionLabel(permission) });
}

/** @param {string} kind `good`, `warn`, `bad` or none @param {string} words @param {Child[]} actions */
export function notice(kind, words, ...actions) {
  return make("div", { class: `notice ${kind}` }, make("p", {}, words), actions.some(Boolean) ? row(...actions) : null);
}

/** @param {Child[]} children */
export function row(...children) {
  return make("div", { class: "row" }, ...children);
}

/** Small print, of the parts that say something. @param {unknown[]} parts */
export function aside(...parts) {
  return make("p", { class: "soft small" }, parts.filter(Boolean).join(" · "));
}

/** An item of a `.lines` list. @param {Child} title @param {unknown[]} details @param {Child[]} actions */
export function entry(title, details, ...actions) {
  return make("li", { class: "entry" }, make("div", {}, make("p", { class: "strong" }, title), aside(...details)), row(...actions));
}

/** @param {Child[]} entries @param {string} none what is said if there are none */
export function lines(entries, none) {
  return entries.length > 0 ? make("ul", { class: "lines" }, ...entries) : make("p", { class: "soft" }, none);
}

/**
 * A button that does one thing at a time.
 * @param {Child} label
 * @param {() => unknown} act
 * @param {{look?: string, key?: string}} [options] classes beside `button`; the key that presses it at the till
 * @returns {HTMLButtonElement}
 */
export function button(label, act, { look = "quiet compact", key } = {}) {
  const hint = key && key !== label ? make("kbd", { "aria-hidden": "true" }, key === "Escape" ? "Esc" : key) : null;
  const element = make("button", { type: "button", class: `button ${look}`, "aria-keyshortcuts": key }, label, hint);
  element.addEventListener("click", () => attempt(element, act));
  return element;
}

/**
 * Acts for a control unless it is at work already. A refusal goes to the nearest `.faults` around the control.
 * @param {Element} control
 * @param {() => unknown} act
 */
export async function attempt(control, act) {
  if (control.ariaBusy) return;
  const faults = control.closest(":has(> .faults)")?.querySelector(":scope > .faults");
  faults?.replaceChildren();
  control.ariaBusy = "true";
  try {
    await act();
  } catch (error) {
    const words = [invalidLabel(control, error), explain(error)].filter(Boolean).join(": ");
    faults?.replaceChildren(notice("bad", words));
    faults?.scrollIntoView({ block: "nearest" });
  } finally {
    control.ariaBusy = null;
  }
}

/** Returns the label of the form's field that the node rejected, if any. @param {Element} control @param {Refused} error */
function invalidLabel(control, error) {
  const name = error.problem?.errors?.[0]?.pointer.split("/").at(-1);
  return [...control.querySelectorAll("input")].find((input) => name && input.name === name)?.labels?.[0]?.textContent;
}

/** Where refusals of the controls beside it are shown. */
export function faults() {
  return make("div", { class: "faults", role: "alert" });
}

/** @param {string} label @param {HTMLElement} control @param {string} [hint] */
export function labelled(label, control, hint) {
  control.id = `field${++ids}`;
  if (hint) control.setAttribute("aria-describedby", `hint${ids}`);
  return make("div", { class: "field" }, make("label", { for: control.id }, label), control, hint && make("p", { class: "hint", id: `hint${ids}` }, hint));
}

/** @param {string} label @param {string} name @param {Record<string, any>} [attributes] of the input, and its `hint` */
export function field(label, name, { hint, ...attributes } = {}) {
  return labelled(label, make("input", { class: "input", name, autocomplete: "off", maxlength: 100, ...attributes }), hint);
}

/** A field for a whole number. @param {string} label @param {string} name @param {Record<string, any>} [attributes] */
export function count(label, name, attributes = {}) {
  return field(label, name, { type: "number", min: 0, maxlength: null, ...attributes });
}

/** The number of such a field, if it has one. @param {string} [value] */
export function counted(value) {
  return value === undefined ? undefined : Number(value);
}

/** @param {string} name @param {string[][]} options values with their words @param {string} [chosen] @returns {HTMLSelectElement} */
export function select(name, options, chosen) {
  return make("select", { class: "input", name }, ...options.map(([value, words]) => make("option", { value, selected: value === chosen }, words)));
}

/** @param {Child} label @param {string} name @param {Record<string, unknown>} [attributes] */
export function check(label, name, attributes = {}) {
  return make("label", { class: "check" }, make("input", { type: "checkbox", name, ...attributes }), make("span", {}, label));
}

/** @param {(values: Values) => unknown} act @param {Child[]} children the last one has the buttons @returns {HTMLFormElement} */
export function form(act, ...children) {
  const element = make("form", { class: "stack" }, ...children.slice(0, -1), faults(), children.at(-1));
  element.addEventListener("submit", (/** @type {Event} */ event) => {
    event.preventDefault();
    // Spaces alone would pass as a required value.
    for (const input of element.querySelectorAll("input[required]:not([type=password])")) if (input.value.trim() === "") input.value = "";
    if (!element.reportValidity()) return;
    const filled = [...new FormData(element)].map(([name, value]) => [name, String(value)]).filter(([, value]) => value !== "");
    attempt(element, () => act(Object.fromEntries(filled)));
  });
  return element;
}

/**
 * Opens a dialog. With `act` it is a form, which closes when that has succeeded.
 * @param {string} title
 * @param {Child[]} body
 * @param {{submit?: string, act?: (values: Values) => unknown, look?: string, others?: Child[], isWide?: boolean, leave?: string}} [options]
 *   `submit` and `leave` are the words of its buttons, `others` stand between them
 * @returns {HTMLDialogElement}
 */
export function dialog(title, body, { submit, act, look = "", others = [], isWide = false, leave } = {}) {
  const heading = make("h2", { id: `dialog${++ids}` }, title);
  const close = button(leave ?? (act ? t("office-cancel") : t("office-close")), () => content.ariaBusy || element.close(), { look: "quiet" });
  const send = async (/** @type {Values} */ values) => {
    if (!act) return;
    await act(values);
    element.close();
  };
  const content = form(send, heading, ...body, row(act && make("button", { class: `button ${look}` }, submit), ...others, close));
  const element = make("dialog", { class: isWide ? "card dialog is-wide" : "card dialog", "aria-labelledby": heading.id }, content);
  element.addEventListener("cancel", (/** @type {Event} */ event) => content.ariaBusy && event.preventDefault());
  element.addEventListener("close", () => element.remove());
  document.body.append(element);
  element.showModal();
  return element;
}

/** Words that take a dialog's focus, so that an Enter too many presses no button. @param {string} words */
export function readFirst(words) {
  return make("p", { tabindex: -1, autofocus: true }, words);
}

export function closeDialogs() {
  for (const open of [...document.querySelectorAll("dialog")].reverse()) open.close();
}
