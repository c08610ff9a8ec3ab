/** Tickets at a door where no network reaches. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson, waitForAsync } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { api } from "../src/marquee.js";

let node, browser, stage;

before(async () => {
  ({ node, browser, stage } = await openHouse());
});

after(closeHouse);

test("a ticket that was opened once is there without a network, until somebody signs out", async () => {
  const guest = api(node.url);
  const order = await guest("POST", `/v1/events/${stage.event}/bookings`, {
    performance_id: stage.performance, best_available: { quantity: 1 }, payment: { method: "card_ok" },
    email: "otto@example.org", name: "Otto Offline",
  }, { "idempotency-key": "offline-1" });
  const { context, page } = await newPerson(browser, node.url);
  await page.goto(`/bookings/${order.id}?key=${order.token}`);
  await page.getByTestId("qr").waitFor();
  await waitForAsync(page, async (path) => Boolean(await (await caches.open("marquee-tickets")).match(path, { ignoreVary: true })), `/bookings/${order.id}`);

  await context.setOffline(true);
  await page.goto(`/bookings/${order.id}`);
  await page.getByTestId("kept").waitFor();
  assert.equal(await page.getByTestId("qr").locator("svg").count(), 1);
  // Nothing else is pretended to be there.
  // The browser's error page arrives after the rejection, and would interrupt the next navigation.
  await Promise.all([page.waitForEvent("framenavigated"), assert.rejects(page.goto("/help"))]);

  await context.setOffline(false);
  await page.goto(`/bookings/${order.id}`);
  assert.equal(await page.getByTestId("kept").count(), 0);
  // This tab becomes idle, and asks for its ticket to be stored, only after the sign-out.
  const late = await context.newPage();
  await late.addInitScript(() => {
    window.idleCallbacks = [];
    window.requestIdleCallback = (callback) => window.idleCallbacks.push(callback);
  });
  await late.goto(`/bookings/${order.id}`);
  await page.evaluate(() => {
    const form = Object.assign(document.createElement("form"), { method: "post", action: "/sign-out" });
    document.body.append(form);
    form.submit();
  });
  await page.waitForURL(`${node.url}/`);
  const hasTickets = () => caches.has("marquee-tickets");
  assert.equal(await page.evaluate(hasTickets), false);

  const [worker] = context.serviceWorkers();
  await worker.evaluate(() => {
    self.handled = new Promise((resolve) => (ExtendableMessageEvent.prototype.waitUntil = resolve));
  });
  await late.evaluate(() => window.idleCallbacks.forEach((callback) => callback()));
  await worker.evaluate(() => self.handled);
  assert.equal(await page.evaluate(hasTickets), false, "a late message stores nothing");

  await late.close();
  await page.goto(`/bookings/${order.id}?key=${order.token}`);
  await waitForAsync(page, hasTickets);
  await context.close();
});
