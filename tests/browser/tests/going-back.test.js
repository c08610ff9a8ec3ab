/**
 * An organizer who goes back, loads a page again, has a second tab open or sends a form twice, at every step from a venue to a date that
 * is called off: what was typed is there, nothing is made twice, and a page that is outdated says so and loses nothing.
 */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { signedIn } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

let node, browser, stage, organizer;

before(async () => {
  ({ node, browser, stage } = await openHouse());
  organizer = await signedIn(node, "organizer");
});

after(closeHouse);

async function atDesk() {
  const person = await newPerson(browser, node.url);
  await signInAs(person.page, node, "organizer");
  return person;
}

const field = (page, name) => page.locator(`form[data-once] [name="${name}"]`).first();

async function type(page, values) {
  // The page remembers input only once its script has run.
  await page.waitForLoadState();
  for (const [name, value] of Object.entries(values)) {
    const at = field(page, name);
    const closed = at.locator("xpath=ancestor::details[not(@open)]/summary");
    if (await closed.count()) await closed.click();
    if ((await at.evaluate((element) => element.tagName)) === "SELECT") await at.selectOption(value);
    else await at.fill(value);
  }
}

/** Checks what stands in a form, as soon as the page's script has filled it in. */
async function has(page, values, when) {
  const selector = (name) => `form[data-once] [name="${name}"]`;
  const wanted = Object.entries(values).map(([name, value]) => [selector(name), value]);
  const isFilled = (wanted) => wanted.every(([selector, value]) => document.querySelector(selector)?.value === value);
  await page.waitForFunction(isFilled, wanted).catch(async () => {
    const found = {};
    for (const name of Object.keys(values)) found[name] = await field(page, name).inputValue();
    assert.deepEqual(found, values, when);
  });
}

const problem = (page, code) => page.locator(`[data-testid=problem][data-code="${code}"]`).waitFor();

/** Sends a form; resolves when it is answered. */
async function send(page, save) {
  const isAnswer = (response) => response.request().method() === "POST";
  await Promise.all([page.waitForResponse(isAnswer), page.getByTestId(save).click()]);
}

/** How many things have this name. */
async function count(path, name) {
  const { items } = await organizer("GET", path);
  return items.filter((item) => (item.title ?? item.name) === name).length;
}

/** Sends a form of which something is made, in all the ways in which it could be made twice. */
async function makesOne(page, { path, save, typed, wrong, made, list, named }) {
  await page.goto(path);
  await type(page, typed);
  await page.reload();
  await has(page, typed, "after loading the page again");

  // Refused, mended, and made.
  await type(page, wrong);
  await page.getByTestId(save).click();
  await page.getByTestId("faults").waitFor();
  await page.waitForLoadState();
  await page.reload();
  await has(page, { ...typed, ...wrong }, "after loading a page again that says what is wrong");
  await type(page, typed);
  await page.getByTestId(save).dblclick();
  await page.waitForURL(made);
  const address = page.url();

  await page.goBack();
  await has(page, typed, "after going back");
  await page.getByTestId(save).click();
  await page.waitForURL(made);
  assert.equal(page.url(), address, "the same form leads to what it made");
  await page.goBack();
  await page.goForward();
  await page.waitForURL(made);
  assert.equal(await list(), 1, "it is made once");

  // Another content is asked about first, and is there if it is wanted.
  await page.goBack();
  await has(page, typed, "after going back once more");
  await type(page, named);
  await page.getByTestId(save).click();
  await problem(page, "sent-before");
  await has(page, { ...typed, ...named }, "what was typed stays");
  assert.equal(await list(named), 0);
  await page.getByTestId(save).click();
  await page.waitForURL((url) => made.test(url.href) && url.href !== address);
  assert.deepEqual([await list(), await list(named)], [1, 1]);
  return address;
}

/** Changes a thing in two tabs: the second hears of the first, loses nothing, and is written if it is sent again. */
async function changesInTwoTabs({ context, page }, { path, save, first, second }) {
  const other = await context.newPage();
  await Promise.all([page.goto(path), other.goto(path)]);
  const [[name, there]] = Object.entries(first);
  await type(page, first);
  await send(page, save);
  await type(other, second);
  await send(other, save);
  await problem(other, "precondition-failed");
  await has(other, second, "what was typed stays");
  const told = await other.locator(`[data-testid=by-now][data-field="${name}"]`).innerText();
  assert.ok(told.includes(there), `${told} tells of ${there}`);
  await send(other, save);
  await other.goto(path);
  await has(other, second, "what was sent again is written");
  await other.close();
}

