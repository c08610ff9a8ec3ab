/**
 * Saves the choices that change the price without reloading the checkout. The server renders the whole page, and only the order,
 * the notices, the cancellation terms and the button's label are taken from it, so the buyer's details and the payment form stay as they are.
 */

import { hasRestoredChoices, saveDraft } from "./checkout-draft.js";
import { announcer, make } from "./elements.js";
import { noteCheckout } from "./hold/own.js";
import { askForReview, isInReview, payButton, reveal, showPayProblem } from "./pay-button.js";
import { markLimits } from "./steppers.js";
import { t } from "./texts.js";

const TIMEOUT_MS = 15_000;
const ALERTS = "#checkout-notices > :is([role=alert], #unpayable)";

/**
 * @param {string} selector
 * @param {ParentNode} root
 * @returns {HTMLElement}
 */
const find = (selector, root = document) => /** @type {HTMLElement} */ (root.querySelector(selector));

const form = /** @type {HTMLFormElement} */ (find("#checkout-form"));
const order = find("#order");
const url = `${form.getAttribute("action")}/changes`;
const say = announcer(find("[data-testid=announcements]"));
/** The requests in progress. @type {Promise<void> | undefined} */
let saving;
/** Whether a field was edited after the last request was sent. Its response must not overwrite that field. */
let isEdited = false;
/** @type {{button?: HTMLButtonElement} | undefined} */
let queued;
/** The total that the buyer saw when pressing Pay, if changes were still unsaved then. @type {string | undefined} */
let pressedTotal;
/** Resolves when Pay is no longer pressed. */
let release = Promise.resolve();

const shownTotal = () => String(["expected_total", "expected_rest"].map((name) => new FormData(form).get(name)));
const totalIfUnsaved = () => (saving || isEdited ? shownTotal() : undefined);

order.addEventListener("input", () => (isEdited = true));
order.addEventListener("change", (event) => {
  // A card is tried only on request, because its PIN may still follow.
  if (!find("#card-box")?.contains(/** @type {Node} */ (event.target))) save();
});
order.addEventListener("keydown", (event) => {
  // Enter would otherwise place the order.
  if (event.key !== "Enter" || !(event.target instanceof HTMLInputElement)) return;
  event.preventDefault();
  save();
});

// Pressing the button ends the edit of a field, whose new total can arrive before the click.
payButton.addEventListener("pointerdown", () => {
  pressedTotal = totalIfUnsaved();
  release = new Promise((resolve) => {
    for (const type of ["pointerup", "pointercancel", "contextmenu"]) addEventListener(type, () => setTimeout(resolve), { once: true });
  });
});

// Captured at the document, so that it runs before the payment form asks for a token.
document.addEventListener("submit", (event) => {
  if (event.target !== form) return;
  const button = /** @type {HTMLButtonElement | null} */ (event.submitter);
  const action = button?.getAttribute("formaction");
  // The language menu loads a new page.
  if (action?.startsWith("/language")) return;
  const seenTotal = pressedTotal ?? totalIfUnsaved();
  pressedTotal = undefined;
  if (button && action) save(button);
  else if (saving || isEdited) payAfterSaving(seenTotal);
  else if (mayPay(seenTotal)) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });

if (hasRestoredChoices) save();

/**
 * Returns whether the order can be placed, or else shows why not.
 * @param {string} [seenTotal] set if the choices were saved after the tap, so that the buyer has not seen the result
 */
function mayPay(seenTotal) {
  if (isInReview()) return false;
  const isFresh = seenTotal !== undefined;
  const reason = find("[aria-invalid=true]", order) ?? (isFresh ? find(".fault", order) ?? find(ALERTS) : null);
  showPayProblem();
  if (reason) reveal(reason);
  else if (isFresh && seenTotal !== shownTotal()) askForReview();
  else return true;
  return false;
}

/** @param {string} [seenTotal] */
async function payAfterSaving(seenTotal) {
  if (order.dataset.paying) return;
  order.dataset.paying = "true";
  payButton.setAttribute("aria-disabled", "true");
  await (isEdited ? save() : saving);
  delete order.dataset.paying;
  payButton.removeAttribute("aria-disabled");
  if (mayPay(seenTotal)) form.requestSubmit(payButton);
}

