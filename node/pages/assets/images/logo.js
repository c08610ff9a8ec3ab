/** Uploads or removes an organization's logo, and reloads the page to show the result. */

import { call } from "../api.js";
import { make } from "../elements.js";
import { reason, word } from "./card.js";

const { api, bytesMax } = document.getElementById("logo").dataset;
const chooser = /** @type {HTMLInputElement} */ (document.getElementById("logo-file"));

/**
 * @param {string} text
 * @param {string} classes
 */
function showStatus(text, classes) {
  document.getElementById("logo-status").replaceChildren(make("p", { class: classes }, text));
}

/**
 * @param {"PUT" | "DELETE"} method
 * @param {File} [file]
 */
async function save(method, file) {
  try {
    if (file && file.size > Number(bytesMax)) throw new Error(word("body-too-large"));
    if (file) showStatus(word("adding"), "notice");
    await call(method, api, file);
    location.reload();
  } catch (error) {
    showStatus(reason(error), "notice bad");
  }
}

document.getElementById("logo-choose").addEventListener("click", () => chooser.click());
document.getElementById("logo-remove")?.addEventListener("click", () => confirm(word("remove")) && save("DELETE"));
chooser.addEventListener("change", () => {
  const [file] = chooser.files;
  if (file) save("PUT", file);
  chooser.value = "";
});
