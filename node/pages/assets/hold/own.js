/**
 * The holds made in this browser, known to all its tabs. Checkout and booking pages say what became of a hold, and this module, which
 * every page has, notes it; no page asks the node, so public pages stay the same for everybody. The notes prove nothing: the
 * checkout decides.
 */

/**
 * @typedef {object} Hold
 * @property {string} id
 * @property {string} performance
 * @property {string} title
 * @property {[string, string][]} seats ids with their concessions
 * @property {number} until when it lapses, by this device's clock
 * @property {"held" | "ordered" | "over"} state one that is held and whose time is up has lapsed unseen
 * @property {boolean} [isDismissed]
 */

const KEY = "marquee.holds";
const HOLDS_MAX = 8;
/** For so long after its end a hold's seats are offered again. */
const OFFERED_MS = 30 * 60_000;
/** @type {Set<() => void>} */
const listeners = new Set();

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
  if (checkout) {
    const { hold: id, performance, title, seats, holdLeft } = checkout;
    const others = holds().filter((other) => other.id !== id && (isLive(other) || other.performance !== performance));
    store([{ id, performance, title, seats: JSON.parse(seats), until: Date.now() + Number(holdLeft), state: "held" }, ...others]);
  }
  if (booking) amend(booking.orderedHold, { state: "open" in booking ? "held" : "ordered" });
  if (dataOf("[data-code=hold-lapsed]")) amend(location.pathname.split("/")[2], { state: "over" });
}

addEventListener("submit", ({ target, defaultPrevented }) => {
  if (defaultPrevented || !(target instanceof HTMLFormElement)) return;
  const [, page, id, step] = new URL(target.getAttribute("action") ?? "", location.href).pathname.split("/");
  if (page === "sign-out") store([]);
  // Not only when the booking is shown: whoever closes the tab while paying must not be told to buy again.
  if (page === "checkout" && step !== "extension") amend(id, { state: step === "release" ? "over" : "ordered" });
});
addEventListener("storage", ({ key }) => (key === KEY || key === null) && tell());
addEventListener("pageshow", ({ persisted }) => persisted && tell());

readPage();
// A checkout has its own clock, and at a till or a door somebody is at work.
if (!/^\/(checkout|till|door)\b/.test(location.pathname)) {
  watch(() => holds().some((hold) => hold.state === "held") && import("./bar.js").catch(() => {}));
}
