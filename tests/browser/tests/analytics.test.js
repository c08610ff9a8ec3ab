/** How sales go: what an organizer sees of it, on a desk, on a phone, and in a spreadsheet. */

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { api, signedIn } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

let node, browser, stage;

before(async () => ({ node, browser, stage } = await openHouse()));

after(closeHouse);

/** Sells so many tickets to a guest. */
function sell(quantity, performance = stage.performance) {
  return api(node.url)("POST", `/v1/events/${stage.event}/bookings`, {
    performance_id: performance, best_available: { quantity }, payment: { method: "card_ok" },
    email: "ada@example.com", name: "Ada",
  }, { prefer: "wait=30" });
}

test("a sale shows at once, in figures, pictures and tables, and leaves as a file", async () => {
  const olga = await newPerson(browser, node.url);
  const { page } = olga;
  await signInAs(page, node, "organizer");
  await page.goto("/organizer");
  await page.getByTestId("analytics-link").click();
  await page.getByTestId("nothing-sold").waitFor();

  assert.equal((await sell(2)).status, "booked");
  await page.reload();
  assert.equal(await page.getByTestId("tickets").innerText(), "2");
  const sold = await page.getByTestId("sold").innerText();
  await page.getByTestId("chart-table").click();
  const days = page.getByTestId("chart").locator("tbody tr");
  assert.equal(await days.count(), 30);
  assert.ok((await days.last().innerText()).includes(sold), "the table says what the picture shows");

  // An event's hall, and back by the browser's history.
  await page.getByTestId("sales-by-event").getByRole("link").click();
  await page.getByTestId("heat").waitFor();
  await page.waitForLoadState();
  assert.ok(await page.getByTestId("heat").locator("svg path.shade-4").count(), "what was sold is dark");
  await page.goBack();
  await page.getByTestId("sales-by-event").waitFor();

  // Days of one's own, by the form.
  await page.getByLabel("From").fill("2020-01-01");
  await page.getByLabel("To").fill("2020-01-31");
  await page.getByRole("button", { name: "Apply" }).click();
  await page.getByTestId("nothing-sold").waitFor();
  await page.getByRole("link", { name: "All time" }).click();
  await page.getByTestId("chart").waitFor();

  const [file] = await Promise.all([page.waitForEvent("download"), page.getByTestId("sales-table").click()]);
  const table = await readFile(await file.path(), "utf8");
  assert.ok(table.startsWith("\ufeffDay,Currency,") && table.trim().split("\r\n").length === 2, table);
  assert.deepEqual(olga.wrong, []);
});

test("a date is compared with the one before it in the same hall", async () => {
  const organizer = await signedIn(node, "organizer");
  const { hall } = await organizer("GET", `/v1/performances/${stage.performance}`);
  const later = await organizer("POST", "/v1/performances", {
    event_id: stage.event, hall_id: hall.id, starts_at: "2099-06-01T19:30", currency: "USD",
    prices: [{ category: "front", amount: 6200 }, { category: "rear", amount: 3800 }],
  });
  assert.equal((await sell(3, later.id)).status, "booked");
  const olga = await newPerson(browser, node.url);
  await signInAs(olga.page, node, "organizer");
  await olga.page.goto(`/organizer/performances/${later.id}`);
  await olga.page.getByTestId("performance-analytics").click();
  const words = await olga.page.getByTestId("pace").locator("p").first().innerText();
  assert.match(words, /^3 tickets sold, after cancellations\. .* had sold 2 by this point\.$/);
  assert.deepEqual(olga.wrong, []);
});

test("it is read on a phone, in the dark and by screen readers", async () => {
  const olga = await newPerson(browser, node.url, { viewport: { width: 390, height: 844 }, colorScheme: "dark" });
  const { page } = olga;
  await signInAs(page, node, "organizer");
  for (const path of ["", `?event=${stage.event}`, `?performance=${stage.performance}`]) {
    await page.goto(`/organizer/analytics${path}`);
    await page.getByTestId("chart").waitFor();
    assert.deepEqual(await violations(page), [], path);
    const overflow = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
    assert.ok(overflow <= 0, `${path} is ${overflow} px too wide`);
  }
  assert.deepEqual(olga.wrong, []);
});
