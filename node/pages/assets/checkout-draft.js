/**
 * Restores the buyer's details when the tab returns to a checkout: after an error page, a reload, signing in, or a change of the
 * basket. After a change of seats, it also restores the promo code, the donation and the add-ons, which ended with the old hold.
 * `hold/own.js` deletes the draft when its checkout ends. It has no payment details and no codes of gift cards.
 */

import { DRAFT_KEY, draft } from "./hold/own.js";

/** @typedef {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} Field */

const FIELD_NAMES = /^(email|name|billing_address|marketing_consent|pay_later)$|(^|\.)(answer|attendee|keep_all)\./;

const form = /** @type {HTMLFormElement} */ (document.getElementById("checkout-form"));
const { hold = "", notes = "[]" } = /** @type {HTMLElement} */ (document.querySelector("[data-hold]")).dataset;
/** @type {import("./hold/own.js").Hold[]} */
const shown = JSON.parse(notes);
const released = draft?.notes.filter(({ id, state, basket }) => state === "over" && basket === shown[0].basket && shown.every((line) => line.id !== id)) ?? [];

const fields = () => /** @type {Field[]} */ ([...form.elements]).filter(({ name, type }) => type !== "hidden" && FIELD_NAMES.test(name));

/** @param {Field} field @returns {field is HTMLInputElement & { type: "checkbox" }} */
const isCheckbox = (field) => field.type === "checkbox";

/** @param {string} selector */
const findInput = (selector) => /** @type {HTMLInputElement | null} */ (document.querySelector(selector));

const addOns = () => /** @type {HTMLInputElement[]} */ ([...document.querySelectorAll("[data-testid=add-on]")]);

const appliedCodes = () => document.querySelector("[data-codes]")?.getAttribute("data-codes") ?? "";

/** Returns whether a line is newer than the draft. @param {string} id */
const isAdded = (id) => draft.notes.every((note) => note.id !== id);

/** Returns the released hold that a line replaces: one for the same performance, or else for the same event. @param {string} id */
function replacedBy(id) {
  const line = shown.find((note) => note.id === id);
  return released.find(({ performance }) => performance === line?.performance) ?? released.find(({ title }) => title === line?.title);
}

/**
 * Returns the keys of a field in the draft, the most specific first. Field names depend on the hold in the URL, and a question
 * moves to the earliest line that asks it.
 * @param {Field} field
 */
function keysOf({ name, dataset: { question } }) {
  const key = /^(answer|attendee|add_on)\./.test(name) ? `${hold}.${name}` : name;
  return question ? [key, `question.${question}`] : [key];
}

/** Returns whether the buyer got to a field before this script did. @param {Field} field */
function isTouched(field) {
  if (field === document.activeElement) return true;
  if (field instanceof HTMLSelectElement) return field.selectedIndex > 0 && !field.selectedOptions[0].defaultSelected;
  return isCheckbox(field) ? field.checked !== field.defaultChecked : field.value !== field.defaultValue;
}

/** Returns the draft's value for a field. A ticket without a name takes the name on the ticket that it replaces. @param {Field} field */
function savedValue(field) {
  const keys = keysOf(field);
  const value = keys.map((key) => draft.values[key]).find((saved) => saved !== undefined);
  const [id, ticket] = keys[0].split(".attendee.");
  const replaced = ticket && isAdded(id) && replacedBy(id);
  return replaced && !value ? draft.values[`${replaced.id}.attendee.${ticket}`] : value;
}

function restoreDetails() {
  if (!draft) return;
  const isSameCheckout = draft.notes.some((note) => shown.some(({ id }) => id === note.id));
  if (!isSameCheckout && released.length === 0) return;
  for (const field of fields()) {
    const value = savedValue(field);
    if (value === undefined || isTouched(field)) continue;
    // With other seats, the page's own values win, such as a subscriber's name, and the buyer confirms repeated choices again.
    if (!isSameCheckout && (isCheckbox(field) ? field.name.includes("keep_all.") : field.value)) continue;
    if (isCheckbox(field)) field.checked = Boolean(value);
    else field.value = value;
    if (value) field.closest("details")?.setAttribute("open", "");
  }
}

/** @typedef {"restored" | "unchanged" | "unavailable"} Outcome */

/** The field takes one code. The server shows there why it rejects it. @returns {Outcome[]} */
function restoreCodes() {
  const missing = (draft.values.codes ?? "").split(", ").filter((code) => code && !appliedCodes().split(", ").includes(code));
  const field = findInput("#code");
  if (field && missing.length > 0) field.value = missing[0];
  return missing.map((_code, index) => (field && index === 0 ? "restored" : "unavailable"));
}

/** @returns {Outcome} */
function restoreDonation() {
  const { donation, own_donation: own } = draft.values;
  if (!own && !Number(donation)) return "unchanged";
  const field = findInput(own ? "#own-donation" : `[name=donation][value="${Number(donation)}"]`);
  if (!field) return "unavailable";
  // Another line of the basket still has the donation.
  if (!findInput("#donation-0").checked) return "unchanged";
  if (own) field.value = own;
  else field.checked = true;
  return "restored";
}

/** @param {string} id the new hold @returns {Outcome[]} */
function restoreAddOns(id) {
  const replaced = replacedBy(id).id;
  return Object.entries(draft.values).flatMap(([key, value]) => {
    const wanted = key.startsWith(`${replaced}.add_on.`) ? Number(value) : 0;
    if (!wanted) return [];
    const field = addOns().find((addOn) => keysOf(addOn)[0] === key.replace(replaced, id));
    if (!field) return ["unavailable"];
    if (Number(field.value) > 0) return [];
    field.value = String(Math.min(wanted, Number(field.max)));
    return wanted > Number(field.max) ? ["restored", "unavailable"] : ["restored"];
  });
}

/** Fills in the choices that change the price, and reports those that the new holds do not offer. Returns whether it filled in any. */
function restoreChoices() {
  const added = shown.filter(({ id }) => replacedBy(id) && isAdded(id));
  if (added.length === 0) return false;
  const outcomes = [...restoreCodes(), restoreDonation(), ...added.flatMap(({ id }) => restoreAddOns(id))];
  document.getElementById("choices-lost").hidden = !outcomes.includes("unavailable");
  return outcomes.includes("restored");
}

export function saveDraft() {
  const entries = [...fields(), ...addOns()].flatMap((field) => keysOf(field).map((key) => [key, isCheckbox(field) && !field.checked ? "" : field.value]));
  entries.push(["codes", appliedCodes()], ["donation", findInput("[name=donation]:checked")?.value], ["own_donation", findInput("#own-donation")?.value]);
  try {
    sessionStorage.setItem(DRAFT_KEY, JSON.stringify({ holds: shown.map(({ id }) => id), values: Object.fromEntries(entries) }));
  } catch {
    // Without storage, the buyer types the details again.
  }
}

restoreDetails();
/** Whether the form has choices that `checkout-choices.js` must still save in the holds. */
export const hasRestoredChoices = restoreChoices();
// Until the holds have the choices, a reload must restore them again.
if (!hasRestoredChoices) saveDraft();
document.addEventListener("input", saveDraft);
// A page that answers a form becomes a plain visit, so that returning to it does not ask to resend the form.
history.replaceState(history.state, "", location.href);
