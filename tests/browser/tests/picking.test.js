/** Choosing seats: what is looked for, what is told of a view, and that the map proposes what the node would give. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson, openBrowser, openSeats, seatBox } from "../src/browser.js";
import { api, putOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

/** Halls in which the rule has something to decide. */
const HALLS = {
  "a cinema of two curved blocks with pillars": { stage: { shape: "screen", outline: [[-8, -6], [8, -6], [8, -5], [-8, -5]] }, sections: [{ key: "s", name: "Stalls", price_category: "a", blocks: [{ rows: "A-H", seats: 9, at: [-6, 0], curve: 20, numbering: "odd", restricted_view: [{ rows: "D-G", seats: "3" }], accessible: [{ rows: "A,H", seats: "1" }] }, { rows: "A-H", seats: 8, at: [6, 0], curve: 20, numbering: "even", price_category: "b", restricted_view: [{ rows: "A-H", seats: "10" }] }] }] },
  "straight rows with an aisle and a gap": { sections: [{ key: "s", name: "Stalls", price_category: "a", blocks: [{ rows: "A-F", seats: 13, at: [0, 0], aisle_after: [6], without: [{ rows: "C", seats: "3" }], accessible: [{ rows: "A,F", seats: "1,13" }], companion: [{ rows: "A,F", seats: "2,12" }] }] }] },
  "two blocks whose rows have the same labels": { sections: [{ key: "s", name: "Stalls", price_category: "a", blocks: [{ rows: "A-D", seats: 7, at: [-6, 0], numbering: "odd" }, { rows: "A-D", seats: 8, at: [6, 0], numbering: "even", price_rows: [{ rows: "C-D", price_category: "b" }] }] }] },
  "ranks against the order, two prices, tables": { sections: [{ key: "c", name: "Circle", rank: 5, price_category: "b", blocks: [{ rows: "A-C", seats: 9, at: [0, 14], curve: 20, price_seats: [{ rows: "A", seats: "1-4", price_category: "a" }] }] }, { key: "s", name: "Stalls", rank: 1, price_category: "a", rows: [{ label: "B", rank: 9, seats: row(7, 4) }, { label: "A", rank: 2, seats: row(6, 2) }], tables: [{ labels: "1-3", chairs: 5, at: [-8, -8], columns: 3, accessible: "2" }] }] },
};
const PARTIES = [1, 2, 3, 4, 5, 7];
let node, browser, organizer, event, venue;

function row(count, y) {
  return Array.from({ length: count }, (_, nth) => ({ number: String(nth + 1), x: nth + (nth > 2 ? 1.5 : 0), y, ...(nth === 3 && { apart: true }) }));
}

