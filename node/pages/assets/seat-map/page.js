/** The page on which seats are picked: loads the hall, follows its changes, and holds what is chosen. */

import { call, Refused, visit } from "../api.js";
import { announcer, make, nextTask } from "../elements.js";
import { holds, watch as watchHolds } from "../hold/own.js";
import { language, learn, t } from "../texts.js";
import { list, money, tickets } from "../words.js";
import { Basket, bindSheet, Choice } from "./basket.js";
import { Chart } from "./chart.js";
import { follow, loadSeats } from "./documents.js";
import { bindFilter, bindLegend, Filter, markSoldOut } from "./filter.js";
import { FREE, Hall } from "./hall.js";
import { describeLeft, SeatList } from "./seat-list.js";

/** Shorter interruptions of the stream are not reported. */
const MISSED_MS = 4_000;
/** A companion seat belongs to a wheelchair space within this many map units: three seats, with some slack. */
const COMPANION_REACH = 350;
const STATE_TEXTS = { live: "live", waiting: "reconnecting", reset: "map-changed" };

const root = document.querySelector("[data-testid=seat-page]");
const api = `/v1/performances/${root.dataset.performance}`;
const say = announcer(part("announcements"));
const notices = part("notices");

function part(name) {
  return root.querySelector(`[data-testid=${name}]`);
}

/** Shows a sentence with what can be done until it is dismissed, and reads it out. */
function notice(kind, words, ...actions) {
  const element = make("div", { class: `notice ${kind}` }, make("p", {}, words));
  const dismiss = make("button", { type: "button", class: "link-button", onclick: () => element.remove() }, t("dismiss"));
  for (const action of actions) action.addEventListener("click", () => element.remove());
  element.append(actions.length > 0 ? make("div", { class: "row" }, ...actions, dismiss) : dismiss);
  notices.append(element);
  while (notices.children.length > 3) notices.firstElementChild.remove();
  say(words);
  return element;
}

async function start() {
  let hall;
  try {
    const [seats, { offer, series }] = [await loadSeats(`${api}/seats`), root.dataset];
    await nextTask();
    hall = offer ? (await import("./offer.js")).hallWithCode(seats, JSON.parse(offer)) : new Hall(seats);
    hall.closeUnpriced();
    if (series) await (await import("./offer.js")).restrictToSeries(hall, series.split(" "));
  } catch (error) {
    failed(error);
    return;
  }
  await nextTask();
  const choice = new Choice(hall, Number(root.dataset.ticketLimit) || 100);
  const filter = new Filter(hall);
  const basket = new Basket(root, hall, choice, (words) => notice("warn", words));
  const confirmCompanions = companionQuestion(part("companion-question"), hall, choice);
  const pick = picker(hall, choice, confirmCompanions);
  await nextTask();
  const chart = new Chart(root.querySelector(".map-frame"), hall, describer(hall, choice, (seat) => chart.picture.own.has(seat)), (seat) => filter.fits(seat), {
    pick,
    say,
    // Without a line there is no sketch, and nothing else is missing.
    look: (seat) => sight().then((sight) => sight.show(seat), () => {}),
    area: (area) => {
      const input = root.querySelector(`#area-${area.index} input`);
      input?.focus();
      input?.scrollIntoView({ block: "center", behavior: "smooth" });
    },
  });
  let loaded;
  /** The sketch is drawn by a module that is loaded when somebody looks at a seat first. */
  const sight = () => (loaded ??= withTexts(import("./sight.js")).then(({ Sight }) => new Sight(part("sight"), hall, chart.grid)));
  const find = finding(({ Finder }) => new Finder(hall, choice, filter, { tell: notice, chart, proposal: part("proposal"), say, waitlist: root.dataset }));
  // The wheelchair space may have left the selection since its companion seat was picked.
  const go = () => confirmCompanions([...choice.seats.keys()], () => hold(hall, choice, basket, find));
  choice.onChange(() => chart.choose(choice.seats.keys()));
  filter.onChange(() => chart.filterChanged());
  await nextTask();
  new SeatList(part("seat-list"), part("seat-search"), hall, choice, filter, pick);
  choice.onChange(() => choice.seats.size > 0 && hint(hall, choice, find));
  if (part("best-available")) bindBest(part("best-available"), find);
  for (const legend of root.querySelectorAll(".legend")) bindLegend(legend, filter);
  if (part("legend")) markSoldOut(part("legend"), hall);
  if (part("filter")) bindFilter(part("filter"), filter, say);
  bindSheet(root);
  bindTools(chart, hall, sight);
  watch(hall, choice, basket, find);
  for (const button of root.querySelectorAll("[data-continue]")) button.addEventListener("click", go);
  root.querySelector("[data-clear]").addEventListener("click", () => choice.clear());
  bindOwn(hall, choice, chart);
  root.querySelector(".map-loading").remove();
  root.dataset.ready = "true";
}

