/** The checkout: how long the seats are kept, and that a payment takes a moment. */

import { announcer, make } from "./elements.js";
import { noteCheckout } from "./hold/own.js";
import { sendOnce } from "./send-once.js";
import { t } from "./texts.js";
import { clock } from "./words.js";

const TIMEOUT_MS = 15_000;

let ticking = 0;
const timer = document.querySelector("[data-testid=countdown]");
if (timer) count(timer);

const extend = document.querySelector("[data-testid=extend]");
if (extend instanceof HTMLButtonElement) {
  extend.type = "button";
  extend.addEventListener("click", () => extendHold(extend));
}

sendOnce(t("one-moment"));

/**
 * Extends the hold without reloading, so that the buyer's details and the payment form stay as they are.
 * @param {HTMLButtonElement} button
 */
async function extendHold(button) {
  const form = /** @type {HTMLFormElement} */ (button.form);
  const notices = document.querySelector("#checkout-notices");
  try {
    // With a checkout field, the response is the page instead of a redirect.
    const body = new URLSearchParams({ csrf: String(new FormData(form).get("csrf")), method: "hosted" });
    const response = await fetch(button.formAction, { method: "POST", body, headers: { accept: "text/html" }, signal: AbortSignal.timeout(TIMEOUT_MS) });
    // The hold has expired or was ordered in another tab.
    if (response.redirected || response.status === 410) return location.assign(form.action);
    const box = new DOMParser().parseFromString(await response.text(), "text/html").querySelector(".timer");
    const line = box.querySelector("p");
    document.querySelector(".timer p").replaceWith(line);
    count(line.querySelector("[data-testid=countdown]"));
    noteCheckout(box.dataset);
    notices.querySelector("[data-extension-failed]")?.remove();
    // The button disappears, so the new deadline takes the focus and is read out.
    line.tabIndex = -1;
    line.focus();
    button.remove();
  } catch {
    notices.replaceChildren(make("p", { class: "notice bad", role: "alert", "data-extension-failed": "yes" }, t("no-connection-words")));
  }
}

function count(timer) {
  clearInterval(ticking);
  const say = announcer(document.querySelector("[data-testid=announcements]"));
  // The server's clock decides: the page carries how much was left when it was written.
  const until = performance.now() + Number(timer.dataset.left);
  const box = timer.closest(".timer");
  const told = new Set();
  const show = () => {
    const left = until - performance.now();
    timer.textContent = clock(left);
    box.classList.toggle("soon", left < 60_000);
    for (const [at, words] of [[60_000, t("one-minute-left")], [15_000, t("fifteen-seconds-left")]]) {
      if (left < at && left > 0 && !told.has(at)) {
        told.add(at);
        say(words);
      }
    }
    if (left > 0) return;
    clearInterval(ticking);
    // The page says what became of the hold.
    if (!document.body.dataset.sending) location.reload();
  };
  ticking = setInterval(show, 250);
  show();
}
