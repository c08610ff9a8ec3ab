/**
 * The till's calls to the node that its page came from, and to no other.
 *
 * A clerk's key is sent without cookies, so an account's expired session in the same browser is never in the way. What must happen
 * once is written down with its idempotency key before it is sent, and repeated, also after a reload, until the node has answered.
 */

import { Refused } from "../api.js";
import { dialog, readFirst } from "../office/forms.js";
import { language, t } from "../texts.js";

/** @typedef {{path: string, body: object, key: string, by: string, at: number}} Unanswered */

/** Longer than the node waits for a card terminal. */
const ANSWER_MS = 10_000;
/** An account's home may be behind the line that is cut. */
const SESSION_MS = 4_000;
const AGAIN_MS = 1_000;
/** After so long the customer has left, and a sale that never arrived is not to be made any more. */
const REPEATED_MS = 15 * 60_000;

/** What this browser keeps for tills. @param {string} name */
export function kept(name) {
  try {
    return JSON.parse(localStorage.getItem(`marquee.till.${name}`) ?? "null");
  } catch {
    return null;
  }
}

/** @param {string} name @param {unknown} value null forgets it */
export function keep(name, value) {
  try {
    if (value === null) localStorage.removeItem(`marquee.till.${name}`);
    else localStorage.setItem(`marquee.till.${name}`, JSON.stringify(value));
  } catch {
    // Without storage the till sells all the same, and a reload begins with signing in.
  }
}

/** Returns a new idempotency key. */
export function requestKey() {
  return crypto.getRandomValues(new Uint32Array(4)).join("-");
}

export class Connection {
  /** The form token of the browser's account. */
  #csrf = "";
  /** The name or account of who works here. */
  worker = "";

  /** @param {?string} office its id */
  constructor(office) {
    this.office = office;
    /** @type {?string} */
    this.key = kept(`key.${office}`);
  }

  /** @param {string} name @param {string} password */
  async signIn(name, password) {
    const response = await this.#fetch("POST", `/v1/offices/${this.office}/shifts`, { name, password }, {}, "omit");
    this.key = (await response.json()).key;
    keep(`key.${this.office}`, this.key);
  }

  /** The key is forgotten here even if the node does not hear of it. */
  async signOut() {
    await this.call("DELETE", `/v1/offices/${this.office}/keys/current`).catch(() => {});
    this.forgetKey();
  }

  forgetKey() {
    this.key = null;
    keep(`key.${this.office}`, null);
  }

  /** Lists the offices of this box office node. It needs no sign-in and no internet. */
  async localOffices() {
    return (await (await this.#fetch("GET", "/v1/local-offices", undefined, {}, "omit")).json()).items;
  }

  /** @param {string} path */
  read = (path) => this.call("GET", path);

  /** @param {string} method @param {string} path @param {object} [body] @param {string} [key] its idempotency key */
  async call(method, path, body, key) {
    const response = await this.#send(method, path, body, key);
    return response.status === 204 ? null : response.json().catch(offline);
  }

  /** @param {string} path */
  async file(path) {
    return (await this.#send("GET", path)).blob().catch(offline);
  }

  /**
   * Posts what must happen once. Refused as `unanswered` if nobody knows whether it did.
   * @param {string} till @param {string} path @param {object} body
   */
  once(till, path, body) {
    const request = { path, body, key: requestKey(), by: this.key ?? this.worker, at: Date.now() };
    keep(`unanswered.${till}`, request);
    return this.#insist(till, request, false);
  }

  /** The answer to what `once` had sent before the page was loaded; null if there is no such thing. @param {string} till */
  async resume(till) {
    const request = kept(`unanswered.${till}`);
    return request && this.#insist(till, request, true);
  }

  /** @param {string} till @param {Unanswered} request @param {boolean} mayHaveArrived */
  async #insist(till, { path, body, key, by, at }, mayHaveArrived) {
    let [waiting, isSettled] = [/** @type {?HTMLDialogElement} */ (null), true];
    try {
      // Idempotency keys are their sender's own: from another one, the same request would be a second sale.
      while (by === (this.key ?? this.worker) && Math.abs(Date.now() - at) < REPEATED_MS && waiting?.open !== false) {
        try {
          return await this.call("POST", path, body, key);
        } catch (error) {
          if (!(error instanceof Refused)) throw error;
          // Who is turned away has not heard what became of an earlier attempt. The next one to sign in is told so.
          isSettled = !(mayHaveArrived && [401, 403].includes(error.status) && !["permission-required", "guest-consent-required"].includes(error.code));
          if (!isSettled) break;
          if (error.status < 500 && ![0, 408, 429].includes(error.status)) throw error;
        }
        mayHaveArrived = true;
        waiting ??= dialog(t("till-waiting"), [readFirst(t("till-waiting-words"))], { leave: t("till-stop-waiting") });
        await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
      }
      throw new Refused({ code: "unanswered" }, 0);
    } finally {
      waiting?.close();
      if (isSettled) keep(`unanswered.${till}`, null);
    }
  }

  /** @param {string} method @param {string} path @param {object} [body] @param {string} [key] */
  async #send(method, path, body, key) {
    const headers = key ? { "idempotency-key": key } : {};
    if (this.key) return this.#fetch(method, path, body, { ...headers, authorization: `Bearer ${this.key}` }, "omit");
    const asAccount = () => this.#fetch(method, path, body, { ...headers, "x-csrf-token": this.#csrf }, "same-origin");
    try {
      return await asAccount();
    } catch (error) {
      if (!(error instanceof Refused) || !["token-expired", "csrf-token-wrong"].includes(error.code)) throw error;
      const session = await fetch("/session", { signal: AbortSignal.timeout(SESSION_MS) }).catch(() => null);
      if (!session?.ok) throw error;
      this.#csrf = session.headers.get("x-csrf-token") ?? "";
      return asAccount();
    }
  }

  /** @param {string} method @param {string} path @param {object | undefined} body @param {object} more headers @param {RequestCredentials} credentials */
  async #fetch(method, path, body, more, credentials) {
    const headers = { "accept-language": language, ...(body && { "content-type": "application/json" }), ...more };
    const signal = AbortSignal.timeout(ANSWER_MS);
    const response = await fetch(path, { method, headers, credentials, signal, cache: "no-store", body: JSON.stringify(body) }).catch(offline);
    if (!response.ok) throw new Refused(await response.json().catch(() => ({})), response.status);
    return response;
  }
}

/** @returns {never} */
function offline() {
  throw new Refused({ code: "offline" }, 0);
}
