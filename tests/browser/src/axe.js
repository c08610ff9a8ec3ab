/** axe-core: what of the accessibility rules a program can check. */

import { readFileSync } from "node:fs";

/** Every audited page receives and compiles this script, so the minified one saves time. */
const SCRIPT = readFileSync(new URL(import.meta.resolve("axe-core/axe.min.js")), "utf8");

/** The rules: WCAG 2.2 to level AA, and what axe calls best practice. */
const TAGS = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];

/** What of the page as it is shown just then breaks a rule: a line each. */
export async function violations(page) {
  await page.waitForLoadState();
  await page.evaluate(SCRIPT);
  // By default, axe also describes every element that passes.
  const options = { runOnly: { type: "tag", values: TAGS }, resultTypes: ["violations"] };
  const found = await page.evaluate(async (options) => (await globalThis.axe.run(options)).violations, options);
  return found.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.target.join(" ")} – ${node.failureSummary?.split("\n")[1]?.trim() ?? ""}`));
}
