/** One till as its node knows it: rings things up, and gets receipts onto paper. */

import { Refused } from "../api.js";
import { make } from "../elements.js";
import { keep, kept } from "./connection.js";

/** @import { Office, Receipt, TillState } from "../office/shapes.js" */

/** How often the node is asked how the devices do. */
const LOOK_MS = 3_000;
/** How long a browser may need to begin saving or printing a file. */
const SAVING_MS = 60_000;

export class Till {
  #looks = 0;
  /** @type {?HTMLIFrameElement} */
  #frame = null;
  /** The reason why the last poll failed. @type {?Refused} */
  failure = null;
  onChange = () => {};

  /** @param {import("./connection.js").Connection} connection @param {Office} office @param {TillState} state */
  constructor(connection, office, state) {
    this.connection = connection;
    this.office = office;
    this.state = state;
    this.path = `/v1/tills/${state.id}`;
  }

  /** Receipts that this browser was to print, and could not fetch. @returns {number[]} */
  get missed() {
    return kept(`missed.${this.state.id}`) ?? [];
  }

  /** Whether this page came from the box office node that sells for the till. */
  get sellsOffline() {
    return Boolean(this.state.offline_node) && this.state.offline_node === document.body.dataset.boxOffice;
  }

  /** Whether a booking's card has yet to pay at this till. @param {string} booking its id */
  awaitsCard(booking) {
    return this.state.unpaid.some(({ sold, basket }) => sold && (basket?.parts ?? [sold]).some((part) => part.booking_id === booking));
  }

  /** Whether the clerk has a permission. The node checks it again. @param {string} permission */
  may(permission) {
    return this.office.permissions.includes(permission);
  }

  async watch() {
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
      if (!document.hidden) await this.look();
    }
  }

  async look() {
    const look = ++this.#looks;
    try {
      const state = await this.connection.read(this.path);
      if (look !== this.#looks) return;
      this.state = state;
      this.failure = null;
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      // The page begins with signing in, and says why.
      if ([401, 403].includes(error.status)) return location.reload();
      if (look !== this.#looks) return;
      this.failure = error;
    }
    this.onChange();
  }

  /** Prints a receipt that was just written, unless the node does or the clerk wants none. @param {Receipt} receipt */
  async deliver({ number, kind }) {
    if (this.state.has_printer || kind === "opening" || (kept("paperless") && kind !== "handout")) return;
    await this.print(number).catch((error) => {
      if (!(error instanceof Refused)) throw error;
      keep(`missed.${this.state.id}`, [...this.missed, number]);
      this.onChange();
    });
  }

  /** Prints through the browser; one that shows no PDF saves it. @param {number} number the receipt's */
  async print(number) {
    const file = await this.connection.file(`${this.path}/receipts/${number}/print.pdf`);
    // The frame has this page's origin, so a box office's response must not become markup in it.
    const pdf = new Blob([file], { type: "application/pdf" });
    keep(`missed.${this.state.id}`, this.missed.filter((missed) => missed !== number));
    // A browser that a program drives has nobody at its print dialog, and headless Chromium ends a page that prints a PDF.
    if (!navigator.pdfViewerEnabled || navigator.webdriver) return save(pdf, `till-${this.state.number}-receipt-${number}.pdf`);
    const before = this.#frame;
    setTimeout(() => {
      if (before) URL.revokeObjectURL(before.src);
      before?.remove();
    }, SAVING_MS);
    const frame = make("iframe", { class: "print-frame", src: URL.createObjectURL(pdf), inert: true, "aria-hidden": "true" });
    frame.addEventListener("load", () => {
      try {
        frame.contentWindow.print();
      } catch {
        // Some browsers keep their viewer from the page.
        save(pdf, `till-${this.state.number}-receipt-${number}.pdf`);
      }
    });
    document.body.append((this.#frame = frame));
  }

  /** Prints what waits for a printer through the browser instead. @param {number} number the receipt's */
  async printInstead(number) {
    await this.print(number);
    if (this.state.has_printer) await this.connection.call("DELETE", `${this.path}/receipts/${number}/print`);
    await this.look();
  }

  /** Saves a session's receipts up to this one. @param {Receipt} receipt */
  async export({ number, session }) {
    save(await this.connection.file(`${this.path}/receipts/${number}/session.csv`), `till-${this.state.number}-session-${session}.csv`);
  }
}

/** @param {Blob} file @param {string} name */
function save(file, name) {
  const href = URL.createObjectURL(file);
  make("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), SAVING_MS);
}
