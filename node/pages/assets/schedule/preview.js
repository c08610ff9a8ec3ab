/** In a draft's preview, what would lead to a page that is not public yet points at the banner instead. */

const event = location.pathname.split("/").at(-1);

/**
 * @param {Event} attempt
 * @param {string | null | undefined} address
 */
function stay(attempt, address) {
  if (!address?.startsWith("/performances/") && !address?.includes(`/events/${event}`)) return;
  attempt.preventDefault();
  document.getElementById("preview").focus();
}

addEventListener("click", (click) => stay(click, /** @type {Element} */ (click.target).closest("a")?.getAttribute("href")));
addEventListener("submit", (submit) => stay(submit, /** @type {Element} */ (submit.target).getAttribute("action")));

export {};
