/**
 * The service worker of the scanner page: it lets the page load without its node. It asks no other node, and leaves the API alone.
 *
 * A page is kept only once all that it names is kept, so a line that breaks during an update leaves the earlier version whole.
 */

/** @typedef {Event & {request: Request, respondWith(answer: Promise<Response>): void}} Fetching */
/** @typedef {MessageEvent & {waitUntil(work: Promise<unknown>): void}} Asking */

const CACHE = "marquee-door";
const PAGE = "/door";
const PAGE_MS_MAX = 1_500;
const ANY_VARIANT = { cacheName: CACHE, ignoreVary: true };

/** @type {any} The types of pages, by which this folder is checked, have no service worker's scope. */
const scope = self;

scope.addEventListener("install", () => scope.skipWaiting());

scope.addEventListener("message", (/** @type {Asking} */ event) => {
  const isKept = keep().then(() => true, async () => Boolean(await caches.match(PAGE, ANY_VARIANT)));
  event.waitUntil(isKept.then((is) => event.ports[0].postMessage(is)));
});

scope.addEventListener("fetch", (/** @type {Fetching} */ event) => {
  const { request } = event;
  const { pathname } = new URL(request.url);
  if (request.mode === "navigate" && pathname === PAGE) event.respondWith(page(request));
  else if (pathname.startsWith("/assets/")) event.respondWith(caches.match(request, ANY_VARIANT).then((kept) => kept ?? fetch(request)));
});

/** @type {(request: Request) => Promise<Response>} The node's if it comes in time, else the one that was kept. */
async function page(request) {
  const kept = await caches.match(PAGE, ANY_VARIANT);
  if (!kept) return fetch(request);
  const fresh = fetch(request).then((response) => (response.ok ? response : kept), () => kept);
  return Promise.race([fresh, new Promise((resolve) => setTimeout(resolve, PAGE_MS_MAX, kept))]);
}

async function keep() {
  const response = await fetch(PAGE, { cache: "no-store", redirect: "error" });
  const named = new Set((await response.clone().text()).match(/\/assets\/[^"]+/g));
  if (!response.ok || named.size === 0) throw new Error("this is not the scanner page");
  const cache = await caches.open(CACHE);
  const kept = (await cache.keys()).map(({ url }) => new URL(url).pathname);
  await Promise.all([...named].filter((path) => !kept.includes(path)).map((path) => keepAsset(cache, path)));
  await cache.put(PAGE, response);
  await Promise.all(kept.filter((path) => path !== PAGE && !named.has(path)).map((path) => cache.delete(path, ANY_VARIANT)));
}

/** @type {(cache: Cache, path: string) => Promise<void>} A node that lacks the page's release sends its own file, which must not be kept. */
async function keepAsset(cache, path) {
  const response = await fetch(path);
  if (!response.ok || response.headers.get("cache-control") === "no-cache") throw new Error(`${path} is not available`);
  await cache.put(path, response);
}
