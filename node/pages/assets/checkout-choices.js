/**
 * Saves the choices that change the price without reloading the checkout. The server renders the whole page, and only the order,
 * the notices, the cancellation terms and the button's label are taken from it, so the buyer's details and the payment form stay as they are.
 */

import { announcer, make } from "./elements.js";
import { noteCheckout } from "./hold/own.js";
import { markLimits } from "./steppers.js";
import { t } from "./texts.js";

const TIMEOUT_MS = 15_000;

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
let isSaving = false;
/** Whether a field was edited after the last request was sent. Its response must not overwrite that field. */
let isEdited = false;
/** @type {{button?: HTMLButtonElement} | undefined} */
let queued;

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

// Captured at the document, so that it runs before the payment form asks for a token.
document.addEventListener("submit", (event) => {
  if (event.target !== form) return;
  const button = /** @type {HTMLButtonElement | null} */ (event.submitter);
  const isChange = button?.hasAttribute("formaction");
  const invalid = find("[aria-invalid=true]", order);
  if (!isChange && !isSaving && !invalid) return;
  event.preventDefault();
  event.stopPropagation();
  if (button && isChange) save(button);
  else invalid?.focus();
}, { capture: true });

/**
 * Sends one request at a time, so that the hold ends with the latest choices.
 * @param {HTMLButtonElement} [button]
 */
async function save(button) {
  queued = { button: button?.name ? button : queued?.button };
  if (isSaving) return;
  isSaving = true;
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
      if (!queued && !isEdited) show(page);
    }
  } catch {
    queued = undefined;
    find("#checkout-notices").replaceChildren(make("p", { class: "notice bad", role: "alert" }, t("no-connection-words")));
    find("#checkout-notices").scrollIntoView({ block: "nearest" });
  } finally {
    isSaving = false;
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
  for (const selector of ["#order", "#checkout-notices", "#cancellation-terms", "[data-testid=pay]"]) find(selector).replaceChildren(...find(selector, page).childNodes);
  find("[data-testid=pay]").dataset.busy = find("[data-testid=pay]", page).dataset.busy;
  markLimits(order);
  if (wasOpen) find("#code-box")?.setAttribute("open", "");
  if (focused) (document.getElementById(focused) ?? find("#code-button, #remove-code"))?.focus({ preventScroll: true });
  if (focused?.includes("card-")) (find("#card-box[open] #card-code") ?? find("#card-box summary"))?.focus({ preventScroll: true });
  find("#checkout-notices > *")?.scrollIntoView({ block: "nearest" });
  say(find(".fault", order)?.textContent ?? (find("#rest") ?? find(".total", order)).innerText);
  noteCheckout(find("[data-hold]", page).dataset);
  showAttendees(page);
  showPayment(page);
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
