/**
 * Validates the responses that the node's Rust tests received against the OpenAPI document, which is among them.
 *
 *     MARQUEE_RESPONSE_LOG=/an/empty/directory cargo test --workspace
 *     node tests/browser/src/check-responses.js /an/empty/directory
 */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";

import { ApiDescription } from "./openapi.js";

/** @typedef {import("./openapi.js").ApiResponse & { test: string, method: string, path: string }} LogEntry */

/** Apple's PassKit web service follows Apple's specification and is not part of the document. */
const UNDOCUMENTED = "/v1/apple-wallet/";

/** The minimum number of operations with a valid successful response, so that an incomplete log does not pass. */
const COVERED_MIN = 190;

const directory = process.argv[2];
if (!directory) throw new Error("usage: check-responses.js LOG_DIRECTORY");
/** @type {LogEntry[]} */
const log = readdirSync(directory)
  .flatMap((name) => readFileSync(join(directory, name), "utf8").split("\n"))
  .filter(Boolean)
  .map((line) => JSON.parse(line));
const served = log.find(({ path, status, body }) => path === "/openapi.json" && status === 200 && body);
if (!served) throw new Error(`${directory} has no response to GET /openapi.json; run all tests of marquee-node first`);
const description = new ApiDescription(JSON.parse(served.body));

/** @type {Map<string, string>} The first failure for each operation and status. */
const failures = new Map();
const covered = new Set();
let checked = 0;
for (const entry of log) {
  const operation = description.find(entry.method, entry.path);
  const succeeded = entry.status < 300;
  const needsOperation = succeeded && entry.path.startsWith("/v1/") && !entry.path.startsWith(UNDOCUMENTED);
  if (["HEAD", "OPTIONS"].includes(entry.method) || (!operation && !needsOperation)) continue;
  checked += 1;
  const mismatch = operation ? description.mismatch(operation, entry) : "the operation is not documented";
  const key = `${entry.method} ${operation?.path ?? entry.path} ${entry.status}`;
  if (mismatch && !failures.has(key)) failures.set(key, `${mismatch} (test ${entry.test})`);
  if (!mismatch && succeeded) covered.add(operation);
}
const uncovered = description.operations.filter((operation) => !covered.has(operation));
for (const { method, path } of uncovered) console.log(`no valid successful response: ${method} ${path}`);
if (covered.size < COVERED_MIN) failures.set("coverage", `fewer than ${COVERED_MIN} operations; did all tests run?`);

for (const [key, failure] of failures) console.error(`${key}: ${failure}`);
console.log(`${checked} responses checked; ${covered.size} of ${description.operations.length} operations have a valid successful response`);
process.exitCode = failures.size > 0 ? 1 : 0;
