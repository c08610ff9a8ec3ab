/** A customer who is listed twice is merged, gets a new e-mail address, and is erased. */

import assert from "node:assert/strict";
import { after, test } from "node:test";

import { violations } from "../src/axe.js";
import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { api } from "../src/marquee.js";
import { book, letterTo, signInAs } from "../src/pages.js";

after(closeHouse);

test("staff merge a customer, change their e-mail address and erase them", async () => {
  const { node, browser, stage } = await openHouse();
  const seat = { best_available: { quantity: 1 } };
  const first = await book(api(node.url), stage.performance, seat, { name: "Tess Quill", email: "tess@example.org" });
  await book(api(node.url), stage.performance, seat, { name: "Theresa Quill", email: "quill@example.org" });
  const people = [await newPerson(browser, node.url), await newPerson(browser, node.url)];
  const [desk, home] = people.map(({ page }) => page);
  /** @param {string} name */
  const act = async (name) => {
    await desk.getByRole("button", { name: "Actions" }).click();
    await desk.getByRole("link", { name }).click();
  };
  await signInAs(desk, node, "organizer");
  await desk.goto(`/organizer/orders/${first.id}/customer`);

  await act("Merge with another customer");
  await desk.getByTestId("list-search").fill("quill");
  await desk.keyboard.press("Enter");
  await desk.getByRole("link", { name: "Theresa Quill" }).click();
  await desk.getByLabel("Theresa Quill").check();
  assert.deepEqual(await violations(desk), []);
  await desk.getByRole("button", { name: "Merge customers" }).click();
  await desk.getByRole("heading", { name: "Theresa Quill", exact: true }).waitFor();

  await act("Change e-mail address");
  await desk.getByRole("textbox", { name: "New e-mail address" }).fill("new@example.org");
  await desk.keyboard.press("Enter");
  const code = await desk.getByTestId("email-code").innerText();
  const { text } = await letterTo(node, "new@example.org", "text");
  await home.goto(text.match(/\/confirm-email\/\S+/)[0]);
  await home.getByLabel("Code").fill(code);
  assert.deepEqual(await violations(home), []);
  await home.keyboard.press("Enter");
  await home.getByTestId("email-confirmed").waitFor();

  await desk.reload();
  await act("Erase customer");
  await desk.getByText("2 upcoming tickets stay valid").waitFor();
  await desk.getByText(/^new@example.org/).waitFor();
  await desk.getByRole("button", { name: "Erase permanently" }).click();
  await desk.getByRole("heading", { name: "Customer erased" }).waitFor();
  assert.deepEqual(people.flatMap(({ wrong }) => wrong), []);
});
