/** Refreshes the cluster page every two seconds, and moves it to another node if its own node fails. */

import { leave, unreachable } from "./nodes.js";

const INTERVAL_MS = 2000;
const TIMEOUT_MS = 5000;

const live = document.getElementById("cluster-live");
const staleNotice = document.getElementById("cluster-stale");

/** @type {Map<string, boolean>} Whether each section that the operator has toggled is open, by id. The server decides for the others. */
const toggled = new Map();

live.addEventListener("click", ({ target }) => {
  const section = target instanceof Element && target.closest("summary")?.parentElement;
  if (section instanceof HTMLDetailsElement) toggled.set(section.id, !section.open);
});

for (;;) {
  await new Promise((resolve) => setTimeout(resolve, INTERVAL_MS));
  if (!document.hidden) staleNotice.hidden = await refresh();
}

/** @returns {Promise<boolean>} whether the page is current, or is being replaced by one that is */
async function refresh() {
  try {
    const response = await fetch(location.href, { credentials: "same-origin", signal: AbortSignal.timeout(TIMEOUT_MS) });
    const hasSessionEnded = response.redirected || response.status === 403;
    if (hasSessionEnded) location.reload();
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const next = page.getElementById("cluster-live");
    if (next) replace(next);
    return Boolean(next) || hasSessionEnded;
  } catch {
    return (await unreachable()) && leave();
  }
}

/** @param {HTMLElement} next the new content, which inherits the toggled sections, the tables' scroll positions and the focus */
function replace(next) {
  // Replacing the text would clear a selection that the operator is about to copy.
  if (!getSelection().isCollapsed) return;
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
