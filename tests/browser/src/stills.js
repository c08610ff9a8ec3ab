/** Pictures that weigh as photos do, and are too light for white text: what pages are audited with. */

import { crc32, deflateSync } from "node:zlib";

import { api } from "./marquee.js";

/** Gives an event a hero, a poster and a gallery. */
export async function addStills(node, event) {
  const { email, password } = node.login("organizer");
  const { access_token } = await api(node.url)("POST", "/v1/sessions", { email, password });
  for (const [role, width, height] of [["hero", 1600, 900], ["poster", 600, 900], ["gallery", 900, 600], ["gallery", 640, 640]]) {
    const request = { method: "POST", headers: { authorization: `Bearer ${access_token}` }, body: still(width, height) };
    const answer = await fetch(`${node.url}/v1/events/${event}/pictures?role=${role}&alt=Waves+of+light`, request);
    if (!answer.ok) throw new Error(await answer.text());
  }
}

/** A PNG of pale waves with grain. */
function still(width, height) {
  const line = 1 + 3 * width;
  const pixels = Buffer.alloc(line * height);
  let dice = 1;
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      dice = (dice * 48_271) % 2_147_483_647;
      for (let part = 0; part < 3; part++) pixels[y * line + 1 + 3 * x + part] = 190 + 45 * Math.sin(x / 90 + 2 * Math.sin(y / 110) + part) + (dice % 16);
    }
  }
  const word = (number) => Buffer.from([24, 16, 8, 0].map((shift) => number >>> shift));
  const chunk = (name, ...parts) => {
    const named = Buffer.concat([Buffer.from(name), ...parts]);
    return Buffer.concat([word(named.length - 4), named, word(crc32(named))]);
  };
  const head = chunk("IHDR", word(width), word(height), Buffer.from([8, 2, 0, 0, 0]));
  return Buffer.concat([Buffer.from("89504e470d0a1a0a", "hex"), head, chunk("IDAT", deflateSync(pixels)), chunk("IEND")]);
}
