/**
 * The service worker of all pages: when their node does not answer a navigation, it sends the browser to the same page at
 * the next node that is healthy, of those that the node named while it answered (see nodes.js). When nobody answers, it shows
 * the tickets that were opened here before (see keeping.js), or a page that says so. Nothing else is touched.
 */

const MINUTE = 60_000;
const MOVES_MAX = 3;
/** Where what the pages told is kept: a worker is stopped and started as the browser likes. */
const CACHE = "marquee-nodes";
const KEY = "/switch-worker.json";
/** Pages with tickets, each until its show is over. */
const TICKETS = "marquee-tickets";
const TICKETS_MAX = 50;
/** Forms after which no ticket may stay on the device, and the entry in `CACHE` with the time of the last one. */
const FORGETTING_FORMS = ["/sign-out", "/bookings", "/account/deletion"];
const FORGOTTEN_AT = "/tickets-forgotten-at.json";
const UNTIL = "x-kept-until";
const WORDS = "x-kept-words";

addEventListener("install", () => skipWaiting());
addEventListener("activate", (event) => event.waitUntil(begin()));
addEventListener("message", (event) => event.waitUntil(event.data.ticket ? keep(event.data.ticket) : remember(event.data)));
addEventListener("fetch", (event) => {
  if (event.request.mode !== "navigate") return;
  // A worker cannot tell an invalid certificate from a lost connection, so "Try again" leads staff to the browser's own error page.
  const { method, referrer, url } = event.request;
  if (method === "GET" && referrer === url && isOfBoxOffice(event.request)) return;
  const forgets = event.request.method === "POST" && FORGETTING_FORMS.includes(new URL(event.request.url).pathname);
  event.respondWith(forgets ? openAndForget(event) : open(event));
});

async function begin() {
  // The node is asked while the worker starts, so that pages open no later than without it.
  await registration.navigationPreload?.enable();
  await clients.claim();
}

async function remember(told) {
  const cache = await caches.open(CACHE);
  await cache.put(KEY, new Response(JSON.stringify(told)));
}

async function remembered() {
  return (await (await caches.open(CACHE)).match(KEY))?.json();
}

/** Deletes the tickets at once, and again after the response: until then, another tab can still open one. */
async function openAndForget(event) {
  await forget();
  return open(event).finally(forget);
}

/** Never rejects, because a storage error must not prevent signing out. */
function forget() {
  return inTurn(async () => {
    await caches.delete(TICKETS);
    await (await caches.open(CACHE)).put(FORGOTTEN_AT, new Response(String(Date.now())));
  }).catch(console.error);
}

/** Runs the changes to the stored tickets one at a time. */
let lastChange = Promise.resolve();
function inTurn(change) {
  return (lastChange = lastChange.then(change, change));
}

/** Keeps a page with tickets as it is at its node, or lets it go. */
async function keep({ path, until, openedAt = 0, words }) {
  if (until <= Date.now()) return changeTickets(openedAt, (cache) => cache.delete(path, { ignoreVary: true }));
  const response = await fetch(path, { credentials: "same-origin" });
  if (!response.ok || response.redirected) return;
  const headers = new Headers(response.headers);
  headers.set(UNTIL, String(until));
  headers.set(WORDS, encodeURIComponent(words));
  const copy = new Response(await response.text(), { headers });
  await changeTickets(openedAt, (cache) => store(cache, path, copy));
}

/** Ignores a page that was opened before the last sign-out. Pages send their message when idle, so it can arrive after that. */
function changeTickets(openedAt, change) {
  return inTurn(async () => {
    const forgottenAt = await (await caches.match(FORGOTTEN_AT, { cacheName: CACHE }))?.json();
    // A time in the future means that the clock was set back.
    if (openedAt <= forgottenAt && forgottenAt <= Date.now()) return;
    await change(await caches.open(TICKETS));
  });
}

async function store(cache, path, copy) {
  await cache.put(path, copy);
  const kept = await cache.keys();
  await Promise.all(kept.slice(0, Math.max(0, kept.length - TICKETS_MAX)).map((request) => cache.delete(request, { ignoreVary: true })));
}

