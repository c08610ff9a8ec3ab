/** A phone at a door: a browser of its own, a line to the node that can fail, and a camera that sees what a test holds before it. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";

import { newPerson } from "./browser.js";
import { connectCamera, showToCamera } from "./camera.js";
import { photograph } from "./photographs.js";

/** Opens one for the test `t`, which fails if the page throws or breaks its policy. */
export async function newPhone(t, browser, node, options = {}) {
  const wifi = await openWifi(node.url);
  const { context, page, wrong } = await newPerson(browser, wifi.url, { viewport: { width: 390, height: 760 }, ...options });
  connectCamera(t);
  t.after(async () => {
    await context.close();
    wifi.close();
    assert.deepEqual(wrong.filter((words) => !words.includes("net::ERR_")), []);
  });
  await context.exposeFunction("isResponseLost", () => wifi.lost.size > 0);
  await context.addInitScript(fitOut);
  const phone = {
    context, page, wifi,
    button: (name) => page.getByRole("button", { name, exact: true }),
    is: (state, unsent = 0) => page.locator(`[data-testid=line][data-state=${state}][data-unsent="${unsent}"]`).waitFor(),
    /** Moves the page's timer on. */
    skip: (ms) => page.evaluate((ms) => (window.skippedMs += ms), ms),
    /** Resolves to what the screen says after `act`, such as `used` or `used, alone`. */
    async verdict(act) {
      const before = await page.evaluate(() => window.answers.length);
      await act();
      return (await page.waitForFunction((nth) => window.answers[nth], before)).jsonValue();
    },
    /** As a scanner that pastes, two seconds after the scan before. */
    async scan(code) {
      await phone.skip(2000);
      return phone.verdict(() => phone.paste(code));
    },
    paste: (...codes) => page.evaluate((codes) => {
      for (const code of codes) {
        const clipboardData = new DataTransfer();
        clipboardData.setData("text", code);
        document.dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
      }
    }, codes),
    async turn(direction) {
      await page.keyboard.press("Escape");
      await page.getByRole("radio", { name: direction }).check();
    },
    /** Also stops the page's timer, because on a busy machine two frames can be far enough apart to count as two scans. */
    async film(rows) {
      await page.evaluate(() => (window.stoppedAtMs ??= performance.now() - window.skippedMs));
      showToCamera(photograph(rows, { module: 4.5, turn: 0.4, tilt: 0.3, blur: 1, noise: 6, shade: 0.3 }));
    },
    async reconnect() {
      wifi.state = "up";
      await page.evaluate(() => dispatchEvent(new Event("online")));
    },
    /** The rows of all its tables. */
    kept: () => page.evaluate(async () => {
      const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const [database, tables] = [await result(indexedDB.open("marquee-door")), {}];
      for (const name of database.objectStoreNames) {
        tables[name] = (await result(database.transaction(name).objectStore(name).getAll())).map((row) => (row instanceof Map ? [...row] : row));
      }
      return tables;
    }),
  };
  return phone;
}

/** Runs in the page, before its scripts. */
function fitOut() {
  if (!isSecureContext || location.pathname !== "/door") return;
  Object.assign(window, { answers: [], expiredTimeoutsMs: [], skippedMs: 0, vibrations: [] });
  const [timer, clock] = [performance.now.bind(performance), Date.now];
  performance.now = () => (window.stoppedAtMs ?? timer()) + window.skippedMs;
  Date.now = () => clock() + Number(localStorage.clockWrongByMs ?? 0);
  // A request times out only while the Wi-Fi is losing a response, never because the machine is busy.
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    const expire = async () => {
      if (!(await window.isResponseLost())) return void setTimeout(expire, ms);
      window.expiredTimeoutsMs.push(ms);
      controller.abort(new DOMException("signal timed out", "TimeoutError"));
    };
    setTimeout(expire, ms);
    return controller.signal;
  };
  navigator.vibrate = (pattern) => window.vibrations.push(pattern);
  const { showModal } = HTMLDialogElement.prototype;
  HTMLDialogElement.prototype.showModal = function () {
    showModal.call(this);
    window.answers.push(this.dataset.verdict + (this.dataset.alone === "true" ? ", alone" : ""));
    window.answerText = this.innerText;
  };
}

/** Stands between a phone and its node. Its `state` is `up`, `down`, or `deaf`: requests arrive, and their answers never do. */
async function openWifi(nodeUrl) {
  const wifi = { state: "up", paths: [], lost: new Set() };
  const server = createServer((asked, answer) => {
    const { state } = wifi;
    if (state === "down") return asked.socket.destroy();
    wifi.paths.push(asked.url);
    if (state === "deaf") wifi.lost.add(answer.on("close", () => wifi.lost.delete(answer)));
    const onward = request(nodeUrl, { path: asked.url, method: asked.method, headers: asked.headers }, (told) => {
      if (state === "deaf") told.resume();
      else told.pipe(answer.writeHead(told.statusCode, told.headers));
      server.emit(`answered ${asked.url.split("/").at(-1)}`);
    });
    asked.pipe(onward.on("error", () => answer.destroy()));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return Object.assign(wifi, {
    url: `http://127.0.0.1:${server.address().port}`,
    /** Resolves when the node has answered a path that ends with this word. */
    answered: (word) => once(server, `answered ${word}`),
    cut() {
      wifi.state = "down";
      server.closeAllConnections();
    },
    close: () => server.close().closeAllConnections(),
  });
}
