/** The scanner page on a phone, with its node and without. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { eventually } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { KEYBOARDS, keyPresses } from "../src/keyboards.js";
import { api, putOnSale, signedIn } from "../src/marquee.js";
import { newPhone } from "../src/phones.js";
import { symbolOf } from "../src/photographs.js";

const HOUR_MS = 3_600_000;

let node, browser, organizer;

before(async () => {
  ({ node, browser } = await openHouse({ onSale: false }));
  organizer = await signedIn(node, "organizer");
});

after(closeHouse);

/** A venue of its own, with a `performance` in many years and one `tonight`. */
async function newVenue() {
  const stage = await putOnSale(organizer);
  const office = `/v1/offices/${stage.venue}`;
  const seat_map = await organizer("GET", `/v1/halls/${stage.hall}/seat-map`);
  let halls = 0;
  /** Another performance in two hours. */
  const date = async (rules) => {
    const hall = await organizer("POST", `/v1/venues/${stage.venue}/halls`, { name: `Studio ${++halls}`, seat_map });
    const { id } = await organizer("POST", "/v1/performances", {
      event_id: stage.event, hall_id: hall.id, currency: "USD", starts_at: `${new Date(Date.now() + 2 * HOUR_MS).toISOString().slice(0, 16)}:00Z`,
      prices: [{ category: "front", amount: 6200 }, { category: "rear", amount: 3800 }],
    });
    if (rules) await organizer("PUT", `${office}/rules?performance_id=${id}`, rules);
    return id;
  };
  const tonight = await date();
  return {
    ...stage, office, date, tonight,
    enrol: (name, more) => organizer("POST", `${office}/members`, { name, duty: "scanner", ...more }),
    count: () => organizer("GET", `/v1/performances/${tonight}/door/count`),
    async sell(quantity, performance_id = tonight, name = "Greta Guest") {
      const order = await api(node.url)("POST", `/v1/events/${stage.event}/bookings`, {
        performance_id, best_available: { quantity }, payment: { method: "card_ok" }, email: `${randomUUID()}@example.org`, name,
      }, { "idempotency-key": randomUUID(), prefer: "wait=30" });
      return { ...order, codes: order.tickets.map(({ code }) => code) };
    },
  };
}

async function scannerAt(t, venue, gate, { maySearch = false, ...options } = {}) {
  const [member, phone] = await Promise.all([venue.enrol(gate, { may_search: maySearch }), newPhone(t, browser, node, options)]);
  await phone.page.goto(`/door#${member.setup.code}`);
  await phone.is("online");
  return { ...phone, member };
}

const said = (page) => page.evaluate(() => window.answerText);
const withBadSignature = (code) => code.slice(0, 140) + (code[140] === "A" ? "B" : "A") + code.slice(141);

test("the door and the till can be installed, and Safari keeps a setup code for the installed app", async (t) => {
  const { code } = (await (await newVenue()).enrol("North")).setup;
  const phone = await newPhone(t, browser, node);
  const { context, page } = phone;
  await context.addInitScript(() => (navigator.standalone = sessionStorage.isInstalled === "true"));
  const protocol = await context.newCDPSession(page);
  for (const path of ["/till", `/door#${code}`]) {
    await page.goto(path);
    await page.getByText("Home Screen").waitFor();
    const { errors, url, manifest } = await protocol.send("Page.getAppManifest");
    assert.deepEqual([errors, manifest.display], [[], "kStandalone"]);
    assert.equal(new URL(manifest.startUrl).pathname, path.slice(0, 5));
    const [icon] = (await (await page.request.get(url)).json()).icons;
    assert.equal((await page.request.get(new URL(icon.src, url).href)).headers()["content-type"], "image/png");
  }
  assert.equal(await page.locator("[name=code]").inputValue(), code);

  await page.evaluate(() => (sessionStorage.isInstalled = "true"));
  await page.goto("/till");
  await page.goto(`/door#${code}`);
  await phone.is("online");
});

