/** The organizer's pages: numbers that stay live, forms that are sent once, and where the eye should be after a form. */

import { sendOnce } from "../send-once.js";
import { enhanceFields } from "./fields.js";
import { rememberTyped } from "./typed.js";
import { sayBack } from "./understood.js";

const live = document.getElementById("live");
if (live?.dataset.live) follow(live, Number(live.dataset.live));
sendOnce();
const form = document.querySelector("form[data-once][data-testid]");
for (const spare of document.querySelectorAll("[data-spare]")) spare.remove();
if (form) rememberTyped(form);
for (const each of document.forms) enhanceFields(each);
if (form?.querySelector("[data-table-button]")) sayBack(form);
offerToCopy();
lookAt();

/** Looks at the page again and again, and replaces what is live. */
async function follow(live, every) {
  // This module awaits the page's texts, so a static import would delay the forms' setup until after the load event.
  const { leave, unreachable } = await import("../nodes.js");
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, every));
    if (document.hidden || document.body.dataset.sending) continue;
    try {
      const response = await fetch(location.href, { credentials: "same-origin", signal: AbortSignal.timeout(10_000) });
      // The session has ended: the page says how to begin another.
      if (response.redirected || response.status === 403) return location.reload();
      if (!response.ok) throw new Error(response.statusText);
      const page = new DOMParser().parseFromString(await response.text(), "text/html");
      const next = page.getElementById("live");
      if (next) replace(live, next);
      live.classList.remove("old");
    } catch {
      // What is shown may be old; it is shown so until somebody answers.
      live.classList.add("old");
      if ((await unreachable()) && leave()) return;
    }
  }
}

function replace(live, next) {
  for (const { id } of live.querySelectorAll("details[id][open]")) next.ownerDocument.getElementById(id)?.setAttribute("open", "");
  if (live.innerHTML === next.innerHTML) return;
  // Who is copying something is not disturbed, and the keyboard stays where it is.
  if (!getSelection().isCollapsed) return;
  const focused = [...live.querySelectorAll("a, summary")].indexOf(document.activeElement);
  live.replaceChildren(...next.childNodes);
  if (focused >= 0) live.querySelectorAll("a, summary")[focused]?.focus({ preventScroll: true });
}

function offerToCopy() {
  if (!navigator.clipboard) return;
  for (const button of document.querySelectorAll("[data-copy]")) {
    button.hidden = false;
    button.addEventListener("click", async () => {
      await navigator.clipboard.writeText(document.getElementById(button.dataset.copy).value);
      button.textContent = button.dataset.copied;
    });
  }
}

/** What is wrong, or what is to be confirmed, is read first. */
function lookAt() {
  const first = document.querySelector("[data-testid=faults], [data-focus]");
  first?.focus();
  first?.scrollIntoView({ block: "start" });
}
