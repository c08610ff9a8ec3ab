/** A page with tickets stays readable on this device without a network, until the show is over. */

import { t } from "./texts.js";

const tickets = document.querySelector("[data-keep-until]");
const openedAt = Date.now() - performance.now();
if (tickets && "serviceWorker" in navigator) {
  const start = () => keep(Number(tickets.dataset.keepUntil));
  // Starting the worker and fetching the page again must not compete with rendering the tickets.
  if ("requestIdleCallback" in window) requestIdleCallback(start, { timeout: 1000 });
  else start();
}

async function keep(until) {
  try {
    await navigator.serviceWorker.register("/switch-worker.js");
    const { active } = await navigator.serviceWorker.ready;
    active.postMessage({ ticket: { path: location.pathname, until, openedAt, words: t("kept-ticket") } });
  } catch {
    // A browser may forbid workers: the ticket is there with a network, then.
  }
}
