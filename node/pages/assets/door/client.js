/** Calls to the node that served the page. Unlike those of other pages they end in time, and never go to another node. */

const WAIT_MS_USUAL = 10_000;
/** The pauses before a rate-limited request is repeated. The first leaves a scan enough time for its response. */
const RETRY_PAUSES_MS = [250, 750];
const CSRF = 'meta[name="csrf-token"]';

/** @typedef {{body?: object, waitMs?: number, idempotencyKey?: string, method?: string}} Asking with a body, the method is POST */

/** A call that was refused, with the problem's code; or that got no answer from a node, with the code `offline`. */
export class Failed extends Error {
  constructor(code = "offline", status = 0) {
    super(code);
    this.code = code;
    this.isInvalid = status === 400 || status === 422;
    /** Whether the key or the account does not count at this office. A network's own sign-in page has no code, and is no such case. */
    this.isShutOut = code === "forbidden" || (status === 401 && code !== "offline");
  }
}

export class Line {
  /** Whether the account's session has run out. That is no revocation: a box office whose line is cut cannot renew one. */
  isLapsed = false;
  #proof;
  #csrf = document.querySelector(CSRF)?.getAttribute("content") ?? "";

  /** @param {{key?: string, isAccount?: boolean}} proof a member's key, the browser's session, or neither */
  constructor(proof) {
    this.#proof = proof;
  }

  /**
   * Resolves to the answer's JSON; rejects with `Failed`.
   * @param {string} path
   * @param {Asking} asking
   * @returns {Promise<any>}
   */
  async ask(path, asking = {}) {
    const signal = AbortSignal.timeout(asking.waitMs ?? WAIT_MS_USUAL);
    let response;
    try {
      response = await this.#send(path, asking, signal);
      if (this.#proof.isAccount && [401, 403].includes(response.status)) {
        // An exchange of tokens is not broken off when the scan cannot wait for it: its answer has the only good cookies.
        await Promise.race([this.#renewSession(), new Promise((resolve) => signal.addEventListener("abort", resolve))]);
        response = await this.#send(path, asking, signal);
      }
      // Without a key or session, this is a sign-in, whose limit lasts much longer.
      for (const pauseMs of this.#proof.key || this.#proof.isAccount ? RETRY_PAUSES_MS : []) {
        if (response.status !== 429) break;
        await new Promise((resolve) => setTimeout(resolve, pauseMs));
        response = await this.#send(path, asking, signal);
      }
      // A node that cannot reach the ledger answers from an old copy, which lacks the latest scans and keys.
      if (response.headers.get("warning")?.startsWith("110")) throw new Failed();
      if (response.ok) this.isLapsed = false;
      const answer = response.status === 204 ? null : await response.json();
      if (!response.ok) throw new Failed(answer.code, response.status);
      return answer;
    } catch (error) {
      if (this.#proof.isAccount && response?.status === 401) {
        this.isLapsed = true;
        throw new Failed("lapsed");
      }
      throw error instanceof Failed ? error : new Failed();
    }
  }

  /**
   * @param {string} path of a list, all pages of which are read
   * @param {Asking} [asking]
   */
  async all(path, asking) {
    return (await this.pages(path, asking)).flatMap((page) => page.items);
  }

  /** @type {(path: string, asking?: Asking) => Promise<any[]>} Reads all pages of a list. */
  async pages(path, asking) {
    const pages = [];
    for (let cursor = ""; ; ) {
      const page = await this.ask(`${path}${path.includes("?") ? "&" : "?"}limit=200${cursor}`, asking);
      pages.push(page);
      if (!page.next) return pages;
      cursor = `&cursor=${page.next}`;
    }
  }

  /** @type {(path: string, asking: Asking, signal: AbortSignal) => Promise<Response>} */
  #send(path, { body, idempotencyKey, method = body ? "POST" : "GET" }, signal) {
    const { key, isAccount } = this.#proof;
    const headers = new Headers({ accept: "application/json", "accept-language": document.documentElement.lang });
    if (key) headers.set("authorization", `Bearer ${key}`);
    if (isAccount) headers.set("x-csrf-token", this.#csrf);
    if (body) headers.set("content-type", "application/json");
    if (idempotencyKey) headers.set("idempotency-key", idempotencyKey);
    const credentials = isAccount ? "same-origin" : "omit";
    return fetch(path, { method, headers, body: JSON.stringify(body), credentials, cache: "no-store", signal });
  }

  /** Asking for a page exchanges the session's tokens; and a page that was kept may have the form token of an earlier session. */
  async #renewSession() {
    const response = await fetch("/door", { cache: "no-store", signal: AbortSignal.timeout(WAIT_MS_USUAL) });
    if (!response.ok) throw new Failed();
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    this.#csrf = page.querySelector(CSRF)?.getAttribute("content") ?? "";
  }
}
