/** A DNS resolver on loopback that has only TXT and A records. */

import { createSocket } from "node:dgram";
import { once } from "node:events";

const HEADER_BYTES = 12;
const A = 1;
const TXT = 16;

/**
 * Starts the resolver, which ends with the process. It returns all `texts` and `ips` for every name.
 * @returns {Promise<{address: string, texts: Set<string>, ips: Set<string>}>}
 */
export async function startResolver() {
  const socket = createSocket("udp4");
  const texts = new Set();
  const ips = new Set();
  socket.on("message", (query, sender) => {
    // A zero byte ends the name. The type and the class follow, with two bytes each.
    const nameEnd = query.indexOf(0, HEADER_BYTES);
    const type = query[nameEnd + 2];
    const records = {
      [A]: [...ips].map((ip) => ip.split(".").map(Number)),
      [TXT]: [...texts].map((text) => [text.length, ...Buffer.from(text)]),
    };
    // Pointer to the question's name, type, class, TTL, and the length of the data.
    const answers = (records[type] ?? []).map((data) => Buffer.from([0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, 60, 0, data.length, ...data]));
    // Query id, flags of a successful response, and the record counts of the four sections.
    const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, answers.length, 0, 0, 0, 0]);
    socket.send([header, query.subarray(HEADER_BYTES, nameEnd + 5), ...answers], sender.port, sender.address);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  socket.unref();
  return { address: `127.0.0.1:${socket.address().port}`, texts, ips };
}
