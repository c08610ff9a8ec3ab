/** The checkout: how long the seats are kept, and that a payment takes a moment. */

import { announcer, make } from "./elements.js";
import { noteCheckout } from "./hold/own.js";
import { t } from "./texts.js";
import { clock } from "./words.js";

const TIMEOUT_MS = 15_000;
const DETAILS_KEY = "marquee.buyer";

let ticking = 0;
const timer = document.querySelector("[data-testid=countdown]");
if (timer) count(timer);

const extend = document.querySelector("[data-testid=extend]");
if (extend instanceof HTMLButtonElement) {
  extend.type = "button";
  extend.addEventListener("click", () => extendHold(extend));
}

try {
  if (document.querySelector("[data-testid=add-more]")) carryDetails();
} catch {
  // Without storage, the buyer types the details again.
}

/** Keeps the typed details while the buyer adds or removes a line. The tab's next checkout takes and deletes them. */
function carryDetails() {
  const fields = /** @type {HTMLInputElement[]} */ ([...document.querySelectorAll("#checkout-form :is([name=email], [name=name], [name=billing_address])")]);
  const kept = new URLSearchParams(sessionStorage.getItem(DETAILS_KEY) ?? "");
  sessionStorage.removeItem(DETAILS_KEY);
  for (const field of fields) {
    field.value ||= kept.get(field.name) ?? "";
    if (field.value) field.closest("details")?.setAttribute("open", "");
  }
  const keep = () => sessionStorage.setItem(DETAILS_KEY, String(new URLSearchParams(fields.map(({ name, value }) => [name, value]))));
  document.querySelector("#release-form")?.addEventListener("submit", keep);
  document.querySelector("[data-testid=add-more]")?.addEventListener("click", keep);
}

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

for (const form of document.querySelectorAll("form[data-once]")) {
  form.addEventListener("submit", (event) => {
    if (document.body.dataset.sending) {
      event.preventDefault();
      return;
    }
    document.body.dataset.sending = "true";
    const button = event.submitter ?? form.querySelector("button");
    button.setAttribute("aria-disabled", "true");
    const spinner = document.createElement("span");
    spinner.className = "spinner";
    button.replaceChildren(spinner, button.dataset.busy ?? t("one-moment"));
  });
}

// Who comes back by the browser's history finds the form as it was.
addEventListener("pageshow", (event) => event.persisted && location.reload());
