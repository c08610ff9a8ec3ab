/** The page of a purchase with the most performances that a basket holds, on a phone. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, test } from "node:test";

import { readQr } from "../../../node/pages/assets/door/qr.js";
import { violations } from "../src/axe.js";
import { newPerson, waitForAsync } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { api, signedIn } from "../src/marquee.js";

const PHONE = { width: 390, height: 664 };

after(closeHouse);

test("twenty performances keep the first code on the first screen, the page budget and the offline copy", async () => {
  const { node, browser, stage } = await openHouse();
  const organizer = await signedIn(node, "organizer");
  const guest = api(node.url);
  const holds = [];
  for (let day = 10; day < 30; day++) {
    const { id } = await organizer("POST", "/v1/performances", {
      event_id: stage.event, hall_id: stage.hall, starts_at: `2099-06-${day}T19:30`, currency: "USD", prices: [{ category: "front", amount: 6200 }],
    });
    const hold = await guest("POST", `/v1/performances/${id}/holds`, { best_available: { quantity: 2 } });
    holds.push({ hold_id: hold.id, hold_token: hold.token });
  }
  const { bookings } = await guest("POST", "/v1/purchases", {
    holds, payment: { method: "card_ok" }, email: "ada@example.org", name: "Ada",
  }, { "idempotency-key": randomUUID(), prefer: "wait=30" });

  const { context, page, wrong } = await newPerson(browser, node.url, { viewport: PHONE });
  const path = `/bookings/${bookings[0].id}`;
  await page.goto(`${path}?key=${holds[0].hold_token}`);
  await page.getByTestId("confirmation").waitFor();
  const code = await page.getByTestId("qr").first().locator("svg").boundingBox();
  assert.ok(code.y + code.height <= PHONE.height, `the code ends at ${code.y + code.height} px`);
  const bytes = await page.evaluate(() => {
    const loaded = /** @type {PerformanceResourceTiming[]} */ ([...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")]);
    return loaded.reduce((sum, { transferSize }) => sum + transferSize, 0);
  });
  assert.ok(bytes > 10_000 && bytes < 60_000, `the page is ${bytes} bytes`);
  assert.deepEqual(await violations(page), []);
  await waitForAsync(page, async (path) => Boolean(await (await caches.open("marquee-tickets")).match(path, { ignoreVary: true })), path);
  assert.deepEqual(wrong, []);

  await context.setOffline(true);
  await page.goto(path);
  await page.getByTestId("kept").waitFor();
  const last = page.getByTestId("purchase-date").nth(19);
  await last.getByText("Tickets and details").click();
  const side = 240;
  const values = await last.getByTestId("qr").nth(1).locator("img").evaluate(async (/** @type {HTMLImageElement} */ image, side) => {
    await image.decode();
    const canvas = Object.assign(new OffscreenCanvas(side, side).getContext("2d"), { imageSmoothingEnabled: false });
    canvas.drawImage(image, 0, 0, side, side);
    return [...canvas.getImageData(0, 0, side, side).data.filter((_, index) => index % 4 === 0)];
  }, side);
  assert.equal(readQr({ width: side, height: side, values: Float32Array.from(values) }), bookings[19].tickets[1].code);
  await context.close();
});
