/** The screen of a phone at work: its gate, the line, the count, the viewfinder, and the direction in which people pass. */

import { make } from "../elements.js";
import { formatNumber, t, texts } from "../texts.js";
import { Answer } from "./answer.js";
import { SERIES_BARCODE, hasOldBarcodes } from "./barcodes.js";
import { Camera } from "./camera.js";
import { TICKET_CODE, checksSignatures } from "./codes.js";
import { Failed } from "./client.js";
import { button, dotted, icon, notice, update, when } from "./components.js";
import { laterSlot } from "./gate.js";
import { keepPage, persist, stayAwake } from "./phone.js";
import { objections, stranded } from "./reports.js";
import { Search } from "./search.js";
import { settings } from "./settings.js";
import { SETUP_CODE } from "./setup.js";
import { listenToWedge, oncePerShowing } from "./wedge.js";

/** @import { Gate } from "./gate.js" */

/** More performances than these are counted, not named. */
const NAMED_MAX = 2;

export class Scanning {
  #gate;
  #answer;
  #leave;
  /** @type {Search | undefined} */
  #search;
  #isExit = false;
  #checksSignatures = true;
  /** @type {boolean | undefined} Unknown until the service worker has answered. */
  #isPageKept;
  #heading = make("div");
  #line = make("p", { class: "door-line", "data-testid": "line" });
  #notices = make("div", { class: "stack-s", role: "status", "data-testid": "notices" });
  #dates = make("ul", { "data-testid": "dates" });
  #counts = make("dl", { class: "door-counts", "data-testid": "counts" });
  #listAccessible = make("button", { type: "button", class: "link-button" }, t("door-accessible"));
  #menu = make("button", { class: "button quiet door-menu", "aria-label": t("door-settings"), onclick: () => this.#openSettings() }, icon("settings"));
  #undo = button(t("door-undo"), () => this.#undoLastScan());
  /** The result of the last undo, shown until the next scan or search. */
  #undoNotice = make("p", { role: "status", "data-testid": "undo-result" });
  #screen = make("div", { class: "door-screen", "data-testid": "scanning" });

  /**
   * @param {Gate} gate
   * @param {() => void} leave forgets the post
   */
  constructor(gate, leave) {
    this.#gate = gate;
    this.#leave = leave;
    this.#answer = new Answer(gate.lists, (tickets) => this.#scanAll(tickets));
  }