test("a form remembers input without waiting for the scripts' texts", async () => {
  const { context, page } = await atDesk();
  await page.route("**/texts/*.js", (route) => route.abort());
  await page.goto("/organizer/venues/new");
  await type(page, { name: "Boiler House" });
  await page.reload();
  await has(page, { name: "Boiler House" }, "after a reload");
  await context.close();
});

test("a venue", async () => {
  const desk = await atDesk();
  const typed = { name: "Gasworks", city: "Chicago", zip: "60601" };
  const address = await makesOne(desk.page, {
    path: "/organizer/venues/new", save: "venue-form-save", typed, wrong: { city: "Xqzzy", zip: "" }, made: /\/venues\/ven_\w+$/,
    list: ({ name } = typed) => count("/v1/venues?limit=200", name), named: { name: "Gasworks II" },
  });
  const path = new URL(address).pathname;
  await changesInTwoTabs(desk, {
    path, save: "venue-form-save", first: { city: "Evanston" }, second: { address: "1 Main Street" },
  });
  assert.deepEqual(desk.wrong, []);
  await desk.context.close();
});

test("a hall", async () => {
  const { context, page, wrong } = await atDesk();
  const isReady = (page) => page.locator("[data-testid=editor][data-ready=true]").waitFor();
  const isSaved = (page) => page.locator("[data-testid=saved][data-state=saved]").waitFor();
  page.on("dialog", (dialog) => dialog.accept());
  const { venue } = await organizer("GET", `/v1/performances/${stage.performance}`);
  await page.goto(`/organizer/venues/${venue.id}`);
  await page.getByTestId("hall-new").click();
  await isReady(page);
  await page.locator("#hall-name").fill("Attic");
  await page.locator("details:has([data-testid=add-form]) > summary").click();
  await page.locator("[data-testid=add]:enabled").click();
  await page.locator("[data-testid=tree-thing]").first().waitFor();

  // Loaded again and gone back from, the draft is offered.
  await page.waitForFunction(() => Object.values(localStorage).some((draft) => draft.includes("Attic")));
  await page.reload();
  await isReady(page);
  await page.getByTestId("draft-restore").waitFor();
  await page.goBack();
  await page.getByTestId("hall-new").waitFor();
  await page.goForward();
  await isReady(page);
  await page.getByTestId("draft-restore").click();
  assert.equal(await page.locator("#hall-name").inputValue(), "Attic");
  await page.locator("[data-testid=tree-thing]").first().waitFor();
  await page.getByTestId("save").dblclick();
  await page.waitForURL(/\/halls\/hal_/);
  await isSaved(page);

  await page.goBack();
  await page.getByTestId("hall").filter({ hasText: "Attic" }).waitFor();
  assert.equal(await page.getByTestId("hall").filter({ hasText: "Attic" }).count(), 1, "the hall is made once");
  await page.goForward();
  await isReady(page);
  assert.equal(await page.locator("#hall-name").inputValue(), "Attic", "forward is the hall, not an empty sheet");

  // A second tab hears of the first.
  const other = await context.newPage();
  await other.goto(page.url());
  await isReady(other);
  await page.locator("#hall-name").fill("Loft");
  await page.getByTestId("save").click();
  await page.waitForFunction(() => Number(document.querySelector("[data-testid=editor]").dataset.version) > 1);
  await other.locator("#hall-name").fill("Garret");
  await other.getByTestId("save").click();
  await other.getByTestId("conflict-mine").waitFor();
  assert.equal(await other.locator("#hall-name").inputValue(), "Garret");
  assert.deepEqual(wrong, []);
  await context.close();
});

test("an event", async () => {
  const desk = await atDesk();
  const typed = { title: "The Prompter", kind: "theatre", duration_min: "95", description: "In two acts.\nWith a box.", "performers[]": "Ann" };
  const address = await makesOne(desk.page, {
    path: "/organizer/events/new", save: "event-form-save", typed, wrong: { duration_min: "long" }, made: /\/events\/evt_\w+$/,
    list: ({ title } = typed) => count("/v1/events?limit=200", title), named: { title: "The Prompter Returns" },
  });
  await changesInTwoTabs(desk, {
    path: `${new URL(address).pathname}/edit`, save: "event-form-save", first: { host: "The House" },
    second: { age_rating: "12" },
  });
  assert.deepEqual(desk.wrong, []);
  await desk.context.close();
});

