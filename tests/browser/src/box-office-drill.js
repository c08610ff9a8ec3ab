/**
 * Follows "Add a box office" and a day at the venue in Chromium, over TLS, with only the links that Marquee shows.
 *
 *   unshare --net node tests/browser/src/box-office-drill.js [FOLDER_FOR_SCREENSHOTS]
 *
 * It needs root and an empty network namespace, in which it uses port 443 and cuts the link with nftables. Pebble issues the
 * certificates. The venue's browser cannot resolve the shop's name, so it works only through the box office.
 */

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { createHash, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "node:tls";

import { chromium } from "playwright-core";

import { violations } from "./axe.js";
import { browserOptions, eventually, newPerson } from "./browser.js";
import { binary, putOnSale } from "./marquee.js";
import { checkOut, chooseCard } from "./paying.js";

/** @import { ChildProcess } from "node:child_process" */
/** @import { Locator, Page } from "playwright-core" */

const SHOP = "https://tickets.test";
const STAFF_URL = "https://door.test";
const BOX_OFFICE_IP = "127.0.0.2";
const PASSWORD = "seven lamps over the river";
/** Short enough for a renewal during the drill. */
const CERTIFICATE_SECONDS = 120;
/** Long enough for the status to report an archive that has fallen behind. */
const NIGHT_MS = 45_000;
const PHONE = { viewport: { width: 390, height: 760 } };

const screenshots = process.argv[2] && resolve(process.argv[2]);
const marquee = resolve(binary());
const folder = mkdtempSync(join(tmpdir(), "marquee-drill-"));
/** @type {ChildProcess[]} */
const children = [];

/** @param {string} program @param {string[]} words */
const run = (program, ...words) => execFileSync(program, words, { cwd: folder, input: `${PASSWORD}\n`, encoding: "utf8", stdio: "pipe" });
/** @param {string[]} words */
const cluster = (...words) => run(marquee, "cluster", ...words, "--config", "server.toml", "--node", "https://localhost", "--ca-file", "root.pem");
/** @type {(what: string, attempt: () => string) => Promise<string>} Repeats a command until the node that it needs is ready. */
const onceReady = (what, attempt) => eventually(what, async () => Promise.resolve().then(attempt).catch(() => ""));
/** @type {(within: Page | Locator, name: string) => Promise<void>} */
const press = (within, name) => within.getByRole("button", { name, exact: true }).first().click();
/** @type {(page: Page, text: string) => Promise<void>} */
const shows = (page, text) => page.getByText(text).filter({ visible: true }).first().waitFor();
/** @type {(page: Page) => Locator} */
const dialog = (page) => page.locator("dialog[open]").last();

/** @param {string} name of its log @param {string} program @param {string[]} words */
function start(name, program, ...words) {
  const log = openSync(join(folder, `${name}.log`), "a");
  const env = { ...process.env, PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "0" };
  const child = spawn(program, words, { cwd: folder, env, stdio: ["ignore", log, log] });
  children.push(child);
  return child;
}

/** @param {Page} page @param {Record<string, string>} fields by their labels */
async function submit(page, fields) {
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).filter({ visible: true }).fill(value);
  await page.keyboard.press("Enter");
}

/** Reports a step, and checks its page. @param {string} name @param {Page} page */
async function step(name, page) {
  if (screenshots) await page.screenshot({ path: join(screenshots, `${name}.png`) });
  assert.deepEqual(await violations(page), [], name);
  console.log(`ok ${name}`);
}

