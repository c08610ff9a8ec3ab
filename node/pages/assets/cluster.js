/** Refreshes the cluster page every two seconds, and moves it to another node if its own node fails. */

import { leave, unreachable } from "./nodes.js";

const INTERVAL_MS = 2000;
const TIMEOUT_MS = 5000;
/** The age after which the page is marked as out of date. */
const AGE_MS_MAX = 5000;

const live = document.getElementById("cluster-live");
const staleNotice = document.getElementById("cluster-stale");
const unreachableText = staleNotice.textContent;

/** @type {Map<string, boolean>} Whether each section that the operator has toggled is open, by id. The server decides for the others. */
const toggled = new Map();

live.addEventListener("click", ({ target }) => {
  const section = target instanceof Element && target.closest("summary")?.parentElement;
  if (section instanceof HTMLDetailsElement) toggled.set(section.id, !section.open);
});

/** When the state on the page was received, or 0 after a failed request. */
let shownAt = Date.now();

// A hidden tab is not refreshed, and a request to a node that hangs takes a while to fail.
document.addEventListener("visibilitychange", showAge);
setInterval(showAge, INTERVAL_MS / 2);

for (;;) {
  await new Promise((resolve) => setTimeout(resolve, INTERVAL_MS));
  if (!document.hidden) await refresh();
  showAge();
}

function showAge() {
  const text = shownAt === 0 || getSelection().isCollapsed ? unreachableText : staleNotice.dataset.paused;
  if (staleNotice.textContent !== text) staleNotice.textContent = text;
  staleNotice.hidden = Date.now() - shownAt <= AGE_MS_MAX;
}

async function refresh() {
  try {
    const response = await fetch(location.href, { credentials: "same-origin", signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (response.redirected || response.status === 403) return location.reload();
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const next = page.getElementById("cluster-live");
    if (next) replace(next);
    else shownAt = 0;
  } catch {
    if (!((await unreachable()) && leave())) shownAt = 0;
  }
}

/** @param {HTMLElement} content */
function health(content) {
  return content.querySelector(".health")?.textContent;
}

/** @param {HTMLElement} next the new content, which inherits the toggled sections, the tables' scroll positions and the focus */
function replace(next) {
  // Replacing the text would clear a selection that the operator is about to copy, so only a change of health does that.
  if (!getSelection().isCollapsed && health(next) === health(live)) return;
  shownAt = Date.now();
  for (const section of next.querySelectorAll("details")) section.open = toggled.get(section.id) ?? section.open;
  const tables = [...live.querySelectorAll(".scroll")].map(({ id, scrollLeft }) => ({ id, scrollLeft }));
  const focused = focusable().findIndex((element) => element === document.activeElement);
  live.replaceChildren(...next.children);
  for (const { id, scrollLeft } of tables) document.getElementById(id)?.scrollTo({ left: scrollLeft });
  focusable()[focused]?.focus({ preventScroll: true });
}

/** @returns {HTMLElement[]} */
function focusable() {
  return [...live.querySelectorAll("a, button, summary, [tabindex]")].filter((element) => element instanceof HTMLElement);
}
