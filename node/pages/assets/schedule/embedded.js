/** Within the frame that `embed.js` makes: tells the page around it how high the programme is, and takes that page's theme. */

const root = document.documentElement;

// All visitors share one cached page, so the links get their campaign here.
const campaign = new URLSearchParams([...new URLSearchParams(location.search)].filter(([name]) => name.startsWith("utm_")));
for (const link of document.links) {
  if (!link.closest("[data-other-seller]")) link.search = String(campaign);
}

new ResizeObserver(() => {
  // Both are public, so any page may hear them.
  parent.postMessage({ height: Math.ceil(root.getBoundingClientRect().height), title: document.title }, "*");
}).observe(root);

addEventListener("message", ({ source, data }) => {
  if (source === parent && ["light", "dark"].includes(data?.theme)) root.dataset.theme = data.theme;
});

export {};
