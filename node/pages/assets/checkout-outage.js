/**
 * Returns from an error page to the checkout once its venue responds. It only opens the checkout, so a payment needs a new tap.
 * `checkout-draft.js` restores the buyer's details there.
 */

const CHECK_MS = 5_000;
const TIMEOUT_MS = 15_000;

const { href: checkout } = /** @type {HTMLAnchorElement} */ (document.querySelector("[data-checkout]"));

async function check() {
  if (!document.hidden && (await isVenueBack())) location.replace(checkout);
  else setTimeout(check, CHECK_MS);
}

/** @returns {Promise<boolean>} */
async function isVenueBack() {
  try {
    // A redirect leads to the booking of an earlier payment. Its status reads as 0.
    const response = await fetch(checkout, { cache: "no-store", redirect: "manual", headers: { accept: "text/html" }, signal: AbortSignal.timeout(TIMEOUT_MS) });
    // A page with a warning comes from a standby, which cannot sell.
    return response.status < 500 && response.status !== 429 && !response.headers.has("warning");
  } catch {
    return false;
  }
}

// A page that answers a form becomes a plain visit, so that a reload does not resend the payment.
history.replaceState(null, "", checkout);
document.querySelector("[data-continues]").removeAttribute("hidden");
setTimeout(check, CHECK_MS);