test("the camera sets a phone up and reads a ticket; a scanner types; a code within two seconds is one scan", async (t) => {
  const venue = await newVenue();
  const { id, codes } = await venue.sell(4, venue.tonight, "<b>Greta</b>");
  await organizer("PUT", `/v1/bookings/${id}/note`, { note: "Comes with a guide dog" });
  const phone = await newPhone(t, browser, node);
  const { page } = phone;
  await page.goto("/door");
  await phone.button("Start camera").click();
  await phone.film((await venue.enrol("North")).setup.qr);
  await phone.is("online");
  assert.deepEqual(await violations(page), []);
  assert.equal(await phone.verdict(() => phone.film(symbolOf([[codes[0]]], "Q"))), "admitted");
  assert.match(await said(page), /Welcome.*Stalls.*<b>Greta<\/b>.*guide dog.*The Understudy/s);
  await phone.button("Next").click();
  await phone.button("Stop camera").click();

  assert.equal(await phone.verdict(() => page.keyboard.type(`${codes[1]}\n`)), "admitted");
  assert.deepEqual(await violations(page), []);
  assert.equal(await phone.verdict(() => phone.paste(codes[2], codes[2])), "admitted");
  assert.equal(await phone.scan(codes[2]), "used");
  assert.match(await said(page), /Just admitted here.*First entry: .*\d:\d\d.* · North/s);
  assert.deepEqual(await violations(page), []);
  assert.equal(await phone.scan("https://example.org/"), "unreadable");
  assert.deepEqual(await violations(page), []);
  assert.equal(await phone.scan(withBadSignature(codes[2])), "forged");
  assert.deepEqual(await violations(page), []);
  assert.deepEqual(await page.evaluate(() => window.answers), ["admitted", "admitted", "admitted", "used", "unreadable", "forged"]);
  assert.equal(new Set((await page.evaluate(() => window.vibrations)).map(String)).size, 3);
  for (const [code, laterMs] of [[codes[1], 0], [codes[2], 10_000]]) {
    await phone.skip(laterMs);
    assert.equal(await phone.scan(code), "used");
    assert.match(await said(page), /Already used/);
  }

  await phone.button("Next").click();
  await page.evaluate((rawValue) => {
    window.BarcodeDetector = class {
      static getSupportedFormats = async () => ["qr_code"];
      detect = async () => [{ rawValue: "aside", boundingBox: new DOMRect(0, 0, 90, 90) }, { rawValue, boundingBox: new DOMRect(270, 190, 90, 90) }];
    };
  }, codes[3]);
  assert.equal(await phone.verdict(() => phone.button("Start camera").click()), "admitted");
  await page.getByText("Inside4Arrived4Sold4").waitFor();

  const mayFilm = () => page.evaluate(() => document.featurePolicy.allowsFeature("camera"));
  assert.equal(await mayFilm(), true);
  for (const path of ["/", "/sign-in", "/doorway"]) {
    await page.goto(path);
    assert.equal(await mayFilm(), false, path);
  }
});

/** Presses the keys that a handheld scanner with a US layout presses for `text`, on a device with the given keyboard. */
async function scannerTypes({ context, page }, text, keyboard = "us") {
  const session = await context.newCDPSession(page);
  await Promise.all(keyPresses(text, keyboard).map(({ key, code, shiftKey }) => {
    const character = key === "Enter" ? { text: "\r", windowsVirtualKeyCode: 13 } : { text: key };
    return session.send("Input.dispatchKeyEvent", { type: "keyDown", key, code, modifiers: shiftKey ? 8 : 0, ...character });
  }));
}

test("a handheld scanner works with any keyboard layout and with Caps Lock, in the field and outside, online and offline", async (t) => {
  const venue = await newVenue();
  const phone = await newPhone(t, browser, node);
  await phone.page.goto("/door");
  await phone.page.getByTestId("setup").waitFor();
  const codes = [];
  for (let order = 0; order < 2; order++) codes.push(...(await venue.sell(4)).codes);
  await scannerTypes(phone, `${(await venue.enrol("North")).setup.code}\n`, "german");
  await phone.is("online");
  const scan = (code, keyboard) => phone.verdict(() => scannerTypes(phone, `${code}\n`, keyboard));

  for (const keyboard of Object.keys(KEYBOARDS)) assert.equal(await scan(codes.pop(), keyboard), "admitted", keyboard);
  await phone.page.keyboard.press("Escape");
  await phone.page.getByRole("searchbox").fill("left over");
  assert.equal(await scan(codes.pop(), "french"), "admitted");
  assert.equal(await phone.page.locator("input[type=search]").inputValue(), "");
  assert.equal(await scan(withBadSignature(codes[0]), "capsLock"), "forged");
  phone.wifi.cut();
  assert.equal(await scan(codes.pop(), "german"), "admitted, alone");
});