/**
 * Loads the texts of an on-demand module in parallel with it.
 * @template T
 * @param {Promise<T>} module
 * @returns {Promise<T>}
 */
async function withTexts(module) {
  return (await Promise.all([module, learn("choosing-")]))[0];
}

/** What finds seats comes when somebody asks for it first: `find(act, otherwise)` acts with it, or otherwise if it does not come. */
function finding(make) {
  let coming;
  return (act, otherwise = () => notice("warn", t("no-connection-words"))) => {
    coming ??= withTexts(import("./finder.js")).then(make);
    return coming.then(act, () => {
      coming = undefined;
      otherwise();
    });
  };
}

/** Takes over the form for the best available seats. It goes to the node only if the finder fails to load. */
function bindBest(form, find) {
  // Areas have steppers in the basket, with which the form's quantity would compete.
  form.elements.where.querySelector("[value^=a]")?.parentElement.remove();
  for (const event of ["pointerenter", "focusin"]) form.addEventListener(event, () => find(() => {}, () => {}), { once: true });
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    find((finder) => finder.best(form), () => form.submit());
  });
}

/** What may be said of a choice comes with the first choice; if it does not, with the next. */
let hints;
function hint(hall, choice, find) {
  hints ??= withTexts(import("./hints.js")).then(
    ({ Hints }) => new Hints(part("hints"), part("chosen-seats"), hall, choice, () => find((finder) => finder.together())).show(),
    () => (hints = undefined),
  );
}

/** What shows one's own seats comes when there are any. Without a line they look taken; the hold is the same. */
function bindOwn(hall, choice, chart) {
  const { performance } = root.dataset;
  let coming;
  watchHolds(() => {
    if (!holds().some((hold) => hold.performance === performance)) return;
    coming ??= import("./own-seats.js").then(({ OwnSeats }) => new OwnSeats(performance, hall, choice).start(chart), () => {});
  });
}

/** There is no map: says why, and what works without. */
function failed(error) {
  const words = error instanceof Refused ? error.message : t("map-not-shown");
  const again = make("button", { type: "button", class: "button quiet compact", onclick: () => location.reload() }, t("try-again"));
  root.querySelector(".map-loading").replaceChildren(make("p", { class: "strong" }, t("map-did-not-arrive")), make("p", { class: "soft small" }, words), again);
  say(words);
  if (!(error instanceof Refused)) throw error;
}

/** The lines of the tip beside a seat, and from afar beside a section. */
function describer(hall, choice, isOwn) {
  const seat = (seat) => {
    const category = hall.category[seat];
    const [first] = hall.concessionsOf(category);
    const concession = choice.seats.get(seat) ?? first;
    const isTaken = !hall.isFree(seat) && !choice.seats.has(seat);
    const price = isTaken ? "" : `${hall.categories[category].name}, ${money(hall.price(category, concession), hall.currency)}`;
    const unavailable = isOwn(seat) ? t("seat-is-own") : first === undefined ? t("seat-not-sold-online") : t("seat-taken");
    const state = choice.seats.has(seat) ? t("seat-selected") : isTaken ? unavailable : "";
    const row = hall.row(seat);
    return [hall.say("seat-name", row, { seat: hall.numbers[seat] }), hall.sections[row.section].name, price, hall.particular(seat), state].filter(Boolean);
  };
  const section = (seat) => {
    const { name, rows } = hall.section(seat);
    const left = rows.flatMap((row) => hall.rows[row].seats).filter((seat) => hall.isVacant(seat));
    const prices = [...new Set(left.map((seat) => hall.category[seat]))].map((category) => hall.usualPrice(category));
    const price = prices.length > 0 ? t("from-amount", { price: money(Math.min(...prices), hall.currency) }) : "";
    return [name, describeLeft(hall, rows), price].filter(Boolean);
  };
  return { seat, section };
}

