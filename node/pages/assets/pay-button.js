/** Keeps the checkout's Pay button under the buyer's finger, and shows why a tap on it placed no order. */

export const payButton = /** @type {HTMLButtonElement} */ (document.querySelector("[data-testid=pay]"));
const problem = /** @type {HTMLElement} */ (document.querySelector("[data-testid=payment-problem]"));

/** Controls that resize the page while the buyer uses them. They stay in place instead of the button. */
const RESIZING_CONTROLS = "iframe, summary, .stepper *, [name=pay_later]";
/** Long enough that the second tap of a double tap does not confirm a new total. */
const REVIEW_MS = 700;

/** The button's distance from the top of the document, or `undefined` while it is not shown. */
let lastTop = measure();
let isOnScreen = false;
let reviewEndsAt = 0;

new ResizeObserver(keepInPlace).observe(document.body);
new IntersectionObserver((entries) => {
  isOnScreen = entries[entries.length - 1].isIntersecting;
  // The browser's scroll anchoring would correct the same shift again. Safari has none.
  document.body.style.overflowAnchor = isOnScreen ? "none" : "";
}).observe(payButton);

/** Shows a message above the button, or removes it. @param {string} [message] */
export function showPayProblem(message = "") {
  problem.textContent = message;
  problem.hidden = !message;
  if (message) reveal(problem);
}

/** Asks the buyer to confirm a total that changed after the tap. */
export function askForReview() {
  reviewEndsAt = performance.now() + REVIEW_MS;
  showPayProblem(problem.dataset.review);
}

/** Returns whether the request for a review is too recent to have been read. */
export const isInReview = () => performance.now() < reviewEndsAt;

/** Scrolls an element into view, even from a closed `details`, and focuses it if it is a field. @param {HTMLElement} element */
export function reveal(element) {
  element.closest("details")?.setAttribute("open", "");
  keepInPlace();
  const isField = element.matches("input");
  if (isField) element.focus({ preventScroll: true });
  element.scrollIntoView({ block: isField ? "center" : "nearest" });
}

/** Notes the position at which the button appears once the gateway's form has loaded. */
export function markPosition() {
  lastTop = measure();
}

function measure() {
  return payButton.offsetParent && getComputedStyle(payButton).visibility === "visible" ? payButton.getBoundingClientRect().top + scrollY : undefined;
}

/** Scrolls by as much as the content above the button has grown. A gateway's form can change its height at any time. */
function keepInPlace() {
  const before = lastTop;
  lastTop = measure();
  if (!isOnScreen || before === undefined || lastTop === undefined || isResizedByBuyer()) return;
  // If the page has shrunk below its scroll position, the browser has already scrolled.
  if (lastTop < before && scrollY + innerHeight >= document.documentElement.scrollHeight - 1) return;
  scrollBy({ top: lastTop - before, behavior: "instant" });
}

function isResizedByBuyer() {
  const box = document.activeElement?.closest(RESIZING_CONTROLS)?.getBoundingClientRect();
  return box !== undefined && box.bottom > 0 && box.top < innerHeight;
}
