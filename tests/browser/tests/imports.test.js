/** A seller imports untidy spreadsheets without editing them. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { newPerson, openBrowser } from "../src/browser.js";
import { putOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

const CARDS = `Code,Amount,Still to spend,Visits left,Expires,Status,Sold by
WINTER-2030-0001,40,15,,Never,live,Pat
WINTER-2030-0002,40,40,,Never,live,Pat
WINTER-2030-0003,,,4,2040-06-30,live,Sam
WINTER-2030-0004,40,40,,Never,stolen,Sam
`;

let node, browser;

before(async () => {
  node = await startMarquee({ empty: true });
  browser = await openBrowser();
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

test("a card file is imported after the seller's decisions, and corrected only on request", async () => {
  const organizer = await signedIn(node, "organizer");
  await putOnSale(organizer);
  const [venue] = (await organizer("GET", "/v1/venues")).items;
  const balances = async () => {
    const { items } = await organizer("POST", `/v1/venues/${venue.id}/gift-card-searches`, { code: "" });
    return items.map(({ available }) => available).sort((a, b) => a - b);
  };
  const { page, wrong } = await newPerson(browser, node.url);
  const result = page.locator("#import-result");
  const target = (/** @type {string} */ value) => page.locator("#import-values").getByLabel(value);
  const press = async (/** @type {string} */ button, /** @type {string} */ expected) => {
    await page.getByTestId(button).click();
    await result.getByText(expected).waitFor();
  };
  await signInAs(page, node, "organizer");
  await page.goto(`/organizer/venues/${venue.id}/gift-cards/import`);
  await page.locator("#import-file").setInputFiles({ name: "cards.csv", mimeType: "text/csv", buffer: Buffer.from(CARDS) });

  await press("import-preview", "Rows that need your decision: 4");
  assert.equal(await page.getByTestId("import-apply").count(), 0);
  await target("live (").selectOption({ label: "Import as valid cards" });
  await target("stolen (").selectOption({ label: "Leave out" });
  await target("Never (").selectOption({ label: "Never expires" });
  await target("Not in the file (").fill("9.50");
  await press("import-preview", "Balances in the file: $118.00");
  assert.match(await page.getByTestId("import-sample").innerText(), /WINTER-2030-0003\s+38\.00 USD\s+2040-06-30\s+4\s+9\.50 USD/);
  await page.getByTestId("import-apply").click();
  assert.ok(await result.getByText("Import without these columns: Still to spend, Sold by").isVisible(), "unused columns must be confirmed");
  await page.getByTestId("import-ignore").check();
  await press("import-apply", "Imported cards: 3");

  await page.locator("#import-unused").getByLabel("Still to spend").selectOption({ label: "Balance" });
  await press("import-preview", "Unused cards that differ: 1");
  assert.match(await page.getByTestId("import-differences").innerText(), /Unused card …0001\s+Balance\s+\$40\.00\s+\$15\.00/);
  assert.deepEqual(await violations(page), []);
  assert.deepEqual(await balances(), [3800, 4000, 4000]);
  await page.getByTestId("import-ignore").check();
  await press("import-update", "Updated cards: 1");
  assert.deepEqual(await balances(), [1500, 3800, 4000]);

  const corrected = "Code,Amount,Still to spend,Visits left,Expires,Status,Sold by\nWINTER-2030-0002,40,25,,,active,Pat\n";
  await page.locator("#import-file").setInputFiles({ name: "corrected.csv", mimeType: "text/csv", buffer: Buffer.from(corrected) });
  await press("import-preview", "Balances in the file: $25.00");

  // UTF-16 without a byte order mark is not detected.
  const unmarked = Buffer.from(corrected.replace(",25,", ",26,"), "utf16le");
  await page.locator("#import-file").setInputFiles({ name: "unmarked.csv", mimeType: "text/csv", buffer: unmarked });
  await page.locator("#import-encoding").selectOption("UTF-16LE");
  await press("import-preview", "Balances in the file: $26.00");

  const legacy = Buffer.from(corrected.replace(",25,", ",40,").replace("Pat", "Zoë"), "latin1");
  await page.locator("#import-file").setInputFiles({ name: "legacy.csv", mimeType: "text/csv", buffer: legacy });
  await page.locator("#import-encoding").selectOption("UTF-8");
  await press("import-preview", "The file is not UTF-8");
  await page.locator("#import-encoding").selectOption("windows-1252");
  await press("import-preview", "There is nothing to import");
  assert.ok(await result.getByText("Already imported: 1").isVisible());
  assert.deepEqual(wrong, []);
});