test("a series barcode admits once offline, unless that date's ticket was offered to a friend", async (t) => {
  const venue = await newVenue();
  const { hall } = await organizer("GET", `/v1/performances/${venue.tonight}`);
  const prices = [{ category: "front", concession: "adult", amount: 9000 }];
  const later = await organizer("POST", "/v1/performances", { event_id: venue.event, hall_id: hall.id, currency: "USD", starts_at: "2098-01-01T19:30", prices });
  const series = await organizer("POST", "/v1/packages", { name: "Fridays", performance_ids: [venue.tonight, later.id], prices });
  const guest = api(node.url);
  const performances = [{ performance_id: later.id, selection: { best_available: { quantity: 2 } } }];
  const { holds } = await guest("POST", `/v1/packages/${series.id}/holds`, { performances }, { "idempotency-key": randomUUID() });
  const { bookings: [{ tickets: [own, offered] }] } = await guest("POST", "/v1/purchases", {
    holds: holds.map(({ id, token }) => ({ hold_id: id, hold_token: token })), email: "ada@example.org", payment: { method: "card_ok" },
  }, { "idempotency-key": randomUUID(), prefer: "wait=30" });
  await guest("POST", `/v1/tickets/${offered.id}/transfer`, { email: "ben@example.org", name: "Ben" }, { "x-order-token": holds[0].token });

  const phone = await scannerAt(t, venue, "North");
  phone.wifi.cut();
  assert.equal(await phone.verdict(() => scannerTypes(phone, `${own.series_barcode}\n`, "french")), "admitted, alone");
  for (const code of [own.series_barcode, own.code]) assert.equal(await phone.scan(code), "used, alone");
  assert.equal(await phone.scan(offered.series_barcode), "given_away, alone");
  await phone.page.keyboard.press("Escape");
  await phone.reconnect();
  await phone.is("online");
  assert.equal(await phone.scan(own.code), "used");
  assert.equal(await phone.scan(offered.series_barcode), "given_away");
});

test("wheelchair spaces are listed, checked in and printed, and an offline scan highlights them", async (t) => {
  const venue = await newVenue();
  const block = { rows: "A-B", seats: 4, at: [0, 5], accessible: [{ rows: "A", seats: "1" }], companion: [{ rows: "A", seats: "2" }] };
  const seat_map = { price_categories: [{ key: "front", name: "Front", color: "#8e5bd0" }], sections: [{ key: "stalls", name: "Stalls", price_category: "front", blocks: [block] }] };
  const hall = await organizer("POST", `/v1/venues/${venue.venue}/halls`, { name: "Annex", seat_map });
  const { starts_at } = await organizer("GET", `/v1/performances/${venue.tonight}`);
  const { id } = await organizer("POST", "/v1/performances", { event_id: venue.event, hall_id: hall.id, currency: "USD", starts_at, prices: [{ category: "front", amount: 6200 }] });
  await venue.sell(1, id, "Sam Standard");
  const { tickets } = await api(node.url)("POST", `/v1/events/${venue.event}/bookings`, {
    performance_id: id, best_available: { quantity: 3, accessible: true }, payment: { method: "card_ok" }, email: "wanda@example.org", name: "<b>Wanda",
  }, { "idempotency-key": randomUUID(), prefer: "wait=30" });
  const phone = await scannerAt(t, venue, "North", { maySearch: true });
  const found = phone.page.getByTestId("found");
  await phone.button("Wheelchair spaces and companion seats").click();
  await phone.button("Print").waitFor();
  assert.equal(await found.getByRole("listitem").count(), 2);
  assert.match(await found.textContent(), /<b>Wanda.*row A, seat 1.*wheelchair space.*row A, seat 2.*companion seat/s);
  // Until the end of the list, the search field covers a part of it.
  await phone.page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight));
  assert.deepEqual(await violations(phone.page), []);
  assert.equal(await phone.verdict(() => found.getByRole("listitem").last().getByRole("button").click()), "admitted");
  await phone.page.keyboard.press("Escape");
  await phone.page.emulateMedia({ media: "print" });
  assert.deepEqual([await found.isVisible(), await phone.page.getByRole("button").count()], [true, 0]);
  await phone.page.emulateMedia({ media: "screen" });

  phone.wifi.state = "down";
  assert.equal(await phone.scan(tickets.find((ticket) => ticket.seat_kind === "wheelchair").code), "admitted, alone");
  assert.match(await phone.page.locator(".door-note").textContent(), /wheelchair space/);
});

