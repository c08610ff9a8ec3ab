/** Ticket codes: what they say, whether they are signed, and the name that each unseals. See node/services/src/tickets/codes.rs. */

/** @typedef {{keyNumber: number, ticket: string, counter: number, performance: string, office: string, serial: number, startsAtMs: number}} Claims */
/** @typedef {{from: number, to: number, category: number, serial: number}} TicketRun Consecutive ticket indices, inclusive. */
/** @typedef {{name: string, place: string, kind: string, seat_kind?: string, category: number, note: string, group?: TicketRun[]} & import("../office/booking-notes.js").Extras} Bearer */

export const TICKET_PREFIX = "MQ1.";
/** A ticket code at the end of the input. Stray key presses or an aborted scan may precede it. */
export const TICKET_CODE = /MQ1\.[\w-]{148}$/;
/** The ticket number that is printed under the QR code. */
export const TICKET_NUMBER = /^tkt_\w+$/i;
const BOOKING_NUMBER = /^[a-z\d]{1,7}[- ][a-z\d]{5,9}$/i;
const DOMAIN = "marquee ticket v1\0";
const CLAIMS_BYTES = 47;
const NONCE_BYTES = 12;
export const ID_DIGITS = "0123456789abcdefghjkmnpqrstvwxyz";

/** @type {(code: string) => Claims | undefined} What a code says, whoever wrote it. */
export function claimsOf(code) {
  if (code.search(TICKET_CODE) !== 0) return undefined;
  const bytes = decoded(code.slice(TICKET_PREFIX.length));
  if (bytes[0] !== 1) return undefined;
  /** @type {(from: number, to: number) => bigint} */
  const number = (from, to) => bytes.slice(from, to).reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  // An id has its venue's number behind six bytes of time, and that number makes the id of the venue's office (ledger/src/ids.rs).
  const venue = number(11, 15);
  return {
    keyNumber: Number(number(1, 5)),
    ticket: id("tkt", number(5, 21)),
    counter: Number(number(15, 20)),
    performance: id("prf", number(21, 37)),
    office: id("off", (venue << 48n) | (venue << 8n)),
    serial: Number(number(37, 41)),
    startsAtMs: Number(number(41, 47)),
  };
}

/** @type {(text: string) => "number" | "unreadable"} Why input that is not a ticket code cannot be checked. */
export function unreadableReason(text) {
  return TICKET_NUMBER.test(text) || BOOKING_NUMBER.test(text) ? "number" : "unreadable";
}

/** Whether this browser has Ed25519. None has on a page that came by plain http. */
export async function checksSignatures() {
  try {
    await crypto.subtle.generateKey("Ed25519", false, ["sign", "verify"]);
    return true;
  } catch {
    return false;
  }
}

/** @type {(code: string, publicKey: string | undefined) => Promise<boolean>} Of a code that has claims. */
export async function isSigned(code, publicKey) {
  if (!publicKey) return false;
  const bytes = decoded(code.slice(TICKET_PREFIX.length));
  const key = await crypto.subtle.importKey("raw", decoded(publicKey), "Ed25519", false, ["verify"]);
  const message = Uint8Array.of(...new TextEncoder().encode(DOMAIN), ...bytes.slice(0, CLAIMS_BYTES));
  return crypto.subtle.verify("Ed25519", key, bytes.slice(CLAIMS_BYTES), message);
}

/** @type {(code: string, findByTag: (tag: string) => string | undefined) => Promise<Bearer | undefined>} */
export async function bearerOf(code, findByTag) {
  const sealed = findByTag(await digestOf(`tag:${code}`));
  if (!sealed) return undefined;
  const bytes = decoded(sealed);
  const key = await crypto.subtle.importKey("raw", await sha256(`key:${code}`), "AES-GCM", false, ["decrypt"]);
  const plain = await crypto.subtle.decrypt({ name: "AES-GCM", iv: bytes.slice(0, NONCE_BYTES) }, key, bytes.slice(NONCE_BYTES));
  return JSON.parse(new TextDecoder().decode(plain));
}

/** @type {(text: string) => Promise<string>} The first 16 bytes of the SHA-256, in base64url. */
export async function digestOf(text) {
  return encoded(new Uint8Array(await sha256(text), 0, 16));
}

/** 128 random bits that name a scan or a request. */
export function randomKey() {
  return encoded(crypto.getRandomValues(new Uint8Array(16)));
}

/** @type {(prefix: string, bits: bigint) => string} */
function id(prefix, bits) {
  return `${prefix}_${bits.toString(32).padStart(26, "0").replace(/./g, (digit) => ID_DIGITS[parseInt(digit, 32)])}`;
}

/** @param {string} text */
function sha256(text) {
  return crypto.subtle.digest("SHA-256", new TextEncoder().encode(text));
}

/** @param {string} base64url */
function decoded(base64url) {
  return Uint8Array.from(atob(base64url.replaceAll("-", "+").replaceAll("_", "/")), (letter) => letter.charCodeAt(0));
}

/** @param {Uint8Array} bytes */
function encoded(bytes) {
  return btoa(String.fromCharCode(...bytes)).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}
