/** How a phone gets its post: by a device's set-up code, a clerk's password, or the account that is signed in. */

import { isSafariTab, make } from "../elements.js";
import { known, t, texts } from "../texts.js";
import { Camera } from "./camera.js";
import { randomKey } from "./codes.js";
import { Failed, Line } from "./client.js";
import { dropPost, readOffice } from "./lists.js";
import { button, field, form, languages, notice } from "./components.js";
import { stranded } from "./reports.js";
import { listenToWedge, oncePerShowing } from "./wedge.js";

/** @import { Clock } from "./clock.js" */
/** @import { Post } from "./lists.js" */
/** @import { Store } from "./store.js" */

/** Alone, or at the end of an address. */
export const SETUP_CODE = /mqk\.(off_\w{26})\.\d+\.[0-9a-f]{32}/;

export class Setup {
  #store;
  #clock;
  #isBusy = false;
  /** @type {HTMLElement} */
  problem = make("div", { role: "alert", "data-testid": "problem" });

  /**
   * @param {Store} store
   * @param {Clock} clock
   */
  constructor(store, clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /**
   * Resolves to whether the phone has its post, and the page is loading anew.
   * @param {string} text with a set-up code in it
   */
  redeem(text) {
    return this.#attempt(async () => {
      const [code, office] = SETUP_CODE.exec(text) ?? [];
      if (!code || !office) throw new Failed("no-code");
      // The code counts once. If the answer is lost, only the same request gets the key again.
      const { setups, write } = this.#store;
      const idempotencyKey = setups.rows.get(code) ?? randomKey();
      await write(() => [setups.put(code, idempotencyKey)]);
      const { key } = await new Line({}).ask(`/v1/offices/${office}/keys`, { body: { code }, idempotencyKey });
      await this.#takePost(office, { key });
    });
  }

  /**
   * Starts scanning with the signed-in account. Resolves like `redeem`.
   * @param {string} office
   */
  start(office) {
    return this.#attempt(() => this.#takePost(office, { isAccount: true }));
  }

  /**
   * @param {HTMLElement} main
   * @param {string} [code] an unused setup code from the link
   */
  show(main, code) {
    const query = new URLSearchParams(location.search);
    const [office, ended] = [query.get("office"), query.get("ended")];
    const onCode = oncePerShowing((text) => this.redeem(text));
    if (ended) this.problem.append(notice("bad", ended === "scanner" ? t("door-revoked") : t("door-shift-over")));
    const device = form({ class: "card stack" }, (fields) => this.redeem(String(fields.get("code"))),
      make("div", { class: "stack-s" }, make("h2", {}, t("door-setup")), make("p", { class: "soft" }, t("door-setup-hint"))),
      new Camera(onCode).element,
      make("div", { class: "door-search" },
        field(t("door-setup-code"), { name: "code", value: code, required: true, autocomplete: "off", autocapitalize: "off", spellcheck: "false" }),
        make("button", { class: "button quiet" }, t("door-setup-go"))));
    const ways = [office ? this.#clerk(office) : this.#localOffices(), device];
    if (ended === "scanner" || code) ways.reverse();
    if (document.body.dataset.signedIn === "true") {
      ways.unshift(this.#offices());
    } else {
      ways.push(make("p", {}, make("a", { href: "/sign-in?then=/door" }, t("door-with-account"))));
      if (document.body.dataset.boxOffice === "true") ways.push(make("p", { class: "soft" }, t("door-account-needs-internet")));
    }
    if (isSafariTab()) {
      ways.unshift(make("p", { class: "notice warn", "data-testid": "home-screen" }, t("door-home-screen")));
      // The installed app starts at this URL.
      history.replaceState(null, "", office ? `/door?${new URLSearchParams({ office })}` : "/door");
    }
    main.append(make("div", { class: "stack door-setup", "data-testid": "setup" },
      make("div", {}, make("p", { class: "door-brand" }, "Marquee"), make("h1", {}, t("door-title"))),
      this.problem, ...stranded(this.#store), ...ways, languages()));
    listenToWedge(SETUP_CODE, onCode);
  }

  /** On a box office node, offers the clerk's sign-in for each of its venues. Elsewhere it stays hidden. */
  #localOffices() {
    const forms = make("div", { class: "stack", hidden: true });
    if (document.body.dataset.boxOffice !== "true") return forms;
    new Line({}).ask("/v1/local-offices").then(({ items }) => {
      const offices = items.filter((office) => !office.branch);
      const links = offices.map(({ id, venue }) => make("a", { class: "button quiet", href: `/door?office=${id}` }, venue.name));
      forms.append(offices.length === 1 ? this.#clerk(offices[0].id) : make("div", { class: "card stack-s" }, make("h2", {}, t("door-venues")), ...links));
      forms.hidden = offices.length === 0;
    }, (error) => this.problem.append(explained(error)));
    return forms;
  }

  /** @param {string} office */
  #clerk(office) {
    const signIn = (/** @type {FormData} */ fields) => this.#attempt(async () => {
      const asking = { body: Object.fromEntries(fields), idempotencyKey: randomKey() };
      const { key } = await new Line({}).ask(`/v1/offices/${encodeURIComponent(office)}/shifts`, asking);
      await this.#takePost(office, { key });
    });
    return form({ class: "card stack" }, signIn,
      make("h2", {}, t("door-clerk")),
      field(t("door-clerk-name"), { name: "name", required: true, maxlength: 100, autocomplete: "username" }),
      field(t("door-clerk-password"), { name: "password", type: "password", required: true, autocomplete: "current-password" }),
      make("button", { class: "button" }, t("door-clerk-go")));
  }

  #offices() {
    const proof = { isAccount: true };
    const card = make("div", { class: "card stack-s" }, make("h2", {}, t("door-venues")));
    new Line(proof).all("/v1/offices").then((offices) => {
      card.append(...offices.map(({ id, venue }) => button(venue.name, () => this.start(id))));
      if (offices.length === 0) card.append(make("p", { class: "soft" }, t("door-venues-none")));
    }, (error) => card.append(explained(error)));
    return card;
  }

  /** @type {(id: string, proof: Post["proof"]) => Promise<void>} */
  async #takePost(id, proof) {
    const store = this.#store;
    const { office, dates } = await readOffice(new Line(proof), id, this.#clock);
    if (office.branch) throw new Failed("forbidden");
    const former = store.posts.rows.get(office.id);
    const post = { picked: [], ...former, proof, office, dates, gate: office.gate || former?.gate || "" };
    // The node lets only its author undo a scan.
    if (former?.office.you !== office.you) delete post.lastScan;
    // Manifests are made for a gate.
    const keepsLists = former?.gate === post.gate;
    await store.write(() => [...(keepsLists ? [] : dropPost(store)), ...store.setups.drop(), store.posts.put(office.id, post)]);
    location.replace("/door");
  }

  /** @param {() => Promise<void>} work */
  async #attempt(work) {
    if (this.#isBusy) return false;
    this.#isBusy = true;
    this.problem.replaceChildren();
    try {
      await work();
      return true;
    } catch (error) {
      this.#isBusy = false;
      this.problem.append(explained(error));
      this.problem.scrollIntoView({ block: "nearest" });
      return false;
    }
  }
}

/** @param {unknown} error */
function explained(error) {
  if (!(error instanceof Failed)) return notice("bad", t("door-verdict-broken-words"));
  const { code } = error;
  return notice("bad", texts.word("door-failed", known(`door-failed-${code}`) ? code : "other", { code }));
}