test("one tap checks in a whole booking, and guests are found by name, also offline", async (t) => {
  const venue = await newVenue();
  const [first, second] = [await venue.sell(3), await venue.sell(3)];
  await organizer("POST", `/v1/performances/${venue.tonight}/guests`, { text: "Ana Núñez Groß +1" });
  const phone = await scannerAt(t, venue, "North", { maySearch: true });
  const checkInAll = () => phone.verdict(() => phone.button("Check in all").click());
  // The used code stays on the screen, however slow the machine is.
  const showGroup = async ({ codes }) => [await phone.scan(codes[0]), await phone.scan(codes[0])];
  await showGroup(first);
  assert.equal(await checkInAll(), "admitted");
  assert.match(await said(phone.page), /2 of 2 checked in/);
  assert.deepEqual(await violations(phone.page), []);
  const search = async (words) => {
    await phone.page.getByLabel("Name or booking").fill(words);
    await phone.button("Search").click();
  };
  await eventually("the group's scans to be stored", async () => (await phone.kept()).posts[0].lastScan?.scans.length === 2);
  assert.doesNotMatch(JSON.stringify(await phone.kept()), /MQ1\.|Greta/);
  await phone.page.reload();
  await phone.is("online");
  await search("Greta");
  await phone.button("Check out").nth(2).waitFor();
  const { y, height } = await phone.button("Undo last scan").boundingBox();
  assert.ok(y + height < phone.page.viewportSize().height, "the button is on the screen, although the list is longer");
  let question = "";
  phone.page.once("dialog", (dialog) => {
    question = dialog.message();
    return dialog.accept();
  });
  await phone.button("Undo last scan").click();
  await phone.page.getByText("The scan was undone").waitFor();
  await phone.button("Check out").nth(1).waitFor({ state: "detached" });
  assert.equal((await venue.count()).admitted, 1);
  assert.match(question, new RegExp(`The Understudy · ${first.number}`));
  const later = await venue.sell(2, venue.performance, "Lena Later");
  await search(later.number);
  await phone.page.getByTestId("found").getByText("for a different performance").waitFor();
  assert.equal(await phone.page.getByRole("button", { name: "Check in" }).count(), 0);
  assert.equal(await phone.page.getByTestId("undo-result").textContent(), "");
  await phone.button("Close").click();

  phone.wifi.state = "down";
  await showGroup(second);
  assert.equal(await checkInAll(), "admitted, alone");
  assert.equal(await phone.scan(second.codes[2]), "used, alone");
  await phone.button("Next").click();
  await search("nobody");
  await phone.page.getByText("No match on the guest list").waitFor();
  await search("nunez gross");
  assert.equal(await checkInAll(), "admitted, alone");
  await phone.reconnect();
  await phone.is("online");
  assert.deepEqual(await venue.count(), { admitted: 6, inside: 6, objections: 0, sold: 8 });
});

test("a later slot is admitted only after a tap", async (t) => {
  const venue = await newVenue();
  const { hall, starts_at } = await organizer("GET", `/v1/performances/${venue.tonight}`);
  const later = await organizer("POST", "/v1/performances", {
    event_id: venue.event, hall_id: hall.id, shares_hall: true, currency: "USD", prices: [{ category: "front", amount: 6200 }],
    starts_at: new Date(Date.parse(starts_at) + HOUR_MS / 2).toISOString().replace(".000", ""),
  });
  const { codes: [code] } = await venue.sell(1, later.id);
  const phone = await scannerAt(t, venue, "North");
  assert.equal(await phone.scan(code), "later");
  await phone.button("Next").click();
  assert.equal(await phone.scan(code), "later");
  assert.equal(await phone.verdict(() => phone.button("Check in anyway").click()), "admitted");
  assert.equal(await phone.scan(code), "used");
});

test("a pause within a code is bridged, and unreadable input gets a neutral hint", async (t) => {
  const venue = await newVenue();
  const { codes, tickets } = await venue.sell(2);
  const phone = await scannerAt(t, venue, "North");
  const { page } = phone;
  await scannerTypes(phone, codes[0].slice(0, 70));
  await page.waitForTimeout(600);
  assert.equal(await phone.verdict(() => scannerTypes(phone, `${codes[0].slice(70)}\n`)), "admitted");

  for (const part of [codes[1].slice(70), codes[1].slice(0, -4)]) {
    assert.equal(await phone.verdict(() => scannerTypes(phone, `${part}\n`)), "unreadable");
    assert.match(await said(page), /Scan again/);
    assert.equal(await page.getByTestId("answer").getAttribute("data-tone"), "wait");
  }
  for (const number of [tickets[1].id, "7-4K2PQ"]) {
    await page.keyboard.press("Escape");
    await page.getByRole("searchbox").fill(number);
    assert.equal(await phone.verdict(() => phone.button("Check").click()), "number");
    assert.match(await said(page), /Scan the QR code/);
  }
  assert.equal(await phone.scan(codes[1]), "admitted");
});

