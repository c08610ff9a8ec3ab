/** From a draft to a showtime on the venue's own website, which is a second origin. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { signedIn } from "../src/marquee.js";
import { checkOut, chooseCard } from "../src/paying.js";

let node, browser, stage;

before(async () => ({ node, browser, stage } = await openHouse()));

after(closeHouse);

/** Serves a dark page with this line in it; returns its address. */
async function website(t, line, head = "") {
  const server = createServer((_request, response) => {
    response.setHeader("content-type", "text/html");
    response.end(`<!doctype html><html lang="de">${head}<body style="background: #123; color: oklch(95% 0 0)">${line}`);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return `http://localhost:${server.address().port}/`;
}

test("a draft is previewed, published, and offered on the venue's website", async (t) => {
  const { page, wrong } = await newPerson(browser, node.url);
  const { email, password } = node.login("organizer");
  await page.goto("/organizer/events/new");
  await page.locator("[name=email]").fill(email);
  await page.locator("[name=password]").fill(password);
  await page.keyboard.press("Enter");
  await page.locator("[name=title]").fill("Second Spring");
  await page.locator("details:has([name=trailer]) > summary").click();
  await page.locator("[name=trailer]").fill("soon");
  await page.getByTestId("event-form-draft").click();
  await page.getByTestId("faults").waitFor();
  await page.waitForLoadState();
  // What was meant as a draft stays one when its fault is mended.
  await page.locator("[name=trailer]").fill("https://example.com/spring");
  await page.locator("[name=trailer]").press("Enter");
  const link = await page.getByTestId("preview-link").inputValue();
  const date = await (await signedIn(node, "organizer"))("POST", "/v1/performances", {
    event_id: page.url().split("/").at(-1), hall_id: stage.hall, starts_at: "2099-06-01T19:30", currency: "USD",
    prices: [{ category: "front", amount: 900 }], formats: ["original"],
  });

  const guest = await newPerson(browser, node.url);
  await guest.page.goto(link);
  await guest.page.locator(`a[href="/performances/${date.id}"]`).first().click();
  await guest.page.locator("[data-testid=preview]:focus").waitFor();

  await page.getByTestId("draft-publication").click();
  await page.getByTestId("publish").waitFor();
  assert.deepEqual(await violations(page), []);
  await page.getByTestId("publish").click();
  await page.getByTestId("done").waitFor();

  await page.goto(`/organizer/venues/${stage.venue}`);
  await guest.context.clearCookies();
  await guest.page.goto(await website(t, await page.getByTestId("embed-line").inputValue()));
  const frame = await (await guest.page.waitForSelector("iframe[title='Programm: Playhouse']")).contentFrame();
  for (const width of [1000, 360]) {
    await guest.page.setViewportSize({ width, height: 800 });
    await frame.waitForFunction((most) => innerWidth < most && Math.abs(innerHeight - document.body.offsetHeight) <= 1, width);
  }
  await frame.waitForSelector("html[data-theme=dark]");
  await guest.page.evaluate(() => document.body.removeAttribute("style"));
  await frame.waitForSelector("html[data-theme=light]");
  assert.deepEqual(await violations(frame), []);
  assert.deepEqual(await guest.context.cookies(), []);

  const [seats] = await Promise.all([guest.context.waitForEvent("page"), frame.getByText("Originalfassung").click()]);
  await seats.getByRole("heading", { name: "Second Spring (Original version)" }).waitFor();
  assert.deepEqual([...wrong, ...guest.wrong], []);
});

test("a widget whose script is in the head appears in the body", async (t) => {
  const { page } = await newPerson(browser, node.url);
  const script = `<script src="${node.url}/embed.js" data-venue="${stage.venue}"></script>`;
  await page.goto(await website(t, "", script));
  await page.frameLocator("body > iframe").locator(`a[href*="${stage.performance}"]`).first().waitFor();
});

test("the campaign of the venue's website reaches the sales report through the widget", async (t) => {
  const { context, page } = await newPerson(browser, node.url);
  const url = await website(t, `<script src="${node.url}/embed.js" data-venue="${stage.venue}" data-lang="en"></script>`);
  await page.goto(`${url}?utm_source=poster&utm_campaign=spring`);
  const showtime = page.frameLocator("iframe").locator(`a[href*="${stage.performance}?utm_"]`);
  assert.match(await showtime.innerText(), /from \$38/);
  const [shop] = await Promise.all([context.waitForEvent("page"), showtime.click()]);
  await shop.getByTestId("best-available").waitFor();
  await shop.close();
  await checkOut(page, stage.performance, "ada@example.org", "Ada");
  await chooseCard(page);
  await page.getByTestId("pay").click();
  await page.getByTestId("ticket").first().waitFor();

  const report = await (await signedIn(node, "organizer"))("GET", `/v1/analytics?event=${stage.event}`);
  const [{ campaigns, net }] = report.currencies;
  assert.deepEqual(campaigns, [{ utm_source: "poster", utm_medium: "", utm_campaign: "spring", orders: 1, tickets: 1, net }]);
});
