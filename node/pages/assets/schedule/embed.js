/**
 * `/embed.js`: puts a venue's programme where its `<script data-venue>` stands, in a frame that is as high as its content and as
 * light or dark as the page around it. `data-theme` and `data-lang` overrule what is read from that page.
 *
 * A classic script, since a module is not told which element it came by. It leaves no name behind, and may stand in a page twice.
 */

(() => {
  const script = document.currentScript;
  if (!(script instanceof HTMLScriptElement)) return;
  const { origin } = new URL(script.src);
  const frame = document.createElement("iframe");
  const { venue = "", theme: fixedTheme, lang = script.closest("[lang]")?.getAttribute("lang") ?? "" } = script.dataset;
  const pixel = document.createElement("canvas").getContext("2d", { willReadFrequently: true });

  /**
   * Light text means a dark page, whatever pictures and layers its background is made of.
   * @returns {"light" | "dark"}
   */
  const theme = () => {
    if (fixedTheme === "light" || fixedTheme === "dark") return fixedTheme;
    // A canvas reads every notation of colours.
    pixel.clearRect(0, 0, 1, 1);
    pixel.fillStyle = getComputedStyle(frame.parentElement ?? script.parentElement ?? frame).color;
    pixel.fillRect(0, 0, 1, 1);
    const [red, green, blue] = pixel.getImageData(0, 0, 1, 1).data;
    return 0.299 * red + 0.587 * green + 0.114 * blue > 145 ? "dark" : "light";
  };

  const followTheme = () => {
    // A frame is transparent only while its element and its document have the same scheme.
    frame.style.colorScheme = theme();
    frame.contentWindow?.postMessage({ theme: frame.style.colorScheme }, origin);
  };

  /** Pages change their theme with the system's, or by an attribute, at once or fading. */
  const watchTheme = () => {
    followTheme();
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", followTheme);
    addEventListener("transitionend", (event) => event.propertyName === "color" && followTheme());
    const observer = new MutationObserver(followTheme);
    for (const root of [document.documentElement, document.body]) observer.observe(root, { attributes: true });
  };

  addEventListener("message", ({ source, origin: sender, data }) => {
    if (source !== frame.contentWindow || sender !== origin) return;
    frame.style.height = `${Number(data.height)}px`;
    frame.title = String(data.title);
  });

  const query = new URLSearchParams({ theme: theme(), lang });
  // The campaign that brought the visitor to this page takes precedence over one in the script's URL.
  const campaigns = [location.href, script.src].map((url) => [...new URL(url).searchParams].filter(([name]) => name.startsWith("utm_")));
  for (const [name, value] of campaigns.find((campaign) => campaign.length > 0) ?? []) query.append(name, value);

  frame.title = "Tickets";
  frame.src = `${origin}/embed/venues/${encodeURIComponent(venue)}?${query}`;
  Object.assign(frame.style, { display: "block", width: "100%", height: "30rem", border: "0", colorScheme: theme() });
  frame.addEventListener("load", watchTheme, { once: true });
  // Browsers display nothing in the head, so a script there puts the frame at the end of the body.
  if (!script.closest("head")) script.after(frame);
  else if (document.readyState === "loading") addEventListener("DOMContentLoaded", () => document.body.append(frame));
  else document.body.append(frame);
})();
