/**
 * Restores the buyer's details when the tab returns to a checkout: after an error page, a reload, signing in, or a change of the
 * basket. `hold/own.js` deletes the draft when its checkout ends. It has no payment details and no codes of gift cards.
 */

import { DRAFT_KEY, draft } from "./hold/own.js";

/** @typedef {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} Field */

const FIELD_NAMES = /^(email|name|billing_address|marketing_consent|pay_later)$|(^|\.)(answer|attendee|keep_all)\./;

const form = /** @type {HTMLFormElement} */ (document.getElementById("checkout-form"));
const { hold = "", notes = "[]" } = /** @type {HTMLElement} */ (document.querySelector("[data-hold]")).dataset;
/** @type {import("./hold/own.js").Hold[]} */
const shown = JSON.parse(notes);

const fields = () => /** @type {Field[]} */ ([...form.elements]).filter(({ name, type }) => type !== "hidden" && FIELD_NAMES.test(name));

/** @param {Field} field @returns {field is HTMLInputElement & { type: "checkbox" }} */
const isCheckbox = (field) => field.type === "checkbox";

/**
 * Returns the keys of a field in the draft, the most specific first. Field names depend on the hold in the URL, and a question
 * moves to the earliest line that asks it.
 * @param {Field} field
 */
function keysOf({ name, dataset: { question } }) {
  const key = /^(answer|attendee)\./.test(name) ? `${hold}.${name}` : name;
  return question ? [key, `question.${question}`] : [key];
}

/** Returns whether the buyer got to a field before this script did. @param {Field} field */
function isTouched(field) {
  if (field === document.activeElement) return true;
  if (field instanceof HTMLSelectElement) return field.selectedIndex > 0 && !field.selectedOptions[0].defaultSelected;
  return isCheckbox(field) ? field.checked !== field.defaultChecked : field.value !== field.defaultValue;
}

function restore() {
  if (!draft) return;
  const isSameCheckout = draft.notes.some((note) => shown.some(({ id }) => id === note.id));
  const isChosenAgain = draft.notes.some(({ state, basket }) => state === "over" && basket === shown[0].basket);
  if (!isSameCheckout && !isChosenAgain) return;
  for (const field of fields()) {
    const value = keysOf(field).map((key) => draft.values[key]).find((saved) => saved !== undefined);
    if (value === undefined || isTouched(field)) continue;
    // With other seats, the page's own values win, such as a subscriber's name, and the buyer consents again.
    if (!isSameCheckout && field.value) continue;
    if (isCheckbox(field)) field.checked = Boolean(value);
    else field.value = value;
    if (value) field.closest("details")?.setAttribute("open", "");
  }
}

function save() {
  const entries = fields().flatMap((field) => keysOf(field).map((key) => [key, isCheckbox(field) && !field.checked ? "" : field.value]));
  try {
    sessionStorage.setItem(DRAFT_KEY, JSON.stringify({ holds: shown.map(({ id }) => id), values: Object.fromEntries(entries) }));
  } catch {
    // Without storage, the buyer types the details again.
  }
}

restore();
save();
document.addEventListener("input", save);
// A page that answers a form becomes a plain visit, so that returning to it does not ask to resend the form.
history.replaceState(history.state, "", location.href);
