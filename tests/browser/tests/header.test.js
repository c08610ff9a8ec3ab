/** The shop's header, for every role and language. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { signInAs } from "../src/pages.js";

let node, browser;

before(async () => ({ node, browser } = await openHouse({ empty: false, history: true, onSale: false })));

after(closeHouse);

/** Runs in the page. Checks that the header is one row, and lists the labels that are clipped or outside the window. */
function measure() {
  const visible = (selector) => [...document.querySelectorAll(selector)].filter((element) => element.checkVisibility());
  const middles = visible(".masthead-inner :is(a, button, input)").map((element) => element.getBoundingClientRect()).map((box) => box.y + box.height / 2);
  const search = document.querySelector("input[type=search]");
  // Only a value counts toward the scroll width.
  search.setAttribute("value", search.getAttribute("placeholder"));
  const clipped = visible(".masthead :is(a, button, input), .brand span, .fold > summary").filter((element) => {
    const { left, right } = element.getBoundingClientRect();
    return element.scrollWidth > element.clientWidth + 1 || left < 0 || right > innerWidth;
  });
  return { isOneRow: Math.max(...middles) - Math.min(...middles) < 4, clipped: clipped.map((element) => element.outerHTML) };
}

for (const role of ["guest", "customer", "organizer", "box_office", "support", "operator"]) {
  test(`the header is one row with whole labels: ${role}`, async () => {
    const { page, context } = await newPerson(browser, node.url);
    await page.goto("/");
    const storefront = await page.getByRole("link", { name: "Visit the storefront", description: "Lantern Row Productions" }).getAttribute("href");
    if (role !== "guest") await signInAs(page, node, role);
    for (const language of ["en", "de", "es"]) {
      await context.setExtraHTTPHeaders({ "accept-language": language });
      for (const path of ["/", storefront]) {
        await page.goto(path);
        assert.equal(await page.locator("html").getAttribute("lang"), language);
        for (const width of [1366, 390]) {
          await page.setViewportSize({ width, height: 800 });
          assert.deepEqual(await page.evaluate(measure), { isOneRow: true, clipped: [] }, `${language} ${path} ${width}`);
        }
        await page.getByTestId("menu").click();
        assert.deepEqual((await page.evaluate(measure)).clipped, [], `${language} ${path} menu`);
      }
    }
    await context.close();
  });
}

test("a desktop's menu signs out", async () => {
  const { page } = await newPerson(browser, node.url);
  await signInAs(page, node, "customer");
  await page.getByTestId("more-menu").click();
  await page.getByTestId("sign-out").click();
  await page.getByTestId("sign-in-link").waitFor();
});
