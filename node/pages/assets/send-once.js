/** Sends a form with `data-once` only once, however often its button is pressed. */

/** How long the forms stay locked in a browser that does not report a stopped page load. */
const LOCK_MS = 15_000;

/** @param {string} [busyLabel] the label of a pressed button that has no `data-busy` */
export function sendOnce(busyLabel) {
  for (const form of document.querySelectorAll("form[data-once]")) {
    form.addEventListener("submit", (event) => {
      if (document.body.dataset.sending) return event.preventDefault();
      const { submitter } = /** @type {SubmitEvent} */ (event);
      const button = submitter ?? /** @type {HTMLElement | null} */ (form.querySelector("button:not([hidden])"));
      lock(button, button?.dataset.busy ?? busyLabel);
    });
  }
  // A page from the browser's history would still be locked.
  addEventListener("pageshow", (event) => event.persisted && location.reload());
}

/**
 * Locks all forms until the page load is stopped. The form then keeps its idempotency key, so it is safe to send again.
 * @param {HTMLElement | null} button
 * @param {string} [busyLabel]
 */
function lock(button, busyLabel) {
  document.body.dataset.sending = "true";
  const label = [...(button?.childNodes ?? [])];
  if (button && busyLabel) {
    const spinner = document.createElement("span");
    spinner.className = "spinner";
    button.setAttribute("aria-disabled", "true");
    button.replaceChildren(spinner, busyLabel);
  }
  const unlock = () => {
    delete document.body.dataset.sending;
    button?.removeAttribute("aria-disabled");
    // A label that has changed since then stays.
    if (button?.querySelector(".spinner")) button.replaceChildren(...label);
  };
  const { navigation } = /** @type {{ navigation?: EventTarget }} */ (/** @type {unknown} */ (window));
  if (navigation) navigation.addEventListener("navigateerror", unlock, { once: true });
  else setTimeout(unlock, LOCK_MS);
}
