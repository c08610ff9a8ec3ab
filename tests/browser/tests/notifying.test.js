/** What people are told in the product and by organizers, and how they refuse it. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { eventually, newPerson, openBrowser } from "../src/browser.js";
import { api, putOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { letterTo, signInAs } from "../src/pages.js";

let node, browser, stage;

before(async () => {
  node = await startMarquee({ empty: true });
  stage = await putOnSale(await signedIn(node, "organizer"));
  browser = await openBrowser();
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

function buy(call, person = {}) {
  const order = { performance_id: stage.performance, best_available: { quantity: 2 }, payment: { method: "card_ok" }, ...person };
  return call("POST", `/v1/events/${stage.event}/bookings`, order, { prefer: "wait=30" });
}

test("what is new is counted beside the bell until it was seen", async () => {
  await buy(await signedIn(node, "customer"));
  await letterTo(node, node.login("customer").email, "subject");
  const dana = await newPerson(browser, node.url);
  await signInAs(dana.page, node, "customer");
  const badge = dana.page.getByTestId("notifications-unread");
  // The tickets, and that somebody signed in with a browser that was not known.
  await eventually("two unread notifications", async () => {
    await dana.page.reload();
    return (await badge.textContent()) === "2";
  });
  await dana.page.getByRole("link", { name: "Notifications" }).click();
  await dana.page.getByRole("link", { name: "Your tickets: The Understudy" }).waitFor();
  // The script does not follow the form's redirect, so the browser may report no response for it.
  await dana.page.locator("[data-read-at-sight] button").waitFor({ state: "hidden" });
  const counted = dana.page.waitForResponse((response) => response.url().includes("/v1/notifications"));
  await dana.page.goto("/");
  assert.equal((await (await counted).json()).unread, 0);
  assert.equal(await badge.count(), 0);
  assert.deepEqual(dana.wrong, []);
});

test("an organizer writes to ticket holders, and a guest refuses more of it by the letter's link", async () => {
  await buy(api(node.url), { email: "ada@example.com", name: "Ada" });
  const olga = await newPerson(browser, node.url);
  await signInAs(olga.page, node, "organizer");
  await olga.page.goto(`/organizer/performances/${stage.performance}`);
  await olga.page.getByTestId("performance-more").click();
  await olga.page.getByTestId("announcements-link").click();
  await olga.page.getByLabel("Your message").fill("Doors open at 18:30.\n<b>Bring a coat.</b>");
  await olga.page.getByTestId("preview").click();
  await olga.page.getByTestId("announcement-preview").getByText("<b>Bring a coat.</b>").waitFor();
  await olga.page.getByTestId("announce").click();
  await olga.page.getByTestId("announced").waitFor();

  const letter = await letterTo(node, "ada@example.com", "unsubscribe");
  assert.equal(letter.subject, "About your visit: The Understudy");
  assert.equal(letter.reply_to, node.login("organizer").email);
  const ada = await newPerson(browser, node.url);
  await ada.page.goto(letter.unsubscribe);
  const announcements = ada.page.getByLabel("Messages from organizers to ticket holders");
  assert.ok(await announcements.isChecked(), "looking changes nothing");
  await ada.page.getByRole("button", { name: "Stop these e-mails" }).click();
  await ada.page.getByTestId("saved").waitFor();
  assert.ok(!(await announcements.isChecked()));
  // She comes back by the same link, and wants them again.
  await ada.page.goto(letter.unsubscribe);
  assert.equal(await ada.page.getByTestId("stop-letters").count(), 0);
  await announcements.check();
  await ada.page.getByRole("button", { name: "Save" }).click();
  await ada.page.getByTestId("saved").waitFor();
  assert.ok(await announcements.isChecked());
  for (const person of [olga, ada]) assert.deepEqual(person.wrong, []);
});

test("an organizer sets the time of a message for a date, changes it and deletes it", async () => {
  await buy(api(node.url), { email: "eve@example.com", name: "Eve" });
  const olga = await newPerson(browser, node.url);
  await signInAs(olga.page, node, "organizer");
  await olga.page.goto(`/organizer/performances/${stage.performance}/announcements`);
  await olga.page.getByTestId("timed-link").click();
  await olga.page.getByLabel("Your message").fill("See you soon.");
  await olga.page.getByLabel("Days", { exact: true }).fill("2");
  await olga.page.getByLabel("Before or after").selectOption("after the performance");
  await olga.page.getByTestId("timed-save").click();
  const message = olga.page.getByTestId("timed-message");
  await message.getByText("2 days after, 10:00").waitFor();
  assert.match(await message.getByTestId("next-time").textContent(), /^Next: .*currently \d+ recipients?$/);
  await olga.page.getByTestId("timed-change").click();
  assert.equal(await olga.page.getByLabel("Your message").inputValue(), "See you soon.");
  await olga.page.getByLabel("Buyers").check();
  await olga.page.getByTestId("timed-save").click();
  await message.getByText("Buyers").waitFor();
  await olga.page.getByTestId("timed-delete").click();
  await olga.page.getByTestId("saved").waitFor();
  assert.equal(await message.count(), 0);
  assert.deepEqual(olga.wrong, []);
});
