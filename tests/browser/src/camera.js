/** Chromium's fake camera, which films whatever a one-frame video file holds at the moment. */

import { rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const [WIDTH, HEIGHT] = [640, 480];
/** The browsers of one test process share it. */
const VIDEO = join(tmpdir(), `marquee-camera-${process.pid}.y4m`);

/** The first flag accepts the permission prompt, which the headless shell cannot show. */
export const CAMERA_FLAGS = ["--use-fake-ui-for-media-stream", "--use-fake-device-for-media-stream", `--use-file-for-fake-video-capture=${VIDEO}`];

/** Shows a black frame, and deletes the file after the test `t`. */
export function connectCamera(/** @type {import("node:test").TestContext} */ t) {
  writeFileSync(VIDEO, encode({ width: 0, values: [] }));
  t.after(() => rmSync(VIDEO, { force: true }));
}

/** Shows a gray image in the middle of the frame. Writes in place, because Chromium keeps the file open. */
export function showToCamera(/** @type {{width: number, values: ArrayLike<number>}} */ image) {
  writeFileSync(VIDEO, encode(image), { flag: "r+" });
}

/** @param {{width: number, values: ArrayLike<number>}} image */
function encode({ width, values }) {
  const luma = Buffer.alloc(WIDTH * HEIGHT);
  for (let at = 0; at < values.length; at++) {
    luma[Math.floor(at / width) * WIDTH + (WIDTH - width) / 2 + (at % width)] = values[at];
  }
  const header = `YUV4MPEG2 W${WIDTH} H${HEIGHT} F5:1 Ip A1:1 C420jpeg\nFRAME\n`;
  return Buffer.concat([Buffer.from(header), luma, Buffer.alloc((WIDTH * HEIGHT) / 2, 128)]);
}
