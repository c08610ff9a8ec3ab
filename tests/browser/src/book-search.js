/** Types queries into the search of the built manual. `tests/run book` builds it into `target/book`, and runs this. */

import assert from "node:assert/strict";
import { after, test } from "node:test";

import { openBrowser } from "./browser.js";

const BOOK = new URL("../../../target/book/", import.meta.url).href;

/** A rule of `docs/book-search.js`, a query that needs it, and the page that answers the query. */
const CASES = [
  ["a whole question", "How do I verify that a backup works?", "backup.html"],
  ["another spelling", "waitlist", "waitlist.html"],
  ["a synonym", "autoscaling", "forecast.html"],
  ["the words of an alert's name", "letters wait", "runbook.html"],
  ["an unfinished word", "quickb", "accounting-exports.html"],
];

const browser = await openBrowser();
after(() => browser.close());

for (const [rule, query, answer] of CASES) {
  test(`the book's search understands ${rule}`, async () => {
    const page = await browser.newPage();
    await page.goto(`${BOOK}index.html`);
    await page.locator("#mdbook-search-toggle").click();
    await page.locator("#mdbook-searchbar").fill(query);
    await page.keyboard.press("End");
    await page.locator("#mdbook-searchresults-header").getByText(`'${query}'`).waitFor();
    const links = await page.locator("#mdbook-searchresults a").evaluateAll((all) => all.map((link) => link.getAttribute("href")));
    const firstPages = links.slice(0, 3).map((link) => link?.split("?")[0]);
    assert.ok(firstPages.includes(answer), `"${query}" found ${firstPages.join(", ")} instead of ${answer}`);
  });
}