test("a phone loses its node in the middle of a scan, is reloaded, and reports a duplicate", async (t) => {
  const venue = await newVenue();
  const { codes: [earlier, unanswered, copied, restless] } = await venue.sell(4);
  await organizer("POST", "/v1/checkins", { code: earlier, gate: "South" });
  const phone = await scannerAt(t, venue, "North", { colorScheme: "dark" });
  const { page, wifi } = phone;

  wifi.state = "deaf";
  const arrived = wifi.answered("checkins");
  assert.equal(await phone.scan(unanswered), "admitted, alone");
  assert.ok(await page.evaluate(() => window.expiredTimeoutsMs.some((ms) => ms < 2000)), "the scan has a short timeout");
  assert.match(await said(page), /Greta Guest.*Checked offline on this phone/s);
  await arrived;
  wifi.cut();
  await organizer("POST", "/v1/checkins", { code: copied, gate: "South" });
  assert.equal(await phone.scan(copied), "admitted, alone");

  await (await phone.context.newCDPSession(page)).send("Network.clearBrowserCache");
  await page.reload();
  await phone.is("alone", 2);
  assert.match(await page.getByTestId("notices").innerText(), /checking tickets offline.*2 scans not synced yet/s);
  assert.equal(await page.evaluate(() => document.featurePolicy.allowsFeature("camera")), true);
  for (const [code, gate] of [[copied, /North/], [earlier, /South/]]) {
    assert.equal(await phone.scan(code), "used, alone");
    assert.match(await said(page), gate);
  }
  for (const [direction, verdict] of [["Entry", "admitted"], ["Exit", "left"], ["Entry", "admitted"]]) {
    await phone.turn(direction);
    assert.equal(await phone.scan(restless), `${verdict}, alone`);
  }
  assert.match(JSON.stringify(await phone.kept()), /MQ1\./);

  await page.keyboard.press("Escape");
  await phone.reconnect();
  await phone.is("online");
  assert.match(await page.getByTestId("objection").innerText(), /^Already used(?=.*\d:\d\d[^\n]* · South)(?=.*\d:\d\d[^\n]* · North)/s);
  assert.deepEqual(await venue.count(), { admitted: 4, inside: 5, objections: 1, sold: 4 });
  assert.doesNotMatch(JSON.stringify(await phone.kept()), /MQ1\.|Greta/);
  assert.deepEqual(await violations(page), []);
  // The phone is online before it has refreshed its lists.
  await eventually("an incremental manifest request", async () => wifi.paths.some((path) => /manifests.*\.[1-9]/.test(path)));
});

test("a door's requests do not grow with its performances, and it downloads only the names that changed", async (t) => {
  const venue = await newVenue();
  const addDates = (count) => Promise.all(Array.from({ length: count }, () => venue.date()));
  /** Opens the page again, which refreshes everything. Returns the distinct API paths that it requested, without versions. */
  const refresh = async (phone) => {
    await phone.page.goto("about:blank");
    phone.wifi.paths.length = 0;
    await phone.page.goto("/door");
    await phone.is("online");
    await phone.page.waitForFunction(() => ["counts", "manifests"].every((list) => {
      return performance.getEntriesByType("resource").some(({ name }) => name.includes(`/door/${list}?`));
    }));
    return new Set(phone.wifi.paths.filter((path) => path.startsWith("/v1/")).map((path) => path.replace(/\.[^,&]*/g, "")));
  };
  await addDates(3);
  await venue.sell(2);
  const few = await refresh(await scannerAt(t, venue, "North"));
  const [last] = await addDates(36);
  const phone = await scannerAt(t, venue, "South", { maySearch: true });
  const many = await refresh(phone);
  assert.match(await phone.page.getByTestId("dates").innerText(), /40/);
  assert.equal(many.size, few.size);
  assert.doesNotMatch([...many].join(), /names/);

  const { codes: [code] } = await venue.sell(1, last, "Lars Late");
  const names = phone.page.waitForResponse(/door\/names/);
  await phone.page.reload();
  assert.deepEqual((await (await names).json()).items.map(({ performance_id }) => performance_id), [last]);
  await eventually("the names to be stored", async () => (await phone.kept()).names.filter(({ batches }) => Object.keys(batches).length > 0).length === 2);

  phone.wifi.paths.length = 0;
  await phone.page.getByRole("searchbox").fill("Lars");
  await phone.page.keyboard.press("Enter");
  await phone.page.getByRole("heading", { name: "Lars Late" }).waitFor();
  assert.equal(phone.wifi.paths.filter((path) => path.includes("/bookings?")).length, 1);
  phone.wifi.cut();
  assert.equal(await phone.scan(code), "admitted, alone");
  assert.match(await said(phone.page), /Lars Late/);
});

