/**
 * The keys for what a clerk needs all the time. A handheld scanner types too, and must press nothing: a shortcut waits for an
 * instant, and is dropped with all that follows, Enter included, if letters come faster than fingers make them.
 */

import { kept } from "./connection.js";

/** Fingers roll over two or three keys with shorter gaps than this, but not over `BURST_MIN`. */
const GAP_MS = 40;
const BURST_MIN = 5;
/** A scanner may falter for so long, as before its Enter. */
const BURST_GAP_MS = 200;

/**
 * A key presses the button that names it in `aria-keyshortcuts`: in the topmost dialog, or else on the page.
 * @param {() => HTMLElement | undefined} usual the button for Enter, where that key means nothing else
 * @param {(presses: KeyboardEvent[]) => unknown} onScan receives the keys of a code that was scanned while no dialog was open
 */
export function listenToKeys(usual, onScan) {
  siftLetters(onScan);
  document.addEventListener("keydown", (event) => {
    // An Enter that is held down would confirm the dialog that it opens.
    if (event.repeat && event.key === "Enter") event.preventDefault();
    if ((event.defaultPrevented && event.key !== "Escape") || !isPlain(event) || !takesShortcuts(event.key)) return;
    const isUsual = event.key === "Enter" && !topDialog() && !document.activeElement?.matches("button, a");
    const pressed = isUsual ? usual() : buttonFor(event.key);
    if (!pressed) return;
    event.preventDefault();
    pressed.click();
  });
}

/** @param {(presses: KeyboardEvent[]) => unknown} onScan */
function siftLetters(onScan) {
  /** @type {string[]} */
  const held = [];
  let [letters, lastMs, timer, field, before] = [0, -Infinity, 0, typedInto(), ""];
  /** @type {KeyboardEvent[]} */
  let presses = [];
  const release = () => {
    for (const letter of held.splice(0)) {
      // Unlike setting a value, this minds the selection and the length of any type of field.
      if (!takesShortcuts(letter)) document.execCommand("insertText", false, letter);
      else buttonFor(letter)?.click();
    }
  };
  addEventListener("keydown", (event) => {
    if (!isPlain(event) || ["Shift", "CapsLock", "AltGraph"].includes(event.key)) return;
    clearTimeout(timer);
    const isLetter = event.key.length === 1;
    const gapMs = event.timeStamp - lastMs;
    lastMs = event.timeStamp;
    if (letters >= BURST_MIN ? gapMs > BURST_GAP_MS : gapMs > GAP_MS || !isLetter) {
      release();
      [letters, field, before] = [0, typedInto(), typedInto()?.value ?? ""];
      presses = [];
    }
    if (isLetter) presses.push(event);
    // A booking's number may be scanned into the search.
    if (isLetter && field?.name !== "q") letters++;
    if (letters >= BURST_MIN) {
      held.length = 0;
      event.preventDefault();
      event.stopPropagation();
      if (field && field.value !== before) {
        field.value = before;
        field.dispatchEvent(new Event("input", { bubbles: true }));
      }
      if (["Enter", "Tab"].includes(event.key)) {
        if (presses.length > 0 && !topDialog()) onScan(presses);
        presses = [];
      }
    } else if (isLetter && (held.length > 0 || (takesShortcuts(event.key) && buttonFor(event.key)))) {
      event.preventDefault();
      held.push(event.key);
      timer = window.setTimeout(release, GAP_MS);
    } else if (topDialog()?.contains(/** @type {Node} */ (event.target)) === false) {
      // The key belongs to the dialog that a released letter has just opened, not to the map behind it.
      event.stopPropagation();
    }
  }, { capture: true });
}

/** @param {KeyboardEvent} event */
function isPlain(event) {
  return Boolean(event.key) && !(event.repeat || event.ctrlKey || event.metaKey || event.altKey);
}

/** A quantity takes only digits, so the other keys stay shortcuts there. @param {string} key */
function takesShortcuts(key) {
  const field = typedInto();
  return (!field || (field.matches(".stepper input") && !/\d/.test(key))) && !kept("keyless");
}

function typedInto() {
  const focused = document.activeElement;
  // The focus may linger in a dialog that has just closed.
  return (focused instanceof HTMLInputElement || focused instanceof HTMLTextAreaElement) && !focused.closest("dialog:not([open])") ? focused : null;
}

function topDialog() {
  return [...document.querySelectorAll("dialog[open]")].at(-1);
}

/** @param {string} key */
function buttonFor(key) {
  const name = key.length === 1 ? key.toUpperCase() : key;
  return [...(topDialog() ?? document.body).querySelectorAll("button")].find((one) => one.getAttribute("aria-keyshortcuts") === name && one.offsetParent);
}
