/**
 * What was typed into a form, for as long as the tab is open: who comes back by the browser's history, or loads the page again, finds
 * it as they left it. Browsers do so themselves only for pages that they may keep, and nobody keeps these.
 */

import { resizeLists } from "./fields.js";

const PLACE = "marquee.typed";
/** How many pages of the tab's history are remembered. */
const PAGES = 20;
/** So long after the last key. */
const AFTER_MS = 300;
/** What a page says for itself. */
const OWN = ["csrf", "request", "confirmed_warnings"];

/** Remembers the form's fields, and fills in what was remembered of the same person. */
export function rememberTyped(form) {
  const page = `${document.body.dataset.person} ${thisPage(form)}`;
  const known = all().find((typed) => typed.page === page);
  if (known) restore(form, known);
  const keep = () => (known || isTyped(form)) && remember({ page, request: form.elements.request.value, fields: fieldsOf(form) });
  let later = 0;
  form.addEventListener("input", () => {
    clearTimeout(later);
    later = setTimeout(keep, AFTER_MS);
  });
  form.addEventListener("submit", keep);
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

/** What is typed differs from what the page came with; after a refusal, and beside a preview, the page came with what was typed. */
function isTyped(form) {
  if (document.querySelector("[data-testid=faults], [data-testid=problem], [data-testid=warnings], #preview")) return true;
  return controls(form).some((control) => {
    if (control.type === "checkbox") return control.checked !== control.defaultChecked;
    if (control.options) return [...control.options].some((option) => option.selected && !option.defaultSelected);
    return control.type !== "hidden" && control.value !== control.defaultValue;
  });
}

function fieldsOf(form) {
  return controls(form).map((control) => [control.name, control.type === "checkbox" ? control.checked : control.value]);
}

/**
 * What is sent again as it was is done once: it has the same `request`. A thing that is there can be changed again; whatever else makes
 * something is asked about first, by the node.
 */
function restore(form, { request, fields }) {
  resizeLists(form, fields.map(([name]) => name));
  const found = controls(form);
  // Another table of prices than then, which its `grid` tells: what was typed has no place there.
  const isSame = ([name, value], nth) => found[nth]?.name === name && (name !== "grid" || found[nth].value === value);
  if (found.length !== fields.length || !fields.every(isSame)) return;
  found.forEach((control, nth) => {
    const [, value] = fields[nth];
    if (control.type === "checkbox") control.checked = value;
    else control.value = value;
  });
  const own = form.elements.request;
  const fresh = own.value;
  own.value = request;
  if (form.elements.version) form.addEventListener("input", () => (own.value = fresh), { once: true });
}

function all() {
  try {
    return JSON.parse(sessionStorage.getItem(PLACE)) ?? [];
  } catch {
    return [];
  }
}

function remember(typed) {
  const others = all().filter(({ page }) => page !== typed.page);
  try {
    sessionStorage.setItem(PLACE, JSON.stringify([typed, ...others].slice(0, PAGES)));
  } catch {
    // Without storage, or with a full one, forms work all the same.
  }
}