/** Starts Pebble, for which every name leads to the server. Returns the hash of the key that signs its certificates. */
async function startPebble() {
  const request = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
  run("openssl", ...request, "-keyout", "ca.key", "-out", "ca.pem", "-subj", "/CN=Test CA");
  run("openssl", ...request, "-keyout", "pebble.key", "-out", "pebble.pem", "-subj", "/CN=pebble", "-CA", "ca.pem", "-CAkey", "ca.key",
    "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE");
  writeFileSync(join(folder, "pebble.json"), JSON.stringify({
    pebble: {
      listenAddress: "127.0.0.1:14000", managementListenAddress: "127.0.0.1:15000", certificate: "pebble.pem", privateKey: "pebble.key",
      tlsPort: 443, httpPort: 80, certificateValidityPeriod: CERTIFICATE_SECONDS,
    },
  }));
  start("dns", "pebble-challtestsrv", "-dns01", "127.0.0.1:8053", "-management", "127.0.0.1:8055", "-defaultIPv4", "127.0.0.1",
    "-defaultIPv6", "", "-http01", "", "-https01", "", "-tlsalpn01", "");
  start("pebble", "pebble", "-config", "pebble.json", "-dnsserver", "127.0.0.1:8053");
  /** @param {string} path */
  const download = (path) => onceReady("Pebble", () => run("curl", "-sf", "--noproxy", "*", "--cacert", "ca.pem", `https://127.0.0.1:15000/${path}`));
  writeFileSync(join(folder, "root.pem"), await download("roots/0"));
  const key = new X509Certificate(await download("intermediates/0")).publicKey.export({ type: "spki", format: "der" });
  return createHash("sha256").update(key).digest("base64");
}

/** Points a node at Pebble and its DNS server. @param {string} name @param {string} [more] settings */
function configure(name, more = "") {
  const file = join(folder, `${name}.toml`);
  const settings = readFileSync(file, "utf8")
    .replace("acme = {}", 'acme.directory = "https://127.0.0.1:14000/dir"')
    .replace("[node]", `[node]\nextra_ca_file = "${folder}/ca.pem"\ndns_resolver = "127.0.0.1:8053"`);
  writeFileSync(file, settings + more);
}

/** @param {string} name @param {string} ip @param {string} url */
function nodeOptions(name, ip, url) {
  return ["--name", name, "--region", "us-east", "--public-url", url, "--acme", "--config", `${name}.toml`, "--data-dir", join(folder, name),
    "--listen", `${ip}:443`, "--cluster-listen", `${ip}:7400`, "--monitor", `${ip}:9464`];
}

/** Resolves to the serial number of the box office's certificate, or to nothing unless it is valid for the staff URL. */
function boxOfficeSerial() {
  const socket = connect({ host: BOX_OFFICE_IP, port: 443, servername: new URL(STAFF_URL).host, ca: readFileSync(join(folder, "root.pem")) });
  return once(socket, "secureConnect").then(() => socket.getPeerCertificate().serialNumber, () => "").finally(() => socket.destroy());
}

/** Starts the server with a venue on sale, and returns the API of its organizer. */
async function startServer() {
  run(marquee, "init", ...nodeOptions("server", "127.0.0.1", SHOP), "--operator", "ops@example.org", "--password-stdin");
  writeFileSync(join(folder, "archive.key"), run("openssl", "rand", "-hex", "32"), { mode: 0o600 });
  mkdirSync(join(folder, "archive"));
  configure("server", '\n[cluster.payments]\nurl = "http://127.0.0.1:8099"\n[cluster.shop]\nhosts = ["tickets.test", "localhost"]\n'
    + `[cluster.archive]\nlocation = "${folder}/archive"\nkey_file = "${folder}/archive.key"\n`);
  run(marquee, "account", "create", "--config", "server.toml", "--email", "events@example.org", "--name", "Events", "--role", "organizer", "--password-stdin");
  start("gateway", marquee, "gateway", "--listen", "127.0.0.1:8099", "--node", "https://localhost");
  start("server", marquee, "serve", "--config", "server.toml");
  await onceReady("the server's certificate", () => cluster("nodes"));
  let token = "";
  /** @param {string} method @param {string} path @param {object} [body] */
  const organizer = async (method, path, body) => JSON.parse(run("curl", "-s", "--fail-with-body", "--noproxy", "*", "--cacert", "root.pem", "-X", method,
    ...(token ? ["-H", `authorization: Bearer ${token}`] : []), ...(body ? ["--json", JSON.stringify(body)] : []), `https://localhost${path}`));
  token = (await organizer("POST", "/v1/sessions", { email: "events@example.org", password: PASSWORD })).access_token;
  return organizer;
}

