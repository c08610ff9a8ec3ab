/** The way to the counter: which office, who works there, at which till. Each answer is remembered. */

import { Refused } from "../api.js";
import { isSafariTab, make } from "../elements.js";
import { allPages, datesOf } from "../office/dates.js";
import { aside, button, entry, explain, faults, field, form, lines, notice, row } from "../office/forms.js";
import { learn, t } from "../texts.js";
import { Connection, keep, kept } from "./connection.js";
import { Counter } from "./counter.js";
import { languages } from "./languages.js";
import { Till } from "./till.js";

/** @import { Office } from "../office/shapes.js" */

const named = new URLSearchParams(location.search).get("office") ?? kept("office");
const connection = new Connection(named ? encodeURIComponent(named) : null);

await Promise.all([learn("seats-"), learn("office-")]);
await begin();

async function begin() {
  try {
    await (connection.office ? enter() : chooseOffice());
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    if ([401, 403].includes(error.status)) return signIn(error);
    if (error.status === 404 && named === kept("office")) keep("office", null);
    const hint = document.body.dataset.boxOffice && error.code === "not-home" ? make("p", {}, t("office-closed-offline")) : null;
    show(t("till-title"), notice("bad", error.status === 404 ? t("till-no-office") : explain(error)), hint, row(button(t("try-again"), begin)));
  }
}

async function chooseOffice() {
  const local = document.body.dataset.boxOffice ? await connection.localOffices() : [];
  const offices = local.length > 0 ? local : (await allPages(connection.read, "/v1/offices")).flatMap((page) => page.items);
  const address = ({ id }) => `/till?${new URLSearchParams({ ...Object.fromEntries(new URLSearchParams(location.search)), office: id })}`;
  if (offices.length === 1) return location.replace(address(offices[0]));
  const listed = offices.map((office) => entry(make("a", { href: address(office) }, office.venue.name), [office.branch ?? office.venue.city]));
  show(t("till-which-office"), lines(listed, t("till-not-enrolled")));
}

async function enter() {
  /** @type {Office} */
  const office = await connection.read(`/v1/offices/${connection.office}`);
  connection.worker = office.you;
  keep("office", named);
  const known = office.tills.find(({ id }) => id === kept(`at.${office.id}`));
  if (known) return work(office, known.id);
  const tills = office.tills.map(({ id, number, is_open: isOpen, receipts }) => {
    const state = isOpen ? t("till-is-open") : receipts > 0 ? t("till-is-closed") : t("till-is-unused");
    const label = make("span", { class: "row-between" }, t("till-number", { number }), make("span", { class: isOpen ? "tag good" : "tag" }, state));
    return button(label, () => work(office, id), { look: "quiet option" });
  });
  const door = office.branch ? null : make("a", { href: `/door?office=${office.id}&start` }, t("till-to-door"));
  show(t("till-which"), aside(office.venue.name, office.branch), ...tills, door);
}

/** @param {Office} office @param {string} id the till's */
async function work(office, id) {
  const [state, dates] = await Promise.all([connection.read(`/v1/tills/${id}`), datesOf(connection.read, office)]);
  keep(`at.${office.id}`, id);
  await new Counter(new Till(connection, office, state), dates).start();
}

/** @param {Refused} refusal why who is here may not work yet */
function signIn(refusal) {
  const why = connection.key || refusal.status === 403 ? notice("warn", explain(refusal)) : null;
  connection.forgetKey();
  const account = make("a", { href: `/sign-in?${new URLSearchParams({ then: location.pathname + location.search })}` }, t("till-by-account"));
  if (!connection.office) return show(t("till-title"), make("p", {}, t("till-no-office")), account);
  show(t("till-sign-in-title"), why, form(
    ({ name = "", password = "" }) => connection.signIn(name, password).then(begin),
    field(t("office-name"), "name", { required: true, autocomplete: "username" }),
    field(t("office-password"), "password", { required: true, type: "password", maxlength: null, autocomplete: "current-password" }),
    make("button", { class: "button" }, t("till-sign-in")),
  ), account, document.body.dataset.boxOffice ? make("p", { class: "soft small" }, t("office-account-needs-internet")) : null);
}

/** @param {string} title @param {import("../office/forms.js").Child[]} children */
function show(title, ...children) {
  const card = make("div", { class: "card stack" }, ...children, faults());
  const advice = isSafariTab() ? notice("warn", t("till-home-screen")) : null;
  document.body.replaceChildren(make("main", { class: "slim stack" }, make("p", { class: "eyebrow" }, "Marquee"), make("h1", {}, title), advice, card, languages()));
  card.querySelector("input, button, a")?.focus();
}