test("a rate-limited scan is repeated; an inconclusive one is decided by the phone, and reported until the node knows its ticket", async (t) => {
  const venue = await newVenue();
  const { codes: [limited, unknown, elsewhere] } = await venue.sell(3);
  const phone = await scannerAt(t, venue, "North");
  const { page } = phone;
  await page.evaluate(() => {
    const { fetch } = window;
    window.fetch = async (path, options) => {
      if (!path.startsWith("/v1/checkins")) return fetch(path, options);
      if (window.isLimited) {
        window.isLimited = false;
        return Response.json({ code: "rate-limited" }, { status: 429 });
      }
      if (!window.inconclusive) return fetch(path, options);
      window.hasReported ||= path.endsWith("batch");
      const verdict = { result: "refused", reason: "unknown", is_inconclusive: true, ...window.inconclusive };
      return Response.json({ ...verdict, items: JSON.parse(options.body).scans?.map(() => verdict) });
    };
    window.isLimited = true;
  });
  assert.equal(await phone.scan(limited), "admitted");

  await page.evaluate(() => (window.inconclusive = {}));
  assert.deepEqual([await phone.scan(unknown), await phone.scan(unknown)], ["admitted, alone", "used, alone"]);
  await page.evaluate(() => (window.inconclusive = { first_at: new Date().toISOString(), first_gate: "South" }));
  assert.equal(await phone.scan(elsewhere), "used, alone");
  await phone.reconnect();
  await page.waitForFunction(() => window.hasReported);
  await phone.is("online", 1);

  await page.evaluate(() => delete window.inconclusive);
  await page.keyboard.press("Escape");
  await phone.button("Settings").click();
  await phone.button("Done").click();
  await phone.is("online", 0);
  assert.equal(await page.getByTestId("objection").count(), 0);
  assert.equal((await venue.count()).admitted, 2);
});

test("the ledger and a phone that is alone say the same, whatever the phone's clock says", async (t) => {
  const [venue, foreign] = await Promise.all([newVenue(), newVenue()]);
  const ruled = async (rules) => (await venue.sell(1, await venue.date(rules))).codes[0];
  const changed = async (change, performance) => {
    const order = await venue.sell(1, performance);
    await change(order);
    return order.codes[0];
  };
  const [good] = (await venue.sell(1)).codes;
  const altered = (at) => good.slice(0, at) + (good[at] === "A" ? "B" : "A") + good.slice(at + 1);
  const calledOff = await venue.date();
  let given;
  const giveAway = async ({ token, tickets: [{ id }] }) => {
    const to = { email: "gus@example.org", name: "Gus" };
    const { offer } = await api(node.url)("POST", `/v1/tickets/${id}/transfer`, to, { "x-order-token": token });
    given = (await api(node.url)("POST", `/v1/tickets/${id}/acceptance`, { token: offer.token, ...to })).code;
  };
  const table = [
    [altered(140), "forged"],
    [altered(57), "forged"],
    [altered(8), "forged"],
    [(await foreign.sell(1)).codes[0], "not_here"],
    [(await venue.sell(1, venue.performance)).codes[0], "other_date"],
    [good, "not_inside admitted used left admitted"],
    [await ruled({ entries: 2, has_reentry: false }), "admitted admitted left used"],
    [await ruled({ opens_minutes_before: 30 }), "too_early"],
    [await ruled({ opens_minutes_before: 180, gates: [{ name: "North", price_categories: ["front"] }] }), "admitted"],
    [await ruled({ gates: [{ name: "North", price_categories: ["rear"] }] }), "other_gate"],
    [await changed(({ id }) => organizer("PUT", `/v1/bookings/${id}/note`, { is_blocked: true })), "blocked"],
    [await changed(({ id }) => organizer("POST", `/v1/bookings/${id}/cancellation`, {})), "cancelled"],
    [await changed(() => organizer("POST", `/v1/performances/${calledOff}/cancellation`, { reason: "Snow" }), calledOff), "cancelled"],
    [await changed(giveAway), "given_away"],
    [given, "admitted"],
  ];
  const late = await ruled({ closes_minutes_after: 0 });
  const phone = await scannerAt(t, venue, "North");
  const turnClockBack = (hours) => phone.page.evaluate((ms) => (localStorage.clockWrongByMs = -ms), hours * HOUR_MS);
  phone.wifi.cut();
  await turnClockBack(30);
  await phone.page.reload();
  await phone.is("alone");
  for (const [row, [code, verdicts]] of table.entries()) {
    for (const verdict of verdicts.split(" ")) {
      const is_exit = ["left", "not_inside"].includes(verdict);
      const [{ proof }] = (await phone.kept()).posts;
      const ledger = await api(node.url, proof.key)("POST", "/v1/checkins", { code, is_exit });
      if (is_exit) await phone.turn("Exit");
      assert.deepEqual([ledger.reason ?? ledger.result, (await phone.scan(code)).split(",")[0]], [verdict, verdict], `row ${row}`);
      if (is_exit) await phone.turn("Entry");
    }
  }
  for (const { form } of (await phone.kept()).unsent) assert.ok(Math.abs(Date.parse(form.at) - Date.now()) < HOUR_MS / 10, form.at);

  await phone.skip(3 * HOUR_MS);
  assert.equal(await phone.scan(late), "too_late, alone");
  await turnClockBack(60);
  await phone.page.reload();
  await phone.page.getByTestId("scanning").waitFor();
  assert.equal(await phone.scan(late), "too_late, alone");
});

