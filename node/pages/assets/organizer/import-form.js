/** The form and the result area that the import pages share. */

import { make } from "../elements.js";

/** @typedef {{line?: number, pointer: string, detail: string}} Note */

export const form = /** @type {HTMLFormElement} */ (document.getElementById("import-form"));
export const chooser = /** @type {HTMLInputElement} */ (document.getElementById("import-file"));
export const encoding = /** @type {HTMLSelectElement} */ (document.getElementById("import-encoding"));
export const output = document.getElementById("import-result");
const words = /** @type {HTMLTemplateElement} */ (document.getElementById("import-words")).content;

// A preview is valid only for the input that it was made from.
form.addEventListener("input", () => output.replaceChildren());

/** Returns the filled-in fields as query parameters. */
export function formParams() {
  /** @type {Record<string, string>} */
  const params = {};
  new FormData(form).forEach((value, name) => {
    if (String(value).trim()) params[name] = String(value).trim();
  });
  return params;
}

// The choice applies to one file.
chooser.addEventListener("input", () => {
  encoding.value = "";
});

/** Converts a text file to UTF-8 if the user chose its encoding. Otherwise the server detects it. @param {File} file @returns {Promise<Blob>} */
export async function withChosenEncoding(file) {
  if (!encoding.value || /\.xlsx$/i.test(file.name)) return file;
  const bytes = await file.arrayBuffer();
  const decoder = new TextDecoder(encoding.value, { fatal: /^utf-8$/i.test(encoding.value) });
  try {
    return new Blob([decoder.decode(bytes)]);
  } catch {
    throw new DOMException("The file is not UTF-8", "EncodingError");
  }
}

/** Explains why the chosen file could not be read. @param {Error} error @returns {Node} */
export function readFailure(error) {
  return notice(word(error.name === "EncodingError" ? "wrong-encoding" : "unreadable"));
}

/** Locks the form while `step` runs, and shows the elements that it returns. @param {() => Promise<Node[]>} step */
export async function run(step) {
  output.replaceChildren(make("p", { role: "status" }, word("busy")));
  form.inert = true;
  try {
    output.replaceChildren(...(await step()));
  } finally {
    form.inert = false;
    output.focus();
  }
}

/** @param {Note[]} notes */
export function noteList(notes) {
  const items = notes.map(({ line, pointer, detail }) => {
    const location = [line && `${word("line")} ${line}`, pointer].filter(Boolean).join(", ");
    return make("li", {}, location && `${location}: `, make("span", { lang: "en" }, detail));
  });
  return make("ul", { class: "stack-s small" }, ...items);
}

/** Returns a heading and a list, or nothing if the list is empty. @param {string} heading @param {Element} list */
export function section(heading, list) {
  return list.childElementCount > 0 ? [make("p", {}, make("strong", {}, word(heading))), list] : [];
}

/** @param {string} text @param {Node} [details] */
export function notice(text, details) {
  return make("div", { class: "notice bad stack-s", role: "alert" }, make("p", {}, text), details);
}

/** @param {string} name */
export function word(name) {
  return words.getElementById(name)?.textContent ?? name;
}
