/** Reloads a page that says "Box office only" once the venue sells online again. */

const CHECK_MS = 10_000;
const NOTICE = "[data-testid=box-office-only]";

async function check() {
  const isTyping = document.activeElement instanceof HTMLInputElement && document.activeElement.value !== "";
  if (!document.hidden && !isTyping && (await isOnlineAgain())) location.reload();
  else setTimeout(check, CHECK_MS);
}

/** @returns {Promise<boolean>} */
async function isOnlineAgain() {
  try {
    const response = await fetch(location.href, { cache: "no-cache", headers: { accept: "text/html" } });
    return response.ok && !new DOMParser().parseFromString(await response.text(), "text/html").querySelector(NOTICE);
  } catch {
    return false;
  }
}

if (document.querySelector(NOTICE)) setTimeout(check, CHECK_MS);