function addBoxOffice() {
  const { token } = JSON.parse(cluster("token", "--box-office", "--json"));
  // As behind a venue's router, the server cannot connect to it: nothing listens on the advertised port.
  run(marquee, "join", "127.0.0.1:7400", "--token", token, "--advertise", `${BOX_OFFICE_IP}:7401`, ...nodeOptions("box-office", BOX_OFFICE_IP, STAFF_URL));
  configure("box-office");
  const boxOffice = start("box-office", marquee, "serve", "--config", "box-office.toml");
  console.log(cluster("assign", "Playhouse", "--to", "box-office", "--staff-url", STAFF_URL));
  return boxOffice;
}

/** @param {string} issuerHash @param {string} hostRules */
function launch(issuerHash, hostRules) {
  const options = browserOptions();
  return chromium.launch({ ...options, args: [...options.args, `--ignore-certificate-errors-spki-list=${issuerHash}`, `--host-resolver-rules=${hostRules}`] });
}

/** Sells one ticket for cash, and returns its code. @param {Page} till */
async function sell(till) {
  await till.getByTestId("live").and(till.locator("[data-state=live]")).waitFor();
  const [response] = await Promise.all([till.waitForResponse("**/trades"), till.keyboard.type("1c\n", { delay: 200 })]);
  const receipt = await response.json();
  await shows(till, `Receipt ${receipt.number} `);
  return receipt.booking.tickets[0].code;
}

/** Returns the node's verdict. @param {Page} door @param {string} code */
async function scan(door, code) {
  await door.keyboard.press("Escape");
  const [response] = await Promise.all([door.waitForResponse("**/v1/checkins"), door.keyboard.type(`${code}\n`)]);
  const verdict = await response.json();
  await door.getByTestId("answer").waitFor();
  return verdict.reason ?? verdict.result;
}

