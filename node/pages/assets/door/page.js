/**
 * The scanner page. A phone without a post is set up (setup.js); one with a post scans (scanning.js).
 *
 * Codes come from the camera (camera.js, qr.js) or a keyboard (wedge.js, readings.js) and go to the gate (gate.js), which asks the
 * ledger or decides alone (offline.js) by the lists that it took along (lists.js, store.js) and the ledger's time (clock.js). Whenever the post
 * changes the page is loaded anew, which needs no node (worker.js): nothing of the former post stays in memory.
 *
 * For tests, `line` has `data-state` (`loading`, `online`, `alone`) and `data-unsent`; `answer` has `data-verdict` and `data-alone`.
 */

import { isSafariTab, make } from "../elements.js";
import { learn, t } from "../texts.js";
import { loadDecoder } from "./camera.js";
import { Clock } from "./clock.js";
import { Gate } from "./gate.js";
import { Line } from "./client.js";
import { Lists, dropPost } from "./lists.js";
import { button, notice } from "./components.js";
import { takeOver } from "./phone.js";
import { Scanning } from "./scanning.js";
import { SETUP_CODE, Setup } from "./setup.js";
import { openStore } from "./store.js";

const main = /** @type {HTMLElement} */ (document.getElementById("main"));

await learn("door-");
addEventListener("hashchange", () => location.reload());
if (location.search === "?elsewhere") halt(t("door-elsewhere"));
else {
  await begin().catch((error) => {
    reportError(error);
    halt(t("door-verdict-broken-words"));
  });
}

async function begin() {
  const code = SETUP_CODE.exec(location.hash)?.[0];
  history.replaceState(null, "", location.pathname + location.search);
  await takeOver(() => location.replace("/door?elsewhere"));
  const [store, clock] = [await openStore(), new Clock()];
  const [post] = store.posts.all();
  const setup = new Setup(store, clock);
  // A setup code works only once, so it must not be used up before the page is on the Home Screen.
  if (!post && isSafariTab()) {
    await store.write(() => dropPost(store));
    return setup.show(main, code);
  }
  // Anybody can hold a link before a phone: it ends no post unasked.
  if (code && (!post || confirm(t("door-setup-again"))) && (await setup.redeem(code))) return;
  // Signing out also leads to `?office=`, so only `start` selects the venue.
  const query = new URLSearchParams(location.search);
  const office = query.has("start") && document.body.dataset.signedIn === "true" ? query.get("office") : null;
  if (office && office !== post?.office.id && (!post || confirm(t("door-setup-again"))) && (await setup.start(office))) return;
  if (post && query.has("again")) {
    setup.show(main);
    return main.append(button(t("door-resume"), () => location.replace("/door")));
  }
  if (post) {
    // The phone may be offline by the time that its camera starts.
    await loadDecoder();
    main.append(setup.problem);
    return work(new Lists(post, store, new Line(post.proof), clock));
  }
  // A list may have arrived between the end of a post and the end of its page.
  await store.write(() => dropPost(store));
  setup.show(main);
}

/** @param {Lists} lists */
function work(lists) {
  const { store, post } = lists;
  const gate = new Gate(lists);
  const leave = async (why = {}) => {
    gate.stop();
    await store.write(() => dropPost(store));
    location.replace(`/door?${new URLSearchParams({ office: post.office.id, ...why })}`);
  };
  gate.addEventListener("shutout", () => leave({ ended: post.office.duty }));
  for (const change of ["online", "offline"]) addEventListener(change, gate.pulse);
  gate.pulse();
  gate.refresh();
  return new Scanning(gate, leave).show(main);
}

/** @param {string} why */
function halt(why) {
  main.replaceChildren(make("h1", {}, t("door-title")), notice("warn", why), button(t("door-resume"), () => location.replace("/door"), ""));
}
