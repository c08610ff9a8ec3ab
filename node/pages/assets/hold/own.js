/**
 * The holds made in this browser, known to all its tabs. Checkout and booking pages say what became of a hold, and this module, which
 * every page has, notes it; no page asks the node, so public pages stay the same for everybody. The notes prove nothing: the
 * checkout decides.
 */

/**
 * @typedef {object} Hold
 * @property {string} id
 * @property {string} [basket] equal for holds that are paid together
 * @property {number} [count] the tickets or cards that it adds to the basket
 * @property {boolean} [isCard]
 * @property {string} performance
 * @property {string} title
 * @property {[string, string][]} seats ids with their concessions
 * @property {number} until when it lapses, by this device's clock
 * @property {"held" | "ordered" | "over"} state one that is held and whose time is up has lapsed unseen
 * @property {boolean} [isDismissed]
 */

const KEY = "marquee.holds";
/** The buyer's details at checkout, in the tab's storage. */
export const DRAFT_KEY = "marquee.buyer";
const HOLDS_MAX = 30;
/** For so long after its end a hold's seats are offered again. */
const OFFERED_MS = 30 * 60_000;
/** @type {Set<() => void>} */
const listeners = new Set();
/** Read before this page changes the notes. */
export const draft = readDraft();

/** The latest first. @returns {Hold[]} */
export function holds() {
  try {
    return JSON.parse(localStorage.getItem(KEY) ?? "[]").filter((/** @type {Hold} */ hold) => hold.until + OFFERED_MS > Date.now());
  } catch {
    return [];
  }
}

/** @param {Hold} hold */
export function isLive(hold) {
  return hold.state === "held" && hold.until > Date.now();
}

/** @param {string} id @param {Partial<Hold>} facts */
export function amend(id, facts) {
  store(holds().map((hold) => (hold.id === id ? { ...hold, ...facts } : hold)));
}

/** Changes the note of a hold, and those of the other holds in its basket. @param {string} id @param {Partial<Hold>} facts */
export function amendBasket(id, facts) {
  const basket = holds().find((hold) => hold.id === id)?.basket;
  store(holds().map((hold) => (hold.id === id || (basket && hold.basket === basket && hold.state === "held") ? { ...hold, ...facts } : hold)));
}

/** Notes the holds that a checkout shows. Others have left its basket. @param {DOMStringMap} checkout */
export function noteCheckout({ notes = "[]", holdLeft }) {
  /** @type {Hold[]} */
  const shown = JSON.parse(notes).map((/** @type {Hold} */ hold) => ({ ...hold, until: Date.now() + Number(holdLeft), state: "held" }));
  const others = holds().filter((other) => shown.every((hold) => hold.id !== other.id && (isLive(other) || other.performance !== hold.performance)));
  for (const other of others) if (other.state === "held" && other.basket === shown[0]?.basket) other.state = "over";
  store([...shown, ...others]);
}

/**
 * Returns the draft of `checkout-draft.js` with the notes of its holds. Deletes it if they have expired or were forgotten.
 * @returns {{ notes: Hold[], values: Record<string, string> } | undefined}
 */
function readDraft() {
  try {
    const stored = JSON.parse(sessionStorage.getItem(DRAFT_KEY) ?? "null");
    const notes = holds().filter(({ id, until }) => stored?.holds.includes(id) && until > Date.now());
    if (notes.length > 0) return { notes, values: stored.values };
  } catch {
    // An unreadable draft is deleted too.
  }
  deleteDraft();
  return undefined;
}

function deleteDraft() {
  try {
    sessionStorage.removeItem(DRAFT_KEY);
  } catch {
    // Without storage there is no draft.
  }
}

/** Calls `listener` at once, and whenever a tab changes the notes. @param {() => void} listener */
export function watch(listener) {
  listeners.add(listener);
  listener();
}

function tell() {
  for (const listener of listeners) listener();
}

/** @param {Hold[]} all */
function store(all) {
  try {
    if (all.length === 0) localStorage.removeItem(KEY);
    else localStorage.setItem(KEY, JSON.stringify(all.slice(0, HOLDS_MAX)));
  } catch {
    // Without storage nobody is reminded; the hold is the same.
  }
  tell();
}

/** @param {string} selector */
function dataOf(selector) {
  const element = document.querySelector(selector);
  return element instanceof HTMLElement ? element.dataset : undefined;
}

function readPage() {
  const [checkout, booking] = [dataOf("[data-hold]"), dataOf("[data-ordered-hold]")];
  if (checkout) noteCheckout(checkout);
  if (booking) for (const id of booking.orderedHold.split(".")) amend(id, { state: "open" in booking ? "held" : "ordered" });
  if (dataOf("[data-code=hold-lapsed]")) amendBasket(location.pathname.split("/")[2], { state: "over" });
  const mayPayAgain = !booking || "open" in booking || dataOf("[data-testid=payment-pending]");
  if (!mayPayAgain && draft?.notes.some(({ id }) => booking.orderedHold.includes(id))) deleteDraft();
}

addEventListener("submit", ({ target, submitter, defaultPrevented }) => {
  if (defaultPrevented || !(target instanceof HTMLFormElement)) return;
  const [, page, id, step] = new URL(submitter?.getAttribute("formaction") ?? target.getAttribute("action") ?? "", location.href).pathname.split("/");
  if (page === "sign-out") {
    store([]);
    deleteDraft();
  }
  // Not only when the booking is shown: whoever closes the tab while paying must not be told to buy again.
  if (page === "checkout" && !step) amendBasket(id, { state: "ordered" });
  if (page === "checkout" && step === "release") {
    for (const released of (submitter?.dataset.holds ?? id).split(".")) amend(released, { state: "over" });
  }
});
addEventListener("storage", ({ key }) => (key === KEY || key === null) && tell());
addEventListener("pageshow", ({ persisted }) => persisted && tell());

readPage();
// A checkout has its own clock, and on the staff's pages somebody is at work.
if (!/^\/(checkout|till|door|organizer)\b/.test(location.pathname)) {
  watch(() => holds().some((hold) => hold.state === "held") && import("./bar.js").catch(() => {}));
}