test("a set-up code counts once; a revoked phone drops its lists, and keeps its scans until they can be sent", async (t) => {
  const venue = await newVenue();
  await organizer("PUT", `${venue.office}/rules`, { entries: 30 });
  const { codes } = await venue.sell(4);
  const [member, phone] = await Promise.all([venue.enrol("North"), newPhone(t, browser, node)]);
  const { page, wifi } = phone;
  const setUp = async ({ setup }) => {
    await page.getByLabel("Setup code").fill(setup.url);
    await phone.button("Set up").click();
  };
  await page.goto("/door");
  await page.getByTestId("setup").waitFor();
  wifi.state = "deaf";
  await Promise.all([wifi.answered("keys"), setUp(member)]);
  wifi.cut();
  await page.getByText("The server is not responding").waitFor();
  wifi.state = "up";
  await setUp(member);
  await phone.is("online");

  const second = await newPhone(t, browser, node, { locale: "de" });
  await second.page.goto(`/door#${member.setup.code}`);
  await second.page.getByText("schon benutzt oder zu alt").waitFor();
  assert.equal(new URL(second.page.url()).hash, "");

  wifi.cut();
  // More than one batch takes.
  for (let round = 0; round < 26; round++) {
    await phone.skip(2000);
    await phone.paste(...codes);
  }
  await phone.is("alone", 104);
  await organizer("DELETE", `${venue.office}/members/${member.number}`);
  await phone.reconnect();
  await page.getByText("This device was revoked").waitFor();
  await page.getByText("104 scans not synced yet").waitFor();
  assert.deepEqual(Object.entries(await phone.kept()).filter(([, rows]) => rows.length > 0).map(([name]) => name), ["unsent", "uses"]);
  assert.deepEqual(await violations(page), []);
  const [download] = await Promise.all([page.waitForEvent("download"), phone.button("Save as file").click()]);
  assert.equal(JSON.parse(await readFile(await download.path())).scans.length, 104);

  await setUp(await venue.enrol("North"));
  await phone.is("online");
  assert.deepEqual(await venue.count(), { admitted: 4, inside: 104, objections: 0, sold: 4 });
});

test("a clerk chooses performances and lets in by name; then the organizer scans with their account", async (t) => {
  const venue = await newVenue();
  const { codes } = await venue.sell(1, venue.performance, "Nora Nocode");
  await venue.enrol("Carla", { duty: "clerk", password: "velvet rope at seven" });
  const phone = await newPhone(t, browser, node);
  const { page } = phone;
  const enter = async (label, text) => {
    await page.getByLabel(label, { exact: true }).fill(text);
    await page.keyboard.press("Enter");
  };
  await page.goto(`/door?office=${venue.venue}`);
  await page.getByLabel("Name").fill("Carla");
  await enter("Password", "not this one");
  await page.getByText("Incorrect name or password").waitFor();
  await enter("Password", "velvet rope at seven");
  await phone.is("online");
  assert.equal(await phone.verdict(() => enter("Name or booking", codes[0])), "other_date");
  await phone.button("Next").click();
  await phone.button("Settings").click();
  await page.getByLabel("2099").check();
  assert.deepEqual(await violations(page), []);
  await enter("Gate", "Stage door");
  await enter("Name or booking", "nora");
  await phone.button("Check in").waitFor();
  assert.deepEqual(await violations(page), []);
  assert.equal(await phone.verdict(() => phone.button("Check in").click()), "admitted");
  assert.equal(await phone.scan(codes[0]), "used");
  assert.match(await said(page), /Stage door/);

  const [{ proof }] = (await phone.kept()).posts;
  await phone.button("Next").click();
  await phone.button("Settings").click();
  page.once("dialog", (dialog) => dialog.accept());
  await phone.button("Sign out of this door").click();
  await page.getByRole("link", { name: "Sign in with an account" }).click();
  await assert.rejects(api(node.url, proof.key)("GET", venue.office), /key-ended/);
  await page.locator("main [name=email]").fill(node.login("organizer").email);
  await enter("Password", node.login("organizer").password);
  await phone.button("Playhouse").last().click();
  await phone.is("online");
  await phone.context.clearCookies({ name: /access/ });
  assert.equal(await phone.scan((await venue.sell(1)).codes[0]), "admitted");

  // A green answer closes by itself, so its button may be gone already.
  await page.keyboard.press("Escape");
  await phone.context.clearCookies();
  await page.getByRole("link", { name: "Sign in another way" }).click();
  await page.getByLabel("Name", { exact: true }).fill("Carla");
  assert.equal((await phone.kept()).manifests.length, 1);
  await enter("Password", "velvet rope at seven");
  await phone.is("online");

  await (await phone.context.newPage()).goto("/door");
  await page.getByText("open in another tab").waitFor();
});