before(async () => {
  node = await startMarquee({ empty: true });
  organizer = await signedIn(node, "organizer");
  venue = await organizer("POST", "/v1/venues", { name: "Playhouse", kind: "theater", address: "1 Side Street", city: "Chicago", region: "IL", country: "US", zip: "60601", time_zone: "America/Chicago" });
  event = await organizer("POST", "/v1/events", { kind: "theatre", title: "The Understudy" });
  browser = await openBrowser();
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

/** Puts a hall on sale; gives the performance's id. */
async function onSale(name, drawing, prices = [6200, 3800], terms = {}) {
  const price_categories = [{ key: "a", name: "Front", color: "#8e5bd0" }, { key: "b", name: "Rear", color: "#2f7d4f" }];
  const hall = await organizer("POST", `/v1/venues/${venue.id}/halls`, { name, seat_map: { price_categories, ...drawing } });
  const performance = await organizer("POST", "/v1/performances", {
    event_id: event.id, hall_id: hall.id, starts_at: "2099-05-01T19:30", currency: "USD",
    prices: [{ category: "a", amount: prices[0] }, { category: "b", amount: prices[1] }], ...terms,
  });
  return performance.id;
}

/** Numbers that are the same in every run. */
function dice(seed) {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fffffff;
    return Math.floor((state / 0x80000000) * below);
  };
}

test("the map proposes the seats that the node would give, in halls of every kind", async () => {
  const guest = api(node.url);
  const { page, wrong, context } = await newPerson(browser, node.url);
  let [compared, found] = [0, 0];
  for (const [name, drawing] of Object.entries(HALLS)) {
    const performance = await onSale(name, drawing);
    await openSeats(page, performance);
    const roll = dice(7);
    for (let round = 0; round < 5; round++) {
      const { seats } = await guest("GET", `/v1/performances/${performance}/seats`);
      const free = seats.filter((seat) => seat.status === "free");
      if (round > 0) {
        const gone = free.filter(() => roll(5) === 0).map((seat) => seat.id);
        await organizer("POST", `/v1/performances/${performance}/kills`, { seats: gone, reason: "in the test's way" });
      }
      for (const quantity of PARTIES) {
        for (const wish of [{}, { accessible: true }, { price_category: "b" }, { section: "Stalls" }]) {
          const mine = await page.evaluate(proposed, { performance, quantity, wish });
          const theirs = await held(guest, performance, { quantity, ...wish });
          assert.deepEqual(mine, theirs, `${name}: ${quantity} with ${JSON.stringify(wish)} in round ${round}`);
          compared += 1;
          if (theirs.length > 0) found += 1;
        }
      }
    }
  }
  assert.ok(compared >= 300 && found >= 100, `${compared}, of which ${found} found seats`);
  assert.deepEqual(wrong, []);
  await context.close();
});

/** What the page's own modules propose for what the node says just now: seats' ids. Runs in the browser. */
async function proposed({ performance, quantity, wish }) {
  const base = document.querySelector("script[src*='seat-map/page.js']").src.replace("page.js", "");
  const [{ Hall }, { Neighbours }, { propose }] = await Promise.all(["hall", "neighbours", "proposal"].map((name) => import(`${base}${name}.js`)));
  const hall = new Hall(await (await fetch(`/v1/performances/${performance}/seats`, { cache: "no-store" })).json());
  const fits = (seat) => (!wish.price_category || hall.categories[hall.category[seat]].key === wish.price_category) && (!wish.section || hall.section(seat).name === wish.section);
  return propose(hall, new Neighbours(hall), { quantity, fits, accessible: wish.accessible ?? false }).map((seat) => hall.ids[seat]);
}

/** What the node holds for somebody who asks for its best, and lets go of at once. */
async function held(guest, performance, best_available) {
  try {
    const hold = await guest("POST", `/v1/performances/${performance}/holds`, { best_available });
    await guest("DELETE", `/v1/holds/${hold.id}`, undefined, { "x-hold-token": hold.token });
    return hold.seats.map((seat) => seat.id);
  } catch (error) {
    if (/none-side-by-side|not-enough|seats-taken/.test(error.message)) return [];
    throw error;
  }
}

const VIEWS = {
  stage: { shape: "stage", label: "Stage", outline: [[-8, -6], [8, -6], [8, -3], [-8, -3]] },
  sections: [
    { key: "s", name: "Stalls", price_category: "a", color: "#3b6fd4", blocks: [{ rows: "A-D", seats: 10, at: [0, 0], restricted_view: [{ rows: "A", seats: "1-10" }, { rows: "B", seats: "1" }] }] },
    { key: "c", name: "Circle", rank: 10, price_category: "b", blocks: [{ rows: "E-F", seats: 10, at: [0, 9] }] },
  ],
};

test("a restricted view is told on the list, in the basket and before one pays, and is not proposed", async () => {
  const performance = await onSale("Pillars", VIEWS);
  const { page, wrong, context } = await newPerson(browser, node.url);
  await openSeats(page, performance);
  // The front row is the best, and one sees little from it.
  await page.getByTestId("best-available").getByRole("button").click();
  await page.getByTestId("proposal").waitFor();
  const proposed = await page.getByTestId("basket-seat").evaluateAll((lines) => lines.map((line) => line.querySelector(".place").textContent));
  assert.ok(proposed.every((place) => /Row B|row B/.test(place)), proposed.join());
  await page.locator("[data-clear]").click();

  const box = await seatBox(page, "Stalls", "A", 4);
  assert.match(await box.locator("..").innerText(), /restricted view/);
  await box.check();
  assert.match(await page.getByTestId("basket-seat").innerText(), /restricted view/);
  await page.getByTestId("basket-continue").click();
  await page.waitForURL("**/checkout/**");
  assert.match(await page.locator("main").innerText(), /restricted view/);
  assert.deepEqual(wrong, []);
  await context.close();
});

test("the map and the list show what lies between two prices, has a clear view, and is in a row", async () => {
  const performance = await onSale("Filters", VIEWS);
  const { page, wrong, context } = await newPerson(browser, node.url);
  await openSeats(page, performance);
  const section = (name) => page.getByTestId("seat-list").locator("details", { has: page.getByText(name, { exact: true }) }).first();
  const announced = (words) => page.getByTestId("announcements").filter({ hasText: words }).waitFor();
  await page.getByTestId("price-most").fill("50");
  await announced("20 available seats match");
  await section("Stalls").waitFor({ state: "hidden" });
  assert.equal(await section("Circle").isVisible(), true);
  await page.getByTestId("price-least").fill("45");
  await page.getByTestId("list-empty").waitFor();
  await page.getByTestId("filter-reset").click();
  await section("Stalls").waitFor();
  assert.equal(await page.getByTestId("price-most").inputValue(), "");

  await page.getByTestId("only-clear").check();
  await announced("49 available seats match");
  await section("Stalls").locator("summary").first().click();
  const row = (label) => section("Stalls").locator("details", { has: page.getByText(`Row ${label}`, { exact: true }) }).first();
  await row("B").waitFor();
  assert.equal(await row("A").isVisible(), false);
  await row("B").locator("summary").click();
  await row("B").getByRole("checkbox", { name: /^Seat 2,/ }).waitFor();
  assert.equal(await row("B").getByRole("checkbox", { name: /^Seat 1,/ }).isVisible(), false);

  await page.getByTestId("seat-search").fill("f");
  await section("Stalls").waitFor({ state: "hidden" });
  await section("Circle").waitFor();
  await page.getByTestId("seat-search").fill("stal");
  await section("Circle").waitFor({ state: "hidden" });
  await row("D").waitFor();
  assert.deepEqual(wrong, []);
  await context.close();
});

test("of a balcony no sketch is drawn, only how far it is", async () => {
  const performance = await onSale("Balcony", VIEWS);
  const { page, wrong, context } = await newPerson(browser, node.url);
  await openSeats(page, performance);
  const sketch = page.getByTestId("sight").locator("canvas");
  const caption = page.getByTestId("sight").locator("figcaption");
  await page.getByTestId("seat-map-canvas").focus();
  for (let step = 0; step < 6; step++) await page.keyboard.press("ArrowUp");
  await page.getByTestId("announcements").filter({ hasText: "Stalls" }).waitFor();
  await sketch.waitFor();
  for (let step = 0; step < 8; step++) await page.keyboard.press("ArrowDown");
  await page.getByTestId("announcements").filter({ hasText: "Circle" }).waitFor();
  await sketch.waitFor({ state: "hidden" });
  assert.match(await caption.innerText(), /^About \d+ ft from the stage$/);
  assert.deepEqual(wrong, []);
  await context.close();
});

test("the view, the colour of a section and the focal point are set in the editor and kept", async () => {
  const hall = await organizer("POST", `/v1/venues/${venue.id}/halls`, { name: "Painted", seat_map: { price_categories: [{ key: "a", name: "A", color: "#3366cc" }], sections: [{ key: "s", name: "Stalls", price_category: "a", blocks: [{ rows: "A-C", seats: 6, at: [0, 0] }] }] } });
  const { page, wrong, context } = await newPerson(browser, node.url, { viewport: { width: 1280, height: 800 } });
  await signInAs(page, node, "organizer");
  await page.goto(`/organizer/halls/${hall.id}`);
  await page.locator("[data-testid=editor][data-ready=true]").waitFor();
  await page.getByTestId("edit-section").click();
  await page.getByTestId("section-color").fill("#aa3355");
  await page.locator("[data-testid=tree-thing][data-kind=block]").click();
  await page.locator("details:has(#pick-rows) > summary").click();
  await page.locator("#pick-rows").fill("B");
  await page.locator("#pick-seats").fill("2-3");
  await page.locator("#pick-seats").press("Enter");
  await page.getByTestId("seat-restricted").click();
  await page.getByTestId("seat-accessible").click();
  await page.getByTestId("focal-here").click();
  await page.getByTestId("save").click();
  await page.waitForFunction((version) => Number(document.querySelector("[data-testid=editor]").dataset.version) > version, hall.version);
  const kept = await api(node.url)("GET", `/v1/halls/${hall.id}/seat-map?as_drawn=true`);
  const traced = await api(node.url)("GET", `/v1/halls/${hall.id}/seat-map`);
  const [, second, third] = traced.sections[0].rows[1].seats;
  assert.deepEqual(traced.focal_point, [(second.x + third.x) / 2, second.y]);
  assert.equal(kept.sections[0].color, "#aa3355");
  assert.deepEqual(kept.sections[0].blocks[0].restricted_view, [{ rows: "B", seats: "2,3" }]);
  assert.deepEqual(kept.sections[0].blocks[0].accessible, [{ rows: "B", seats: "2,3" }]);
  assert.deepEqual(wrong, []);
  await context.close();
});

test("on a phone, prices come first, the best seats are shown, and one button continues", async () => {
  const { performance } = await putOnSale(organizer);
  const { page, wrong, context } = await newPerson(browser, node.url, { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true });
  const isOnScreen = async (id) => {
    const { y, height } = await page.getByTestId(id).boundingBox();
    return y >= 0 && y + height <= 844;
  };
  await openSeats(page, performance);
  const notice = await page.getByTestId("sandbox-notice").boundingBox();
  assert.ok(notice.height < 30, "the test mode notice takes one line");
  assert.ok((await page.getByRole("banner").boundingBox()).height - notice.height < 60);
  assert.ok(await isOnScreen("legend"));
  await page.getByRole("button", { name: "Find the best seats" }).click();
  await page.getByTestId("proposal").waitFor();
  assert.ok(await isOnScreen("seat-map-canvas"));
  await page.getByTestId("chosen-seats").filter({ hasText: /^row A, seats \d+ and \d+$/ }).waitFor();
  assert.deepEqual(await page.locator(".button:not(.quiet):visible").allInnerTexts(), ["Continue"]);
  await page.getByTestId("menu").click();
  await page.getByTestId("sign-in-link").click();
  await page.waitForURL((url) => url.pathname === "/sign-in");
  assert.deepEqual(wrong, []);
  await context.close();
});

const ACCESSIBLE = {
  sections: [
    { key: "s", name: "Stalls", price_category: "a", blocks: [{ rows: "A-B", seats: 4, at: [0, 0], accessible: [{ rows: "A", seats: "1" }], companion: [{ rows: "A", seats: "2" }] }] },
    { key: "c", name: "Circle", price_category: "b", blocks: [{ rows: "E", seats: 8, at: [0, 5] }] },
  ],
};

test("unpriced seats are unavailable, and a party that cannot sit together is offered the waiting list", async () => {
  const waited = await organizer("POST", "/v1/events", { kind: "theatre", title: "A very long title, ".repeat(8), waitlist_offers: true });
  const performance = await onSale("Closed circle", ACCESSIBLE, undefined, { event_id: waited.id, prices: [{ category: "a", amount: 6200 }] });
  const { page, wrong, context } = await newPerson(browser, node.url, { viewport: { width: 1366, height: 768 } });
  const find = async (quantity) => {
    await page.getByTestId("best-available").getByLabel("Tickets").fill(String(quantity));
    await page.getByRole("button", { name: "Find the best seats" }).click();
  };
  await openSeats(page, performance);
  assert.deepEqual(await page.getByTestId("seat-list").locator("summary .small").allInnerTexts(), ["6 left · 1 wheelchair space", "not sold online"]);
  assert.equal(await (await seatBox(page, "Circle", "E", 1)).isDisabled(), true);

  await find(5);
  await page.getByTestId("proposal").getByRole("link", { name: "Join the waiting list" }).waitFor();
  await find(7);
  await page.getByTestId("notices").getByRole("link", { name: "Join the waiting list" }).click();
  assert.equal(await page.getByLabel("Number of people").inputValue(), "7");

  // The long title, the notice about the code and the form all leave the whole map on the first screen.
  await openSeats(page, `${performance}?party=7&code=WRONG`);
  await page.getByTestId("code-rejected").waitFor();
  const { y, height } = await page.getByTestId("seat-map-canvas").boundingBox();
  assert.ok(y + height <= 768 && height > 768 / 3, `${y} + ${height}`);
  await (await seatBox(page, "Stalls", "B", 1)).check();
  assert.ok((await page.getByTestId("basket").boundingBox()).y < (await page.getByTestId("waitlist").boundingBox()).y, "a filled basket comes first");
  assert.deepEqual(wrong, []);
  await context.close();
});

test("the map asks before it takes a companion seat without its wheelchair space", async () => {
  const performance = await onSale("Companions", ACCESSIBLE);
  const { page, wrong, context } = await newPerson(browser, node.url);
  await openSeats(page, performance);
  const question = page.getByTestId("companion-question");
  const [space, companion] = [await seatBox(page, "Stalls", "A", 1), await seatBox(page, "Stalls", "A", 2)];
  await companion.click();
  await question.getByText("Stalls, row A, seat 2").waitFor();
  await question.getByRole("button", { name: "Choose another seat" }).click();
  assert.equal(await companion.isChecked(), false);

  await space.check();
  await companion.check();
  assert.deepEqual(await page.getByTestId("basket-seat").locator("b").allInnerTexts(), ["wheelchair space", "companion seat"]);
  await space.uncheck();
  await page.getByTestId("basket-continue").click();
  await page.getByTestId("companion-confirm").click();
  await page.waitForURL("**/checkout/**");
  assert.deepEqual(wrong, []);
  await context.close();
});

test("a hall of one price and clear views offers no filter", async () => {
  const { performance } = await putOnSale(organizer);
  const { page, context } = await newPerson(browser, node.url);
  await openSeats(page, performance);
  assert.equal(await page.getByTestId("filter").isVisible(), true);
  const one = await onSale("One price", { sections: [VIEWS.sections[1]] }, [3800, 3800]);
  await openSeats(page, one);
  assert.equal(await page.getByTestId("filter").isVisible(), false);
  await context.close();
});

test("a hold at a table is known in other tabs, and its seats are chosen again when it is changed or lapses", async () => {
  const club = { stage: VIEWS.stage, sections: [{ key: "r", name: "Room", price_category: "a", tables: [{ labels: "1-2", chairs: 4, at: [0, 0], columns: 2 }] }] };
  const terms = { concessions: ["adult", "child"], prices: [{ category: "a", amount: 2000 }, { category: "a", concession: "child", amount: 500 }] };
  const performance = await onSale("Club", club, undefined, terms);
  const { page, wrong, context } = await newPerson(browser, node.url, { locale: "en-AU" });
  const other = await context.newPage();
  await other.goto("/");
  const bar = other.getByTestId("held-reminder");
  const basketOf = async (tab) => {
    await tab.getByTestId("basket-total").filter({ hasText: "$25.00" }).waitFor();
    return tab.getByTestId("basket-seat").evaluateAll((lines) => lines.map((line) => `${line.querySelector(".place").textContent} ${line.querySelector("select").value}`));
  };
  const chosen = ["Room · Table 1, seat 1 adult", "Room · Table 1, seat 2 child"];

  await openSeats(page, performance);
  await page.getByTestId("best-available").getByRole("button").click();
  await page.getByTestId("sight").getByText(/^About \d+ m from the stage$/).waitFor();
  await page.getByTestId("concession").last().selectOption("child");
  assert.deepEqual(await basketOf(page), chosen);
  assert.equal(await page.getByTestId("proposal").isVisible(), false, "the proposal names a total that is gone");
  await page.getByTestId("basket-continue").click();
  await bar.getByText(/Reserved for you: \d+:\d\d left/).waitFor();

  assert.equal(await page.getByTestId("ticket-type").last().inputValue(), "child");
  const checkout = await bar.getByRole("link", { name: "Go to checkout" }).getAttribute("href");

  // The node lets go of it behind the tabs' backs, and their time runs out.
  await context.request.post(`${checkout}/release`, { form: {}, headers: { origin: node.url } });
  await other.evaluate(() => localStorage.setItem("marquee.holds", localStorage.getItem("marquee.holds").replace(/"until":\d+/, `"until":${Date.now()}`)));
  await bar.getByRole("link", { name: "Choose tickets again" }).click();
  assert.deepEqual(await basketOf(other), chosen);
  assert.equal(await bar.count(), 0);
  assert.deepEqual(wrong, []);
  await context.close();
});