  /** @param {HTMLElement} main */
  async show(main) {
    const onCode = oncePerShowing((code, ...alternatives) => this.#scan(code, this.#isExit, alternatives));
    const search = new Search(this.#gate, onCode, (found, isExit) => (found.length > 1 ? this.#scanAll(found) : this.#scan(found[0], isExit)), () => this.#undoNotice.replaceChildren());
    this.#search = search;
    this.#listAccessible.onclick = () => search.listAccessible();
    const expectsBarcodes = () => hasOldBarcodes(this.#gate.lists);
    // Right after the setup, the camera still faces the setup code.
    const camera = new Camera((code) => SETUP_CODE.test(code) || onCode(code), expectsBarcodes);
    this.#screen.append(
      make("div", { class: "door-bar" }, this.#heading, this.#line, this.#menu),
      this.#notices,
      make("div", { class: "card stack-s door-tally" }, this.#dates, this.#counts, this.#listAccessible),
      search.results, camera.element,
      make("div", { class: "door-actions" }, this.#undoNotice, this.#undo, this.#directions(), search.form));
    main.append(this.#screen, this.#answer.element);
    const anyCode = new RegExp(`${TICKET_CODE.source}|${SERIES_BARCODE.source}`);
    listenToWedge(anyCode, onCode, { isExpected: expectsBarcodes, onEntered: (...texts) => search.submit(...texts) });
    stayAwake();
    persist();
    this.#gate.addEventListener("change", () => this.#draw());
    this.#draw();
    this.#checksSignatures = await checksSignatures();
    this.#isPageKept = await keepPage();
    this.#draw();
  }

  /** @type {(shown: Parameters<Gate["scan"]>[0], isExit: boolean, alternatives?: string[]) => Promise<void>} */
  #scan(shown, isExit, alternatives) {
    return this.#decide(async () => {
      const verdict = await this.#gate.scan(shown, isExit, alternatives);
      if (verdict.reason !== "later") this.#answer.show(verdict);
      else if (await this.#answer.confirmLater(verdict)) this.#answer.show(await this.#gate.scan(shown, isExit, alternatives, true));
    });
  }

  /** @param {import("./gate.js").Found[]} tickets */
  #scanAll(tickets) {
    const { lists } = this.#gate;
    const [{ performance, via }] = tickets;
    // The companions of a scanned ticket need no second confirmation.
    const isLater = !via && lists.isLaterSlot(performance);
    return this.#decide(async () => {
      if (isLater && !(await this.#answer.confirmLater(laterSlot(lists, performance)))) return;
      this.#answer.showAll(await this.#gate.scanAll(tickets));
    });
  }

  /** @param {() => Promise<void>} answer */
  async #decide(answer) {
    this.#answer.close();
    this.#undoNotice.textContent = "";
    this.#screen.dataset.asking = "true";
    await answer();
    this.#screen.dataset.asking = "false";
    await this.#search?.refresh();
  }

  async #undoLastScan() {
    const { lists, lastPassage } = this.#gate;
    const last = this.#gate.lastScan();
    if (!last) return;
    // A handheld scanner ends each code with Enter, which would press a focused button.
    this.#undo.blur();
    const ticket = lastPassage?.verdict.ticket;
    const what = last.scans.length > 1 ? t("door-let-all-in") : dotted(ticket?.name, ticket?.place);
    if (!confirm(t("door-undo-sure", { scan: dotted(last.isExit ? t("door-exit") : t("door-entry"), when(lists, last.atMs, "medium"), what, last.title, last.number) }))) return;
    try {
      await this.#gate.undo(last);
      this.#undoNotice.textContent = t("door-undone");
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      this.#undoNotice.textContent = error.code === "offline" ? t("door-failed-offline") : t("door-failed-other", { code: error.code });
    }
    // A failed undo may still have undone some scans of a group.
    await this.#search?.refresh();
  }

  #directions() {
    const sides = [false, true].map((isExit) => make("label", { "data-exit": String(isExit) },
      make("input", { type: "radio", name: "direction", checked: !isExit, onchange: () => (this.#isExit = isExit) }),
      isExit ? t("door-exit") : t("door-entry")));
    return make("div", { class: "door-directions", role: "radiogroup", "aria-label": t("door-direction") }, ...sides);
  }

  #openSettings() {
    const close = () => {
      panel.remove();
      this.#screen.hidden = false;
      this.#draw();
      this.#menu.focus();
    };
    const panel = settings(this.#gate, close, this.#leave);
    this.#screen.hidden = true;
    this.#screen.after(panel);
    panel.querySelector("h1")?.focus();
  }

  #draw() {
    const { lists, store, isAlone } = this.#gate;
    const { gate, office } = lists.post;
    const isReady = this.#isPageKept !== undefined && lists.asOfMs() !== undefined;
    const state = isAlone ? "alone" : isReady || lists.chosen().length === 0 ? "online" : "loading";
    Object.assign(this.#line.dataset, { state, unsent: this.#gate.unsent().length });
    this.#line.textContent = texts.word("door-line", state, {});
    update(this.#heading, make("h1", {}, gate || t("door-title")), make("small", { class: "soft" }, office.venue.name));
    update(this.#notices, ...this.#warnings(), ...objections(lists), ...stranded(store, office.id));
    this.#undo.hidden = !this.#gate.lastScan();
    this.#drawTally();
  }

  #warnings() {
    const { lists, isAlone } = this.#gate;
    const [asOfMs, count] = [lists.asOfMs(), this.#gate.unsent().length];
    const warnings = [];
    if (!isSecureContext) warnings.push(t("door-needs-https"));
    else if (!this.#checksSignatures) warnings.push(t("door-verdict-no-signatures-words"));
    else if (isAlone) warnings.push(asOfMs ? t("door-alone", { time: when(lists, asOfMs) }) : t("door-verdict-no-lists-words"));
    if (isSecureContext && this.#isPageKept === false) warnings.push(t("door-page-not-kept"));
    if (lists.store.isFailing()) warnings.push(t("door-storage-failing"));
    const lines = warnings.map((words) => make("p", {}, words));
    if (lists.line.isLapsed) {
      lines.push(make("p", {}, t("door-failed-lapsed")), make("a", { href: `/door?office=${lists.post.office.id}&again` }, t("door-sign-in-again")));
    }
    if (count > 0) lines.push(make("strong", {}, t("door-unsent", { count })));
    return lines.length > 0 ? [notice("warn", ...lines)] : [];
  }

  #drawTally() {
    const { lists, counts, isAlone } = this.#gate;
    const chosen = lists.chosen();
    const named = chosen.length > NAMED_MAX
      ? [make("li", {}, make("strong", {}, t("door-dates-count", { count: chosen.length })))]
      : chosen.map(({ title, hall, starts_at }) => {
        return make("li", {}, make("strong", {}, title), make("small", { class: "soft" }, dotted(when(lists, starts_at), hall)));
      });
    if (chosen.length === 0) named.push(make("li", { class: "door-bar" }, t("door-nothing-today"), button(t("door-choose"), () => this.#openSettings(), "")));
    update(this.#dates, ...named);
    // A phone that is alone does not know what the other gates do.
    this.#counts.hidden = isAlone || chosen.length === 0;
    this.#listAccessible.hidden = isAlone || !lists.post.office.may_search || !chosen.some((date) => date.has_accessible_seats);
    /** @type {(label: string, what: "admitted" | "inside" | "sold") => HTMLElement} */
    const figure = (label, what) => {
      const sum = chosen.reduce((sum, { id }) => sum + (counts.get(id)?.[what] ?? NaN), 0);
      return make("div", {}, make("dt", {}, label), make("dd", {}, Number.isNaN(sum) ? "–" : formatNumber(sum)));
    };
    update(this.#counts, figure(t("door-inside"), "inside"), figure(t("door-arrived"), "admitted"), figure(t("door-sold"), "sold"));
  }
}