/** Chooses a seat or lets it go, and says so. */
function picker(hall, choice, confirmCompanions) {
  const toggle = (seat) => {
    const why = choice.toggle(seat);
    if (why) notice("warn", why);
    else {
      const told = { place: hall.place(seat), tickets: tickets(choice.quantity()), total: money(choice.total(), hall.currency) };
      say(choice.seats.has(seat) ? t("now-selected", told) : t("now-removed", told));
    }
  };
  return (seat) => {
    if (choice.seats.has(seat)) return toggle(seat);
    if (hall.isFree(seat)) return confirmCompanions([seat], () => toggle(seat));
    // The tip shows that it is taken; there is nothing to explain.
    say(t(hall.closed.has(hall.category[seat]) ? "place-not-sold-online" : "is-taken", { place: hall.place(seat) }));
  };
}

/**
 * Returns a function that runs `proceed`, but asks first if one of `seats` is a companion seat without a chosen wheelchair
 * space near it. It asks once per seat, and never refuses, because the wheelchair user may have booked already.
 * @param {HTMLDialogElement | null} dialog missing in a hall without companion seats
 * @param {Hall} hall
 * @param {Choice} choice
 * @returns {(seats: number[], proceed: () => void) => void}
 */
function companionQuestion(dialog, hall, choice) {
  const confirmed = new Set();
  const hasSpace = (seat) => [...choice.seats.keys()].some((other) =>
    hall.isAccessible(other) && Math.hypot(hall.x[other] - hall.x[seat], hall.y[other] - hall.y[seat]) <= COMPANION_REACH);
  // The tap that opens the dialog must not also click one of its buttons.
  root.querySelector("canvas").addEventListener("touchend", (event) => dialog?.open && event.preventDefault());
  return (seats, proceed) => {
    const alone = seats.filter((seat) => hall.isCompanion(seat) && !confirmed.has(seat) && !hasSpace(seat));
    if (alone.length === 0) return proceed();
    part("companion-seats").textContent = list(alone.map((seat) => hall.place(seat)));
    part("companion-confirm").onclick = () => {
      dialog.close();
      for (const seat of alone) confirmed.add(seat);
      proceed();
    };
    dialog.showModal();
  };
}

function bindTools(chart, hall, sight) {
  const tool = (name) => root.querySelector(`[data-tool=${name}]`);
  for (const [name, act] of [["zoom-in", () => chart.zoomIn()], ["zoom-out", () => chart.zoomOut()], ["fit", () => chart.fit()]]) {
    tool(name).addEventListener("click", act);
  }
  tool("sight").hidden = !hall.stage;
  tool("sight").addEventListener("click", async () => tool("sight").setAttribute("aria-pressed", String((await sight()).toggle())));
}

/** Follows the stream; lets go, with words, of chosen seats that somebody else took. */
function watch(hall, choice, basket, find) {
  hall.onChange((seats, areas) => {
    root.dataset.seq = hall.seq;
    if (seats.some((seat) => hall.isFree(seat)) || hall.areas.some((area) => area.free > 0)) root.querySelector("#best")?.removeAttribute("hidden");
    // What we are holding ourselves just now changes too.
    if (basket.isBusy) return;
    const lost = choice.dropTaken(seats);
    if (lost.length > 0) reportLost(hall, lost, find);
    for (const area of choice.dropFull(areas)) notice("warn", t("area-shrank", { area: area.name, count: area.free }));
  });
  const status = new LiveStatus(part("live"), part("line"), `${api}/seats/stream`, hall, say);
  addEventListener("pagehide", () => status.stop());
  addEventListener("pageshow", (event) => event.persisted && location.reload());
}

