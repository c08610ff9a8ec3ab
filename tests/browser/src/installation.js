/** A new installation from `marquee init`, with the sandbox gateway and the default limits. */

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFile, mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

import { eventually } from "./browser.js";
import { binary } from "./marquee.js";

/** @param {string} name */
const login = (name) => ({ email: `${name}@example.org`, password: "seven lamps over the river" });

/** Starts a node whose only account is `login("operator")`. */
export async function install() {
  const folder = await mkdtemp(join(tmpdir(), "marquee-init-"));
  const config = join(folder, "node.toml");
  /** @type {(() => Promise<unknown>)[]} */
  const stoppers = [];
  /** @param {string[]} options */
  const start = (...options) => {
    const child = spawn(binary(), options, { stdio: ["ignore", "pipe", "inherit"] });
    const exited = once(child, "exit");
    stoppers.unshift(async () => child.kill("SIGTERM") && exited);
    return child;
  };
  const stop = async () => {
    for (const stopChild of stoppers) await stopChild();
    await rm(folder, { recursive: true, force: true });
  };
  // The public URL must be known beforehand, so its port stays reserved until the node starts.
  const reservation = createServer().listen(0, "127.0.0.1").unref();
  await once(reservation, "listening");
  const url = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (reservation.address()).port}`;
  try {
    const { email, password } = login("operator");
    await promisify(execFile)(binary(), [
      "init", "--standalone", "--name", "first", "--operator", email, "--password", password, "--public-url", url,
      "--monitor", "127.0.0.1:0", "--config", config, "--data-dir", join(folder, "data"),
    ]);
    const gateway = start("gateway", "--listen", "127.0.0.1:0", "--node", url);
    const [line] = await once(createInterface({ input: gateway.stdout }), "line");
    await appendFile(config, `\n[cluster.payments]\nurl = "${line.split(" ").at(-1)}"\n[logging]\nfilter = "error"\n`);
    await once(reservation.close(), "close");
    start("serve", "--config", config).stdout.resume();
    await eventually("the node to start", () => fetch(`${url}/v1/events`).then((response) => response.ok, () => false));
  } catch (error) {
    await stop();
    throw error;
  }
  return { url, login, stop };
}
