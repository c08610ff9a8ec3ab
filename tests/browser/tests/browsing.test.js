/** From the home page to a showtime; following, and lists. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson, openBrowser } from "../src/browser.js";
import { api, startMarquee } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

const PHONE = { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true };
let node, browser, film;

before(async () => {
  [node, browser] = await Promise.all([startMarquee(), openBrowser()]);
  film = `/events/${(await api(node.url)("GET", "/v1/events?q=orbit")).items[0].id}`;
});
after(() => Promise.all([browser?.close(), node?.stop()]));

test("a phone shows a picture before any form, and nothing is wider than it", async () => {
  const { context, page, wrong } = await newPerson(browser, node.url, { ...PHONE, locale: "de" });
  for (const path of [film, "/"]) {
    await page.goto(path);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.viewport.width, path);
    const button = await page.getByRole("link", { name: "Zu den Tickets" }).boundingBox();
    assert.ok(button.y + button.height <= PHONE.viewport.height, path);
  }
  assert.equal(await page.getByTestId("filters").isVisible(), false);
  assert.ok(await page.locator(".hero img").evaluate((image) => image.naturalWidth > 0 && image.y < 400));
  await page.getByTestId("open-filters").click();
  await page.locator("#filter-place").fill("Dresden");
  await page.keyboard.press("Enter");
  await page.waitForURL(/Dresden/);
  const cards = await page.getByTestId("events").getByTestId("event-card").allInnerTexts();
  assert.ok(cards.length > 0 && cards.every((card) => card.includes("Dresden")));
  assert.deepEqual(wrong, []);
  await context.close();
});

test("day tabs work without scripts, and Back keeps the day", async () => {
  const { context, page } = await newPerson(browser, node.url, { javaScriptEnabled: false });
  await page.goto(film);
  const [times, heading] = [page.locator(".showing:visible"), page.locator(".day:visible h3")];
  assert.equal(await times.count(), 3);
  const first = await heading.innerText();
  await page.getByTestId("day-tab").last().click();
  const day = await heading.innerText();
  assert.notEqual(day, first);
  await times.first().click();
  await page.waitForURL(/performances/);
  await page.goBack();
  await heading.getByText(day).waitFor();
  await context.close();
});

test("a venue is followed on its page, and a list reaches a friend", async () => {
  const { context, page, wrong } = await newPerson(browser, node.url);
  await signInAs(page, node, "customer");
  await page.goto(film);
  await page.getByTestId("watch").click();
  await page.locator("[data-testid=watch][aria-pressed=true]").waitFor();
  await page.getByText("Add to a list").click();
  await page.getByLabel("New list").fill("Space & <time>");
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Space & <time>", pressed: true }).waitFor();
  await page.getByTestId("house").getByRole("link").first().click();
  await page.waitForURL(/venues/);
  const firstDay = await page.getByTestId("timetable-day").innerText();
  await page.getByTestId("day-tab").nth(1).click();
  await page.waitForURL(/day=/);
  assert.notEqual(await page.getByTestId("timetable-day").innerText(), firstDay);
  await page.getByTestId("timetable-event").getByTestId("performance").first().waitFor();
  await page.getByTestId("follow").click();
  await page.locator("[data-followed=true]").waitFor();

  await page.goto("/");
  assert.match(await page.getByTestId("picks-personal").innerText(), /You follow Grand Lake Theatre/);
  await page.getByTestId("following-link").click();
  await page.getByTestId("followed").getByRole("button").click();
  await page.getByText("Nothing yet.").waitFor();

  await page.goto("/account/lists");
  await page.getByRole("link", { name: "Space & <time>" }).click();
  await page.waitForURL(/list=/);
  await page.getByRole("button", { name: "Share by link" }).click();
  const link = await page.getByTestId("list-link").inputValue();
  await context.clearCookies();
  await page.goto(link);
  assert.deepEqual(await page.locator("h1, h3").allInnerTexts(), ["Space & <time>", "Orbit Nine"]);
  assert.deepEqual(wrong, []);
  await context.close();
});