/** Shows whether the map is live: a badge, and a banner when the stream has been interrupted for a while. */
class LiveStatus {
  /** @param badge the word on the map, @param bar where the sentence goes */
  constructor(badge, bar, path, hall, say) {
    Object.assign(this, { badge, bar, say, since: undefined, pending: 0 });
    this.stop = follow(path, hall, (state) => this.#show(state));
    addEventListener("offline", () => this.#broken());
    addEventListener("online", () => this.badge.dataset.state === "waiting" && this.#broken());
  }

  #show(state) {
    this.badge.dataset.state = state;
    this.badge.textContent = t(STATE_TEXTS[state]);
    if (state === "live") {
      clearTimeout(this.pending);
      this.pending = 0;
      this.since = new Date();
      if (!this.bar.hidden) this.say(t("map-live-again"));
      this.bar.hidden = true;
    } else if (state === "reset") {
      this.#tell(`${t("map-changed-words")} `, make("a", { href: location.href }, t("load-again")));
    } else {
      this.pending ||= setTimeout(() => this.#broken(), MISSED_MS);
    }
  }

  #broken() {
    const at = this.since?.toLocaleTimeString(language, { hour: "numeric", minute: "2-digit" });
    const why = navigator.onLine ? t("line-is-broken") : t("you-are-offline");
    this.#tell(`${why} ${at ? t("map-shows-state-of", { time: at }) : t("map-may-be-old")}`);
  }

  #tell(...words) {
    const old = this.bar.textContent;
    this.bar.replaceChildren(...words);
    this.bar.hidden = false;
    if (this.bar.textContent !== old) this.say(this.bar.textContent);
  }
}

/**
 * Says which chosen seats somebody else took, or only that some were taken if the module for that fails to load.
 * @param {Hall} hall
 * @param {number[]} seats
 * @param {Function} find
 * @param {number} [remaining] after a failed hold, the number of tickets that are still chosen
 */
function reportLost(hall, seats, find, remaining) {
  withTexts(import("./lost-seats.js")).then(
    ({ describeLost }) => notice("warn", ...describeLost(hall, seats, () => find((finder) => finder.nearest(seats)), remaining)),
    () => notice("warn", t("problem-seats-taken")),
  );
}

/** Holds what is chosen and goes on to pay; or says why not. */
async function hold(hall, choice, basket, find) {
  basket.busy(true);
  const step = document.querySelector("[name=selection]")?.form;
  if (step) {
    step.elements.selection.value = JSON.stringify(choice.request());
    return step.submit();
  }
  const chosen = [...choice.seats.keys()];
  try {
    const held = await call("POST", `${api}/holds`, { ...choice.request(), promo_code: root.dataset.code });
    visit(`/checkout/${held.id}`);
  } catch (error) {
    basket.busy(false);
    if (!(error instanceof Refused)) throw error;
    if (error.code === "waiting-room") {
      const query = [error.problem.token && `token=${error.problem.token}`, root.dataset.code && `code=${encodeURIComponent(root.dataset.code)}`].filter(Boolean).join("&");
      return visit(`/performances/${root.dataset.performance}/queue${query && `?${query}`}`);
    }
    const lost = choice.dropTaken(chosen);
    const seats = error.code === "seats-taken" ? taken(error, hall, chosen) : [];
    for (const seat of seats) if (choice.seats.has(seat)) choice.toggle(seat);
    const gone = [...new Set([...lost, ...seats])];
    if (gone.length > 0) reportLost(hall, gone, find, choice.quantity());
    else notice("bad", `${error.title}. ${error.message}`);
  }
}

/** The chosen seats that a refusal names: by id, or else by what the map shows. */
function taken(error, hall, chosen) {
  const named = new Set((error.problem.seats ?? []).map(String));
  return chosen.filter((seat) => named.has(hall.ids[seat]) || named.has(String(seat)) || hall.status[seat] !== FREE);
}

/** Tells the style sheet where the map begins, so that it ends on the first screen below any title and notices. */
function trackMapTop() {
  const frame = root.querySelector(".map-frame");
  const measure = () => frame.style.setProperty("--map-top", `${frame.getBoundingClientRect().top + scrollY}px`);
  // Resizing the map inside the observer's callback would be reported as a loop.
  new ResizeObserver(() => requestAnimationFrame(measure)).observe(document.body);
  measure();
}

trackMapTop();
await learn("seats-");
start();