/** The page with tickets that was kept, as long as its show is not over. */
async function kept(request) {
  const { pathname } = new URL(request.url);
  const response = request.method === "GET" ? await caches.match(pathname, { cacheName: TICKETS, ignoreVary: true }) : undefined;
  if (!response || Number(response.headers.get(UNTIL)) <= Date.now()) return undefined;
  const words = `<p class="notice warn" role="status" data-testid="kept">${escaped(decodeURIComponent(response.headers.get(WORDS)))}</p>`;
  const page = (await response.text()).replace(/<main[^>]*>/, (main) => main + words);
  return new Response(page, { headers: response.headers });
}

async function open(event) {
  try {
    return (await event.preloadResponse) ?? (await fetch(event.request));
  } catch (error) {
    const url = await elsewhere(event.request);
    if (!url) return (await kept(event.request)) ?? nobody(event.request, error);
    // Browsers do not let a form be redirected to where its page's policy would not let it be sent.
    return event.request.method === "GET" ? Response.redirect(url, 303) : onward(url);
  }
}

/** What is shown when nobody answers. A form that was sent is the browser's to offer again. */
async function nobody(request, error) {
  const { offline } = (await remembered()) ?? {};
  if (!offline || request.method !== "GET") throw error;
  const { language, title, words: visitorWords, staffWords = visitorWords, again } = escapedAll(offline);
  const words = isOfBoxOffice(request) ? staffWords : visitorWords;
  // The sheet may come from a confined box office's page, and must not end its element.
  const style = offline.style.replaceAll("</", "<\\/");
  const page = `<!doctype html><html lang="${language}"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark"><title>${title}</title><style>${style}</style>
<main class="narrow"><div class="stack" data-testid="offline"><h1>${title}</h1><p class="lead">${words}</p><p><a class="button" href="">${again}</a></p></div></main></html>`;
  const policy = `default-src 'none'; style-src 'sha256-${await hashed(style)}'`;
  const headers = { "content-type": "text/html; charset=utf-8", "content-security-policy": policy };
  return new Response(page, { status: 503, headers });
}

/** The hash of a sheet, as a policy names it. */
async function hashed(text) {
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text));
  return btoa(String.fromCharCode(...new Uint8Array(hash)));
}

function escapedAll(texts) {
  return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, escaped(text)]));
}

function escaped(text) {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");
}

/** A page that leads to another one at once. */
async function onward(url) {
  const { offline } = (await remembered()) ?? {};
  const { language = "en", moment = location.host, onward = escaped(url) } = escapedAll(offline ?? {});
  const address = escaped(url);
  const page = `<!doctype html><html lang="${language}"><meta charset="utf-8"><title>${moment}</title>
<meta http-equiv="refresh" content="0; url=${address}"><p><a href="${address}">${onward}</a></p></html>`;
  const headers = { "content-type": "text/html; charset=utf-8", "content-security-policy": "default-src 'none'" };
  return new Response(page, { headers });
}

/** Whether a request is for the till or the scanner, or is a form of theirs, such as a change of language. */
function isOfBoxOffice(request) {
  return /^\/(door|till)(\?|$)/.test(page(request));
}

/** The same page at the next healthy node. */
async function elsewhere(request) {
  const told = await remembered();
  // Tills and scanners stay with their node: their keys, and what it has yet to hear of, are kept under this origin.
  if (!told || isOfBoxOffice(request)) return undefined;
  const { others, moves } = told;
  const lately = Date.now() - moves.at < MINUTE ? moves.count : 0;
  if (lately >= MOVES_MAX) return undefined;
  for (const origin of others) {
    if (await answers(origin)) return `${origin}${page(request)}#moved-${lately + 1}`;
  }
  return undefined;
}

/**
 * The page to open. A form may have arrived before the node died, so it is not sent again: the page that it stood on shows
 * what became of it.
 */
function page(request) {
  const { pathname, search } = new URL(request.url);
  if (request.method === "GET") return pathname + search;
  const from = URL.canParse(request.referrer) ? new URL(request.referrer) : undefined;
  return from?.origin === location.origin ? from.pathname + from.search : "/";
}

async function answers(origin) {
  try {
    const response = await fetch(`${origin}/health`, { credentials: "omit", cache: "no-store", signal: AbortSignal.timeout(2500) });
    return response.ok;
  } catch {
    return false;
  }
}
