/** Shows the basket on shop pages: its count in the header, and a bar with the time left or, once it has expired, a link back. */

import { sendForm, visit } from "../api.js";
import { announcer, make } from "../elements.js";
import { t } from "../texts.js";
import { clock } from "../words.js";
import { amend, amendBasket, holds, isLive, watch } from "./own.js";

/** @import { Hold } from "./own.js" */

const bar = make("aside", { class: "hold-bar", "aria-label": t("own-hold"), "data-testid": "held-reminder" });
const spoken = make("span", { class: "visually-hidden", "aria-live": "polite" });
const content = make("div");
const timer = make("span", { role: "timer" });
const badge = make("b", { "data-testid": "basket-count" });
const say = announcer(spoken);
let shown = "";
let ticking = 0;

bar.append(content, spoken);
watch(show);

/** Of several holds, the one that ends first; one that has lapsed only if no other is running. */
function show() {
  clearTimeout(ticking);
  const live = holds().filter(isLive);
  const count = live.reduce((sum, hold) => sum + (hold.count ?? 0), 0);
  badge.textContent = String(count);
  if (count === 0) badge.remove();
  else if (!badge.isConnected) document.querySelector(".basket-link")?.append(" ", badge);
  const open = holds().filter((hold) => hold.state === "held" && !hold.isDismissed);
  const hold = open.filter(isLive).sort((one, other) => one.until - other.until)[0] ?? open.find((ended) => !ended.isCard);
  if (!hold) return bar.remove();
  const left = hold.until - Date.now();
  const state = left > 0 ? "held" : "lapsed";
  const more = live.filter((other) => other.id !== hold.id && hold.basket && other.basket === hold.basket).length;
  // Only the time is written every second, so that a button keeps the focus.
  if (shown !== `${hold.id} ${state} ${more}`) {
    shown = `${hold.id} ${state} ${more}`;
    bar.dataset.state = state;
    content.replaceChildren(...(left > 0 ? running(hold, more) : lapsed(hold)), dismissal(hold));
    say(left > 0 ? "" : t("problem-hold-lapsed"));
  }
  timer.textContent = t("still-held", { left: clock(left) });
  if (!bar.isConnected) document.querySelector("main").before(bar);
  if (left > 0) ticking = window.setTimeout(show, (left % 1000) + 1);
}

/** @param {Hold} hold @param {number} more the number of other holds in its basket */
function running({ id, title }, more) {
  const release = async () => {
    // The policy of a confined box office's page blocks this request, so the checkout has to offer the release.
    document.addEventListener("securitypolicyviolation", ({ blockedURI }) => blockedURI.endsWith("/release") && visit(`/checkout/${id}`), { once: true });
    // Such a page may also have stored the id.
    const answer = await sendForm(`/checkout/${encodeURIComponent(id)}/release`).catch(() => undefined);
    if (!answer) say(t("no-connection"));
    else if (answer.ok || answer.status === 410) amend(id, { state: "over" });
    // Refused, so the seats may still be held: the checkout knows, and has a fresh form.
    else visit(`/checkout/${id}`);
  };
  return [
    make("p", {}, make("strong", {}, more > 0 ? t("basket-and-more", { title, count: more }) : title), timer),
    make("div", { class: "row" },
      make("a", { class: "button compact", href: `/checkout/${id}` }, t("go-to-checkout")),
      more > 0 ? "" : make("button", { type: "button", class: "link-button", onclick: release }, t("give-back"))),
  ];
}

/** @param {Hold} hold */
function lapsed({ performance, title }) {
  return [
    make("p", {}, make("strong", {}, title), t("problem-hold-lapsed")),
    make("div", { class: "row" }, make("a", { class: "button compact", href: `/performances/${performance}#again` }, t("own-hold-again"))),
  ];
}

/** @param {Hold} hold */
function dismissal({ id }) {
  return make("button", { type: "button", class: "hold-dismiss", "aria-label": t("dismiss"), onclick: () => amendBasket(id, { isDismissed: true }) }, "×");
}
