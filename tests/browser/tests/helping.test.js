/** Somebody asks for help, is answered, and asks on; without scripts as well. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson, openBrowser } from "../src/browser.js";
import { api, putOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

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

for (const javaScriptEnabled of [true, false]) {
  test(`a guest finds no answer in the help centre, asks, and is answered ${javaScriptEnabled ? "with" : "without"} scripts`, async () => {
    const order = await api(node.url)("POST", `/v1/events/${stage.event}/bookings`, {
      performance_id: stage.performance, best_available: { quantity: 1 }, payment: { method: "card_ok" },
      email: "ada@example.com", name: "Ada",
    }, { prefer: "wait=30" });
    const ada = await newPerson(browser, node.url, { javaScriptEnabled });
    await ada.page.goto("/help");
    await ada.page.getByTestId("help-search").fill("I paid but have no ticket");
    await ada.page.getByTestId("help-search").press("Enter");
    await ada.page.getByTestId("help-articles").getByRole("link").first().click();
    await ada.page.getByRole("heading", { name: "I paid but have no ticket" }).waitFor();
    await ada.page.getByTestId("ask").click();
    const ask = async () => {
      await ada.page.getByLabel("E-mail").fill("ada@example.com");
      await ada.page.getByLabel("Booking").fill(order.id);
      await ada.page.getByLabel("Subject").fill("No ticket came");
      await ada.page.getByLabel("Your question").fill("What shall I do?");
      await ada.page.getByTestId("send").click();
    };
    await ask();
    await ada.page.locator("[data-testid=conversation-status][data-status=open]").waitFor();

    // Whoever goes back and sends the same again has asked once.
    const address = ada.page.url();
    await ada.page.goBack();
    await ask();
    await ada.page.waitForURL(address);

    const ben = await newPerson(browser, node.url, { javaScriptEnabled });
    await signInAs(ben.page, node, "operator");
    await ben.page.goto("/support");
    assert.equal(await ben.page.getByTestId("waiting").count(), 1);
    await ben.page.getByTestId("waiting").getByRole("link").click();
    await ben.page.getByTestId("desk-order").getByText("The Understudy").waitFor();
    await ben.page.getByLabel("Reply to").fill("Dear Ada,");
    await ben.page.getByTestId("canned").click();
    await ben.page.locator("textarea", { hasText: "My bookings" }).waitFor();
    assert.match(await ben.page.getByLabel("Reply to").inputValue(), /^Dear Ada,\s+\S/, "what was typed stays");
    await ben.page.getByLabel("Reply to").fill("It is on your booking’s page.");
    await ben.page.getByTestId("send").click();
    await ben.page.locator("[data-testid=line][data-kind=answered]").waitFor();

    await ada.page.reload();
    await ada.page.getByText("It is on your booking’s page.").waitFor();
    await ada.page.getByLabel("Anything to add?").fill("I found it, thank you!");
    await ada.page.getByTestId("close").click();
    await ada.page.locator("[data-testid=conversation-status][data-status=closed]").waitFor();
    await ada.page.getByTestId("line").getByText("I found it, thank you!").waitFor();
    for (const person of [ada, ben]) assert.deepEqual(person.wrong, []);
  });
}

test("a question about tickets that went astray ends with the right address", async () => {
  const order = await api(node.url)("POST", `/v1/events/${stage.event}/bookings`, {
    performance_id: stage.performance, best_available: { quantity: 1 }, payment: { method: "card_ok" },
    email: "ada@exmaple.com", name: "Ada",
  }, { prefer: "wait=30" });
  const asked = await api(node.url)("POST", "/v1/support", {
    subject: "I mistyped my address", message: "Please send my ticket here.", email: "ada@example.com", order_id: order.id,
  });
  const ben = await newPerson(browser, node.url);
  await signInAs(ben.page, node, "operator");
  await ben.page.getByTestId("support-waiting").waitFor();
  await ben.page.goto(`/support/${asked.id}`);
  await ben.page.getByTestId("desk-buyer").click();
  await ben.page.getByLabel("E-mail").fill("ada@example.com");
  await ben.page.getByLabel("Reason").fill("She mistyped it");
  await ben.page.getByTestId("buyer-ask").click();
  await ben.page.getByTestId("buyer-after").getByText("ada@example.com").waitFor();
  await ben.page.waitForLoadState();
  await ben.page.getByTestId("buyer-confirm").click();
  await ben.page.getByTestId("order-page").getByText("ada@example.com").waitFor();
  const mended = await ben.page.getByTestId("booking-link").inputValue();

  const ada = await newPerson(browser, node.url);
  await ada.page.goto(mended);
  await ada.page.getByTestId("qr").waitFor();
  const stranger = await newPerson(browser, node.url);
  await stranger.page.goto(`/bookings/${order.id}?key=${order.token}`);
  assert.equal(await stranger.page.getByTestId("qr").count(), 0, "the former link is good for nobody");
  for (const person of [ada, ben]) assert.deepEqual(person.wrong, []);
});