/**
 * Sends one request at a time, so that the hold ends with the latest choices. Resolves when all are sent.
 * @param {HTMLButtonElement} [button]
 */
function save(button) {
  queued = { button: button?.name ? button : queued?.button };
  saving ??= sendQueued();
  return saving;
}

async function sendQueued() {
  order.setAttribute("aria-busy", "true");
  /** @type {HTMLButtonElement | undefined} */
  let pressed;
  try {
    while (queued) {
      pressed = queued.button ?? pressed;
      queued = undefined;
      isEdited = false;
      const body = new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]));
      if (pressed) body.set(pressed.name, pressed.value);
      const response = await fetch(url, { method: "POST", body, headers: { accept: "text/html" }, signal: AbortSignal.timeout(TIMEOUT_MS) });
      // The hold has expired or was ordered in another tab.
      if (response.redirected || response.status === 410) return location.assign(form.action);
      const page = new DOMParser().parseFromString(await response.text(), "text/html");
      // A new line in the order would move the button away from the pointer.
      await release;
      if (!queued && !isEdited) show(page);
    }
  } catch {
    queued = undefined;
    // The choices are still unsaved, so the next tap on Pay sends them again.
    isEdited = true;
    find("#checkout-notices").replaceChildren(make("p", { class: "notice bad", role: "alert" }, t("no-connection-words")));
    reveal(find(ALERTS));
  } finally {
    saving = undefined;
    order.removeAttribute("aria-busy");
  }
}

/**
 * Takes over the changed parts of a checkout page. Throws for any other page.
 * @param {Document} page
 */
function show(page) {
  const focused = order.contains(document.activeElement) ? document.activeElement?.id : "";
  const wasOpen = find("#code-box")?.hasAttribute("open");
  for (const selector of ["#order", "#checkout-notices", "#cancellation-terms"]) find(selector).replaceChildren(...find(selector, page).childNodes);
  const nextButton = find("[data-testid=pay]", page);
  // Safari can drop a click if the pressed text node is removed before the release.
  if (payButton.firstChild instanceof Text) payButton.firstChild.data = nextButton.textContent;
  else payButton.textContent = nextButton.textContent;
  payButton.dataset.busy = nextButton.dataset.busy;
  markLimits(order);
  if (wasOpen) find("#code-box")?.setAttribute("open", "");
  if (focused) (document.getElementById(focused) ?? find("#code-button, #remove-code"))?.focus({ preventScroll: true });
  if (focused?.includes("card-")) (find("#card-box[open] #card-code") ?? find("#card-box summary"))?.focus({ preventScroll: true });
  say(find(".fault", order)?.textContent ?? (find("#rest") ?? find(".total", order)).innerText);
  noteCheckout(find("[data-hold]", page).dataset);
  showAttendees(page);
  saveDraft();
  showPayment(page);
  if (find(ALERTS)) reveal(find(ALERTS));
}

/**
 * Shows a name field for each ticket that is now held, and keeps what was typed since the request.
 * @param {Document} page
 */
function showAttendees(page) {
  const [section, next] = [find("#attendees"), find("#attendees", page)];
  if (!section || !next) return section?.remove();
  const focused = section.querySelector(":focus")?.id;
  for (const input of next.querySelectorAll("input")) {
    const typed = document.getElementById(input.id);
    if (typed instanceof HTMLInputElement) input.value = typed.value;
  }
  section.replaceChildren(...next.childNodes);
  if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
}

/** @param {Document} page */
function showPayment(page) {
  const [section, isDue] = [find("#payment"), Boolean(find("#payment", page))];
  if (section) section.hidden = !isDue;
  if (isDue && !section) {
    // The order was free, so this page has not loaded the gateway. Submitting keeps everything that was typed.
    form.action = `${url}#order`;
    form.submit();
  }
  const [place, next] = [find("[data-testid=payment-form]"), find("[data-testid=payment-form]", page)];
  if (!place || !next) return;
  place.dataset.amount = next.dataset.amount;
  place.dispatchEvent(new Event("amountchange"));
}