async function drill() {
  assert.deepEqual(Object.keys(networkInterfaces()), [], "run this in an empty network namespace");
  run("ip", "link", "set", "lo", "up");
  const issuerHash = await startPebble();
  const organizer = await startServer();
  const { venue, hall, event } = await putOnSale(organizer);
  // It is far enough ahead not to open the box office.
  const { id: performance } = await organizer("POST", "/v1/performances", {
    event_id: event, hall_id: hall, starts_at: `${new Date(Date.now() + 4 * 3_600_000).toISOString().slice(0, 16)}:00Z`, currency: "USD",
    prices: [{ category: "front", amount: 6200 }, { category: "rear", amount: 3800 }],
  });
  // At night, it is on the next program day, so only a window lets the door admit it.
  await organizer("PUT", `/v1/offices/${venue}/rules`, { opens_minutes_before: 300 });
  const boxOffice = addBoxOffice();
  const firstSerial = await eventually("the box office's certificate", boxOfficeSerial);

  const outside = await launch(issuerHash, "MAP tickets.test 127.0.0.1, MAP door.test 127.0.0.1");
  const inside = await launch(issuerHash, `MAP door.test ${BOX_OFFICE_IP}, MAP * ~NOTFOUND`);
  const { page: manager } = await newPerson(outside, SHOP);
  const { page: buyer } = await newPerson(outside, SHOP);
  const { page: till } = await newPerson(inside, STAFF_URL);
  const { page: door } = await newPerson(inside, STAFF_URL, PHONE);

  await manager.goto(`/organizer/venues/${venue}`);
  await submit(manager, { "E-mail": "events@example.org", Password: PASSWORD });
  await manager.getByRole("link", { name: "Box office and door" }).click();
  await shows(manager, "Closed: you can switch the computer off");
  await step("closed", manager);
  await press(manager, "Add a clerk");
  await submit(manager, { Name: "Ada", Password: PASSWORD });
  await shows(manager, "Created by");
  await press(manager, "Add a scanner");
  await submit(manager, { Name: "Phone 1", Gate: "North" });
  await door.goto(await dialog(manager).locator("input[name=setup]").inputValue());
  await press(dialog(manager), "Close");
  await door.getByTestId("scanning").waitFor();

  await till.goto(await manager.getByRole("link", { name: "Go to the till" }).getAttribute("href") ?? "");
  await submit(till, { Name: "Ada", Password: PASSWORD });
  await till.getByRole("button", { name: "Till 1" }).click();
  await shows(till, "Needs the internet");
  await step("till-before-opening", till);
  await submit(till, { Float: "100" });
  const beforeOutage = await sell(till);
  await shows(till, "Sells offline");
  await shows(manager, "Open: keep the computer on");
  await step("open", manager);

  run("nft", "add table inet outage; add chain inet outage link { type filter hook input priority 0; }; add rule inet outage link meta l4proto udp drop");
  await shows(manager, "The computer is off or offline");
  await step("offline", manager);
  // A clerk without a bookmark types only the host name and the page.
  await till.evaluate(() => localStorage.clear());
  await till.goto("/till");
  await submit(till, { Name: "Ada", Password: PASSWORD });
  await till.getByRole("button", { name: "Till 1" }).click();
  const duringOutage = await sell(till);
  await step("till-offline", till);
  assert.deepEqual([await scan(door, beforeOutage), await scan(door, duringOutage)], ["admitted", "admitted"]);
  await step("door-offline", door);
  const { page: secondDoor } = await newPerson(inside, STAFF_URL, PHONE);
  await secondDoor.goto("/door");
  await secondDoor.getByLabel("Password").waitFor();
  await step("door-sign-in-offline", secondDoor);
  await submit(secondDoor, { Name: "Ada", Password: PASSWORD });
  await secondDoor.getByTestId("scanning").waitFor();
  assert.equal(await scan(secondDoor, duringOutage), "used");

  run("nft", "delete table inet outage");
  await shows(manager, "Open: keep the computer on");
  await press(manager, "Close box office");
  await shows(manager, "A till is still open");
  await press(till, "Menu");
  await press(till, "Close the till");
  await submit(till, { Counted: "224" });
  await press(dialog(till), "Close the till");
  await shows(till, "Closing 1");
  await press(dialog(till), "Close");
  await step("till-closed", till);
  await press(manager, "Close box office");
  await shows(manager, "Closed: you can switch the computer off");
  await manager.setViewportSize(PHONE.viewport);
  await step("closed-on-a-phone", manager);
  assert.equal(await scan(door, beforeOutage), "used");

  for (let seconds = 0; [firstSerial, ""].includes(await boxOfficeSerial()); seconds++) {
    assert.ok(seconds < 2 * CERTIFICATE_SECONDS, "the box office's certificate was not renewed");
    await sleep(1_000);
  }
  console.log("ok renewed-certificate");

  boxOffice.kill();
  await once(boxOffice, "exit");
  const night = sleep(NIGHT_MS);
  await checkOut(buyer, performance, "guest@example.org", "A Guest");
  await chooseCard(buyer);
  await buyer.getByRole("button", { name: /^Pay/ }).click();
  await buyer.waitForURL("**/bookings/**");
  await step("bought-online", buyer);
  await manager.goto("/organizer/orders");
  await shows(manager, "A Guest");
  await step("orders-without-box-office", manager);
  await night;
  // Both commands fail if they miss the box office.
  assert.match(cluster("status"), /is closed and not responding/);
  console.log(run(marquee, "backup", "--config", "server.toml", "--key", "backup.key", "--to", "backup"));
  await Promise.all([outside.close(), inside.close()]);
}

if (screenshots) mkdirSync(screenshots, { recursive: true });
try {
  await drill();
  process.exitCode = 0;
} catch (error) {
  console.error(error, `\nThe logs are in ${folder}`);
  process.exitCode = 1;
}
for (const child of children) child.kill("SIGKILL");
if (process.exitCode === 0) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
process.exit();