test("dates: one, many, changed, moved and called off", async () => {
  const desk = await atDesk();
  const { context, page } = desk;
  const event = `/organizer/events/${stage.event}`;
  const dates = async (day) => {
    const { items } = await organizer("GET", `/v1/events/${stage.event}/performances?limit=200`);
    return items.filter((item) => item.local_starts_at.startsWith(day));
  };
  const typed = { starts_at: "2099-06-01T19:30", "price-0-0": "25", "price-1-0": "15" };
  const address = await makesOne(page, {
    path: `${event}/performances/new`, save: "offer-form-save", typed, wrong: { "price-0-0": "2.505" }, made: /\/performances\/prf_\w+$/,
    list: async ({ starts_at } = typed) => (await dates(starts_at)).length, named: { starts_at: "2099-06-02T19:30" },
  });
  const performance = new URL(address).pathname;
  await changesInTwoTabs(desk, {
    path: `${performance}/edit`, save: "offer-form-save", first: { "price-0-0": "30" }, second: { "price-1-0": "20" },
  });

  // A rejected form is opened again after another tab has changed a different price.
  await page.goto(`${performance}/edit`);
  await type(page, { "price-0-0": "2.505" });
  await send(page, "offer-form-save");
  await page.getByTestId("faults").waitFor();
  await page.waitForLoadState();
  const colleague = await context.newPage();
  await colleague.goto(`${performance}/edit`);
  await type(colleague, { "price-1-0": "18" });
  await send(colleague, "offer-form-save");
  await colleague.close();
  await page.reload();
  await page.getByTestId("input-restored").waitFor();
  await has(page, { "price-0-0": "2.505" }, "the changed field is restored");
  assert.equal(Number(await field(page, "price-1-0").inputValue()), 18, "the other field has the saved price");

  // A series: its preview is loaded again, and it is made once.
  await page.goto(`${event}/series`);
  const series = { from: "2099-07-01", until: "2099-07-31", "times[]": "19:30", "price-0-0": "25", "price-1-0": "15" };
  await type(page, series);
  await page.getByRole("checkbox", { name: "Fri" }).check();
  await page.getByTestId("series-preview").click();
  await page.getByTestId("preview-count").waitFor();
  await page.waitForLoadState();
  await page.reload();
  await has(page, series, "after loading the preview again");
  assert.ok(await page.getByRole("checkbox", { name: "Fri" }).isChecked());
  await page.getByTestId("series-preview").click();
  await page.getByTestId("series-create").waitFor();
  await page.waitForLoadState();
  await page.getByTestId("series-create").dblclick();
  await page.getByTestId("made").waitFor();
  await page.goBack();
  await has(page, series, "after going back from what was made");
  await page.getByTestId("series-preview").click();
  await page.getByTestId("preview-count").waitFor();
  assert.equal((await dates("2099-07")).length, 5, "the series is made once");

  // Moved: gone back from and reloaded, it is not offered again.
  await page.goto(`${performance}/reschedule`);
  await page.locator("[name=starts_at]").first().fill("2099-06-03T20:00");
  await page.getByTestId("reschedule-see").click();
  await page.getByTestId("affected").waitFor();
  await page.reload();
  await page.getByTestId("reschedule-confirm").dblclick();
  await page.getByTestId("told").waitFor();
  await page.goBack();
  await page.reload();
  await page.getByText("already has these times").first().waitFor();
  assert.equal((await dates("2099-06-03T20:00")).length, 1);

  // Called off, in a tab that does not know that it was moved; whoever comes back is told.
  const other = await context.newPage();
  await Promise.all([page.goto(`${performance}/cancellation`), other.goto(`${performance}/cancellation`)]);
  await type(page, { reason: "The lead is ill" });
  await page.reload();
  await has(page, { reason: "The lead is ill" }, "after loading the page again");
  await page.getByTestId("call-off").dblclick();
  await page.getByTestId("cancelled").waitFor();
  await page.goBack();
  await page.getByTestId("cancelled").waitFor();
  await type(other, { reason: "It rains" });
  await other.getByTestId("call-off").click();
  await other.getByTestId("cancelled").waitFor();
  const [{ cancelled_because }] = await dates("2099-06-03T20:00");
  assert.equal(cancelled_because, "The lead is ill");
  assert.deepEqual(desk.wrong, []);
  await context.close();
});
