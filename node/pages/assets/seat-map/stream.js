import { base, credentials, unreachable } from "../nodes.js";
import { unpack, WORDS } from "./documents.js";

/** Follows a performance's changes by server-sent events, and says whether the picture is live. */

/** How long a page that nobody sees stays connected. Browsers open few connections to a host, and a stream keeps one. */
const HIDDEN_MS = 30_000;

/**
 * @param path the stream's path
 * @param hall what the events change
 * @param onState called with "live", "waiting" or "reset" (the map itself changed: load it again)
 * @returns what to call to stop
 */
export function follow(path, hall, onState) {
  let source;
  let stopped = false;
  let leaving = 0;
  const stop = () => {
    stopped = true;
    source.close();
    clearTimeout(leaving);
    document.removeEventListener("visibilitychange", onVisibility);
  };
  const open = () => {
    const from = base();
    const resume = hall.geometryVersion ? `&after=${hall.seq}&geometry_version=${hall.geometryVersion}` : "";
    const ours = (source = new EventSource(`${from}${path}?packed=true${resume}`, { withCredentials: credentials() === "include" }));
    listen(ours, hall, onState, stop);
    ours.addEventListener("error", async () => {
      onState("waiting");
      await unreachable();
      // The browser connects again by itself, but only to the node that it was connected to.
      if (stopped || source !== ours || base() === from) return;
      ours.close();
      open();
    });
  };
  const onVisibility = () => {
    clearTimeout(leaving);
    if (document.hidden) leaving = setTimeout(() => source.close(), HIDDEN_MS);
    // What was missed comes with the first event.
    else if (source.readyState === EventSource.CLOSED) open();
  };
  document.addEventListener("visibilitychange", onVisibility);
  open();
  return stop;
}

function listen(source, hall, onState, stop) {
  source.addEventListener("open", () => onState("live"));
  source.addEventListener("snapshot", (event) => {
    const status = JSON.parse(event.data);
    // A node of an earlier release ignores `packed` and sends letters.
    const { seq, seats = unpack(status).map((code) => WORDS[code][0]), areas } = status;
    // A snapshot older than what was loaded cannot tell anything.
    if (seq < hall.seq) return;
    hall.change(seq, Array.from(seats, (letter, seat) => [seat, letter]), (areas ?? []).map((free, index) => [index, free]));
  });
  source.addEventListener("seats", (event) => {
    const { seq, seats, areas } = JSON.parse(event.data);
    if (seq > hall.seq) hall.change(seq, seats ?? [], areas ?? []);
  });
  source.addEventListener("reset", () => {
    stop();
    onState("reset");
  });
}