test("a phone reopens its database after the browser closes or deletes it, and warns while it cannot", async (t) => {
  const venue = await newVenue();
  const { codes } = await venue.sell(5);
  const phone = await scannerAt(t, venue, "North");
  const { page, wifi } = phone;
  await page.addInitScript(() => {
    const { open } = IDBFactory.prototype;
    window.reportError = () => {};
    IDBFactory.prototype.open = function (...parameters) {
      if (window.isStorageDown) throw new DOMException("Connection to Indexed Database server lost", "UnknownError");
      const request = open.apply(this, parameters);
      request.addEventListener("success", () => (window.connection = request.result));
      return request;
    };
  });
  await page.reload();
  await phone.is("online");

  await page.evaluate(() => {
    window.isStorageDown = true;
    window.connection.close();
  });
  assert.equal(await phone.scan(codes[0]), "admitted");
  const warning = page.getByText("cannot admit guests offline");
  await warning.waitFor();
  await page.evaluate(() => (window.isStorageDown = false));
  assert.equal(await phone.scan(codes[1]), "admitted");
  await warning.waitFor({ state: "detached" });

  wifi.cut();
  await page.evaluate(() => window.connection.close());
  assert.equal(await phone.scan(codes[2]), "admitted, alone");
  await page.evaluate(() => {
    window.connection.close();
    indexedDB.deleteDatabase("marquee-door");
  });
  assert.equal(await phone.scan(codes[3]), "admitted, alone");
  await page.reload();
  await phone.is("alone", 2);
  for (const code of codes.slice(1, 4)) assert.equal(await phone.scan(code), "used, alone");
  assert.equal(await phone.scan(codes[4]), "admitted, alone");
});

test("a phone that cannot check or keep a scan lets nobody in by itself, and the ticket stays good", async (t) => {
  const venue = await newVenue();
  const { codes } = await venue.sell(1);
  const phone = await scannerAt(t, venue, "North");
  const { page, wifi } = phone;
  await page.evaluate(() => {
    window.reportError = () => {};
    IDBObjectStore.prototype.put = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  wifi.cut();
  assert.equal(await phone.scan(codes[0]), "broken");

  wifi.state = "up";
  await page.addInitScript(() => (crypto.subtle.generateKey = () => Promise.reject(new DOMException("", "NotSupportedError"))));
  await page.reload();
  await phone.is("online");
  await page.getByText("This browser cannot check tickets while offline").waitFor();
  wifi.state = "deaf";
  assert.equal(await phone.scan(codes[0]), "no_signatures, alone");
  wifi.cut();
  await phone.reconnect();
  await phone.is("online");
  while ((await phone.kept()).uses.length === 0) await page.evaluate(() => new Promise(requestAnimationFrame));
  assert.equal(await phone.scan(codes[0]), "admitted");
  assert.deepEqual([(await venue.count()).inside, (await phone.kept()).uses[0].entries], [1, 1]);
});

test("Tab ends a code in its field; an evening outlasts midnight; an old copy's answer is none", async (t) => {
  const venue = await newVenue();
  const { codes } = await venue.sell(1);
  const phone = await scannerAt(t, venue, "North");
  const { page } = phone;
  await phone.button("Settings").click();
  await phone.button("Done").click();
  await page.getByRole("searchbox").fill(codes[0]);
  assert.equal(await phone.verdict(() => page.keyboard.press("Tab")), "admitted");
  assert.deepEqual((await phone.kept()).posts[0].picked, [], "saving the settings selects no performance");

  const chosen = await page.evaluate(async () => {
    const { Lists } = await import(performance.getEntriesByType("resource").find(({ name }) => name.endsWith("/lists.js")).name);
    const post = { office: { venue: { time_zone: "UTC" } }, dates: [1, 2].map((id) => ({ id, starts_at: `2099-05-0${id}T20:00Z` })) };
    return [["05", []], ["07", []], ["07", [1]], ["19", [1]]].flatMap(([hour, picked]) => {
      return new Lists({ ...post, picked }, null, null, { nowMs: () => Date.parse(`2099-05-02T${hour}:00Z`) }).chosen().map(({ id }) => id);
    });
  });
  assert.deepEqual(chosen, [1, 2, 1, 2]);

  await page.evaluate(() => {
    window.fetch = async () => Response.json({ code: "key-ended" }, { status: 401, headers: { warning: '110 - "Response is Stale"' } });
  });
  await phone.is("alone");
  assert.equal(await phone.scan(codes[0]), "used, alone");
});
