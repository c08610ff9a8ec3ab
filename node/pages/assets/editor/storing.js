/** Saves the hall, with the version that was read: nobody's changes are lost unseen. Says what stands against it. */

import { call, Refused } from "../api.js";
import { isTemporaryKey } from "./changes.js";
import { chooseKeys, withStoredKeys } from "./stored-keys.js";
import { t } from "./tool-words.js";
import { toDrawing } from "./writing.js";

const OUTDATED = "[data-testid=outdated-maps]";

/**
 * Saves what is drawn, or says why not.
 * @param page the page, with its editor, its `saving`, and its notices
 * @param force whether another's changes are overwritten
 */
export async function save(page, force = false) {
  // Whoever presses twice saves once.
  if (page.isSaving) return;
  page.isSaving = true;
  try {
    await saveNow(page, force);
  } finally {
    page.isSaving = false;
    page.showState();
  }
}

async function saveNow(page, force) {
  page.forget();
  await page.check();
  if (page.name.value.trim() === "") {
    page.notice("bad", t("editor-name-missing"));
    page.name.focus();
    return;
  }
  const bad = page.editor.faults.filter((fault) => fault.level === "bad");
  if (bad.length > 0) {
    page.notice("bad", t("editor-faults-first", { count: bad.length }));
    page.root.querySelector("[data-testid=problem-list] button")?.focus();
    return;
  }
  const { doc } = page.editor;
  page.toolbar.state("saving");
  try {
    const isNew = !page.saving.hall;
    const isResized = hasResizedArea(page.editor.savedDoc, doc);
    await store(page.saving, doc, page.name.value.trim(), force);
    if (isResized) {
      const apply = () => location.assign(`/organizer/halls/${page.saving.hall}/capacity`);
      page.notice("warn", t("editor-capacity-kept"), [[t("editor-capacity-apply"), apply, "capacity-apply"], [t("editor-dismiss"), () => {}, "capacity-keep"]]);
    }
    page.saved(doc);
    page.say(t("editor-said-saved"));
    if (!isNew) showOutdated(page);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    refused(page, error, doc);
  }
}

/**
 * Returns whether a general admission area has another capacity than before.
 * @param {{things: {kind: string, key?: string, capacity?: number}[]}} before
 * @param {{things: {kind: string, key?: string, capacity?: number}[]}} after
 */
function hasResizedArea(before, after) {
  const areas = before.things.filter((thing) => thing.kind === "area");
  return after.things.some((thing) => thing.kind === "area" && areas.some((old) => old.key === thing.key && old.capacity !== thing.capacity));
}

/** Requests this page again, and returns its editor element. Returns null for an error page. Throws a {@link Refused} when offline. */
async function fetchEditor() {
  const html = await call("GET", location.pathname, undefined, { headers: { accept: "text/html" } });
  return new DOMParser().parseFromString(html, "text/html").querySelector("[data-testid=editor]");
}

/** Updates the list of performances that sell an older seat map, and points to it. */
async function showOutdated(page) {
  let list;
  try {
    list = (await fetchEditor())?.querySelector(OUTDATED);
  } catch (error) {
    // The hall is saved, and the event's page has the same list.
    if (!(error instanceof Refused)) throw error;
  }
  if (!list) return;
  page.root.querySelector(OUTDATED).replaceWith(list);
  page.outdatedNotice?.remove();
  const summary = list.querySelector("[data-testid=outdated-summary]");
  if (!summary) return;
  const show = () => list.querySelector("a").focus();
  page.outdatedNotice = page.notice("warn", summary.textContent, [[t("editor-outdated-show"), show, "outdated-show"], [t("editor-dismiss"), () => {}, "outdated-keep"]]);
}

/** Returns the seller's price categories. They are requested again, because another hall may have been saved since this page was loaded. */
async function fetchSellerCategories() {
  const editor = (await fetchEditor()) ?? document.querySelector("[data-testid=editor]");
  return JSON.parse(editor.getAttribute("data-seller-categories"));
}

/** Throws a {@link Refused}. */
async function store(saving, doc, name, force) {
  const hasNewCategory = doc.categories.some(({ key }) => isTemporaryKey(key) && !saving.keys.has(key));
  const keys = chooseKeys(doc, saving.keys, hasNewCategory ? await fetchSellerCategories() : []);
  const drawing = withStoredKeys(toDrawing(doc).drawing, keys);
  if (!saving.hall) {
    const made = await call("POST", `/v1/venues/${saving.venue}/halls`, { name, seat_map: drawing });
    Object.assign(saving, { hall: made.id, version: made.version, name, keys });
    return;
  }
  const match = () => ({ headers: { "if-match": force ? "*" : `"${saving.version}"` } });
  const saved = await call("PUT", `/v1/halls/${saving.hall}/seat-map`, drawing, match());
  Object.assign(saving, { version: saved.version, keys });
  if (name === saving.name) return;
  const named = await call("PUT", `/v1/halls/${saving.hall}`, { name }, { headers: { "if-match": `"${saved.version}"` } });
  Object.assign(saving, { version: named.version, name });
}

function refused(page, error, doc) {
  // Somebody else saved in between.
  if (error.status === 412) {
    page.notice("warn", t("editor-conflict"), [
      [t("editor-conflict-theirs"), () => takeTheirs(page), "conflict-theirs"],
      [t("editor-conflict-mine"), () => save(page, true), "conflict-mine"],
      [t("editor-conflict-later"), () => {}, "conflict-later"],
    ]);
    return;
  }
  const faults = serverFaults(error, doc);
  if (faults.length > 0) {
    page.editor.faults = faults;
    page.editor.tell("faults");
  }
  page.notice("bad", faults.length > 0 ? t("editor-refused-faults", { count: faults.length }) : `${error.title}. ${error.message}`);
}

/** Another's hall comes as a step, so that undoing it brings back one's own. */
async function takeTheirs(page) {
  try {
    const doc = await page.saving.load();
    page.editor.change(t("editor-did-theirs"), doc);
    page.editor.savedDoc = doc;
    page.name.value = page.saving.name;
    page.draft.made?.drop();
    page.toolbar.state("saved");
    page.notice("good", t("editor-theirs-taken"));
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    page.notice("bad", `${error.title}. ${error.message}`);
  }
}

/** The faults that the server found, each with the things that it is about. */
function serverFaults(error, doc) {
  const { pointers } = toDrawing(doc);
  return (error.problem.errors ?? []).map(({ pointer, detail }) => {
    const at = pointer.replace(/^\/seat_map/, "");
    // The longest pointer that the fault's begins with.
    const found = pointers.filter(([known]) => at === known || at.startsWith(`${known}/`)).sort(([one], [other]) => other.length - one.length)[0];
    const fault = { level: "bad", key: "editor-fault-server", values: {}, ids: [], words: t("editor-fault-server", { detail, field: at.split("/").at(-1) }) };
    if (found?.[1].startsWith("section ")) return { ...fault, section: found[1].slice(8) };
    return found ? { ...fault, ids: [found[1]] } : fault;
  });
}
