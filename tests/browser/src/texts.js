/** What pages say: the texts of the languages, and what somebody reads of a page. */

import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

const TEXTS = resolve(import.meta.dirname, "../../../node/texts/languages");

/** The sentences of a language that another one says otherwise. */
export function sentences(language, unlike) {
  const others = new Set(lines(unlike));
  return lines(language).filter((said) => said.length > 8 && said.includes(" ") && !/[{[]/.test(said) && !others.has(said));
}

function lines(language) {
  const folder = join(TEXTS, language);
  const texts = readdirSync(folder).map((name) => readFileSync(join(folder, name), "utf8"));
  return texts.flatMap((text) => text.split("\n")).flatMap((line) => / = (.+)$/.exec(line)?.[1] ?? []);
}

/**
 * Returns the lowercase words of a text, without URLs, e-mail addresses and codes.
 * @param {string} text
 * @returns {string[]}
 */
export function words(text) {
  return text.replace(/\S*(:\/\/|@|_|\d)\S*/g, " ").toLowerCase().match(/\p{L}+/gu) ?? [];
}

/**
 * Returns the words that a language's messages show.
 * @param {string} language
 */
export function vocabulary(language) {
  const folder = join(TEXTS, language);
  const source = readdirSync(folder).map((name) => readFileSync(join(folder, name), "utf8")).join("\n");
  // Comments, keys, variant names and variables.
  return new Set(words(source.replace(/^#.*|^[\w-]+ *=|^ +\*?\[[\w-]+\]|\$[\w-]+/gm, " ")));
}

/** All that a page says: what is seen, what is read out, and what stands in empty fields. */
export function said(page) {
  return page.evaluate(() => {
    const named = [...document.querySelectorAll("[aria-label], [placeholder], [title], [alt]")];
    const names = named.flatMap((element) => ["aria-label", "placeholder", "title", "alt"].map((name) => element.getAttribute(name) ?? ""));
    const hidden = [...document.querySelectorAll("option, .visually-hidden, noscript")].map((element) => element.textContent);
    return [document.title, document.body.innerText, ...names, ...hidden].join("\n");
  });
}
