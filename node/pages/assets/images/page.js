/** The pictures of an event or a venue: takes files and addresses, and keeps the cards as the API has them. */

import { call } from "../api.js";
import { make } from "../elements.js";
import { Card, reason, word } from "./card.js";

/** A photo above this is scaled down before it is sent: a phone's line would not carry it in time. */
const SENT_WHOLE_BYTES_MAX = 4 << 20;
/** Twice the widest picture that is served. */
const SENT_WIDTH = 3840;

const album = /** @type {HTMLElement} */ (document.querySelector(".album"));
const list = document.getElementById("album-cards");
const notices = document.getElementById("album-notices");
const chooser = /** @type {HTMLInputElement} */ (document.getElementById("album-files"));
const address = /** @type {HTMLInputElement} */ (document.getElementById("album-url"));
const { api, bytesMax } = album.dataset;

/** @type {Map<string, Card>} By hash, in the order of the gallery. */
let cards = new Map();
let unfinished = 0;
// Edits do not wait for uploads.
const [edits, uploads] = [queue(), queue()];

/** Runs jobs one after the other, so that the last thing done is the last thing saved. */
function queue() {
  let last = Promise.resolve();
  return (/** @type {() => Promise<void>} */ job) => {
    unfinished += 1;
    const done = last.then(job).finally(() => (unfinished -= 1));
    last = done.catch(() => {});
    return done;
  };
}

/** Cards that stay keep their elements, and with them what is being typed. */
async function refresh() {
  /** @type {{items: import("./card.js").Picture[]}} */
  const { items } = await call("GET", api);
  const [before, focused] = [cards, /** @type {HTMLElement} */ (document.activeElement)];
  cards = new Map(items.map((picture) => [picture.hash, before.get(picture.hash) ?? new Card(picture, actionsOf(picture.hash))]));
  for (const [hash, card] of before) if (!cards.has(hash)) card.element.remove();
  items.forEach((picture, place) => {
    const card = cards.get(picture.hash);
    card.show(picture, place, items.length);
    if (list.children[place] !== card.element) list.insertBefore(card.element, list.children[place] ?? null);
  });
  if (focused !== document.activeElement) (focused.isConnected ? focused : document.getElementById("album-choose")).focus();
  album.dataset.ready = "true";
}

/**
 * @param {string} hash
 * @returns {import("./card.js").Actions}
 */
function actionsOf(hash) {
  return {
    describe: (patch) => edits(() => call("PATCH", `${api}/${hash}`, patch).then(refresh)),
    remove: () => edits(() => call("DELETE", `${api}/${hash}`).then(refresh)),
    move: (by) =>
      edits(() => {
        const hashes = [...cards.keys()];
        const place = hashes.indexOf(hash);
        hashes.splice(Math.max(0, place + by), 0, ...hashes.splice(place, 1));
        return call("PUT", `${api}/order`, { hashes }).then(refresh);
      }),
  };
}

/**
 * Adds a picture, with a notice of its own; resolves to whether it is there.
 * @param {string} name
 * @param {() => Promise<void>} send
 */
async function add(name, send) {
  if (unfinished === 0) notices.replaceChildren();
  const state = make("span", {}, word("adding"));
  const notice = notices.appendChild(make("p", { class: "notice" }, make("b", {}, name), " ", state));
  try {
    await uploads(send);
    await edits(refresh);
    state.textContent = word("added");
    notice.classList.add("good");
    return true;
  } catch (error) {
    state.textContent = reason(error);
    notice.classList.add("bad");
    return false;
  }
}

/** @param {FileList} files */
function upload(files) {
  for (const file of files) {
    add(file.name, async () => {
      // What the browser cannot read, the node may; or it says why not.
      const body = await lightened(file).catch(() => file);
      if (body.size > Number(bytesMax)) throw new Error(word("body-too-large"));
      await call("POST", api, body);
    });
  }
}

/** @param {File} file */
async function lightened(file) {
  if (file.type !== "image/jpeg" || file.size <= SENT_WHOLE_BYTES_MAX) return file;
  const photo = await createImageBitmap(file);
  const scale = Math.min(1, SENT_WIDTH / Math.max(photo.width, photo.height));
  const canvas = new OffscreenCanvas(Math.round(photo.width * scale), Math.round(photo.height * scale));
  const pen = canvas.getContext("2d");
  pen.imageSmoothingQuality = "high";
  pen.drawImage(photo, 0, 0, canvas.width, canvas.height);
  photo.close();
  return canvas.convertToBlob({ type: "image/jpeg", quality: 0.9 });
}

document.getElementById("album-choose").addEventListener("click", () => chooser.click());
chooser.addEventListener("change", () => {
  upload(chooser.files);
  chooser.value = "";
});
document.getElementById("album-import").addEventListener("submit", async (event) => {
  event.preventDefault();
  const typed = address.value;
  const url = typed.includes("://") ? typed.trim() : `https://${typed.trim()}`;
  if ((await add(url, () => call("POST", `${api}/imports`, { url }))) && address.value === typed) address.value = "";
});
// The whole page takes files: one that is dropped beside the field would replace the page.
for (const name of /** @type {const} */ (["dragover", "dragleave", "drop"])) {
  document.addEventListener(name, (event) => {
    if (!event.dataTransfer.types.includes("Files")) return;
    event.preventDefault();
    album.classList.toggle("dragged-over", name === "dragover");
    if (name === "drop") upload(event.dataTransfer.files);
  });
}
// Word processors copy a picture of the text along with it.
document.addEventListener("paste", (event) => event.target instanceof HTMLInputElement || upload(event.clipboardData.files));
addEventListener("beforeunload", (event) => {
  if (unfinished > 0 && album.dataset.ready) event.preventDefault();
});

edits(refresh).catch((error) => notices.append(make("p", { class: "notice bad" }, reason(error))));
