/** The viewfinder: the rear camera, its torch, and the codes that it sees. No picture leaves the phone. */

import { make } from "../elements.js";
import { t } from "../texts.js";
import { button, icon } from "./components.js";
import { preference } from "./phone.js";

/** @typedef {(video: HTMLVideoElement) => Promise<string | undefined>} Reader */

const WANTED = { video: { facingMode: "environment", width: { ideal: 1280 }, height: { ideal: 720 } } };
/** Between two looks, so that the page answers touches and the battery lasts the evening. */
const PAUSE_MS = 100;
const SIDE_PIXELS_MAX = 720;

const wish = preference("camera");

/** Loads the QR decoder, which the setup screen needs only once its camera runs. */
export const loadDecoder = () => import("./qr.js");

export class Camera {
  /** @type {MediaStreamTrack | undefined} */
  #track;
  #isStarting = false;
  #onCode;
  #readsAllFormats;
  /** @type {HTMLVideoElement} */
  #video = Object.assign(make("video", { playsinline: true, "aria-hidden": "true" }), { muted: true });
  #words = make("p", { role: "status" }, t("door-camera-hint"));
  #torch = button(t("door-torch"), () => this.#light(this.#torch.getAttribute("aria-pressed") !== "true"));
  /** @type {HTMLElement} */
  element = make("div", { class: "door-camera", "data-on": "false", "data-testid": "camera" },
    this.#video,
    icon("frame"),
    make("div", { class: "door-camera-off" }, button(t("door-camera-start"), () => this.#want(true), ""), this.#words),
    make("div", { class: "door-camera-tools" }, this.#torch, button(t("door-camera-stop"), () => this.#want(false))));

  /**
   * @param {(code: string) => void} onCode called for every look that finds one
   * @param {() => boolean} readsAllFormats whether to look for more than QR codes, which is slower and needs `BarcodeDetector`
   */
  constructor(onCode, readsAllFormats = () => false) {
    this.#readsAllFormats = readsAllFormats;
    this.#onCode = onCode;
    document.addEventListener("visibilitychange", () => (document.hidden ? this.#stop() : this.#start()));
    this.#start();
  }

  /** @param {boolean} isOn */
  #want(isOn) {
    wish.set(isOn);
    return isOn ? this.#start() : this.#stop();
  }

  async #start() {
    if (!wish.isOn() || this.#track || this.#isStarting) return;
    this.#isStarting = true;
    try {
      const stream = await navigator.mediaDevices.getUserMedia(WANTED);
      const track = (this.#track = stream.getVideoTracks()[0]);
      track.addEventListener("ended", () => this.#stop());
      this.#video.srcObject = stream;
      this.element.dataset.on = "true";
      await this.#video.play();
      this.#torch.hidden = !Reflect.get(track.getCapabilities?.() ?? {}, "torch");
      this.#torch.setAttribute("aria-pressed", "false");
      this.#watch(track);
    } catch {
      this.#stop();
      this.#words.textContent = isSecureContext ? t("door-camera-refused") : t("door-needs-https");
    }
    this.#isStarting = false;
  }

  #stop() {
    this.#track?.stop();
    this.#track = undefined;
    this.element.dataset.on = "false";
  }

  /** @param {boolean} torch */
  #light(torch) {
    const asked = this.#track?.applyConstraints({ ...WANTED.video, advanced: [/** @type {MediaTrackConstraintSet} */ ({ torch })] });
    asked?.then(() => this.#torch.setAttribute("aria-pressed", String(torch)), () => (this.#torch.hidden = true));
  }

  /** @param {MediaStreamTrack} track */
  async #watch(track) {
    let read = (await browsersReader(this.#readsAllFormats)) ?? ownReader();
    while (this.#track === track) {
      // A camera that nobody sees uses up no ticket.
      if (this.element.offsetParent && this.#video.readyState >= HTMLMediaElement.HAVE_CURRENT_DATA) {
        // Some phones have the interface without the service behind it.
        const code = await read(this.#video).catch(() => void (read = ownReader()));
        if (code) this.#onCode(code);
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}

/** @type {(readsAllFormats: () => boolean) => Promise<Reader | undefined>} */
async function browsersReader(readsAllFormats) {
  const Detector = Reflect.get(window, "BarcodeDetector");
  if (!(await Detector?.getSupportedFormats().catch(() => []))?.includes("qr_code")) return undefined;
  const [qrOnly, allFormats] = [new Detector({ formats: ["qr_code"] }), new Detector()];
  let previous = "";
  return async (video) => {
    /** @type {{rawValue: string, format: string, boundingBox: DOMRectReadOnly}[]} */
    const found = await (readsAllFormats() ? allFormats : qrOnly).detect(video);
    /** @type {(box: DOMRectReadOnly) => number} */
    const offCentre = ({ left, right, top, bottom }) => Math.hypot(left + right - video.videoWidth, top + bottom - video.videoHeight);
    // Of a sheet of tickets, the one that is aimed at; and none at the picture's rim, which the viewfinder cuts off.
    const seen = found.filter(({ boundingBox }) => offCentre(boundingBox) < Math.min(video.videoWidth, video.videoHeight));
    const [aimed] = seen.sort((one, other) => offCentre(one.boundingBox) - offCentre(other.boundingBox));
    if (!aimed) return undefined;
    // Some 1D formats have no checksum, so two frames must agree.
    const isCertain = aimed.format === "qr_code" || aimed.rawValue === previous;
    previous = aimed.rawValue;
    return isCertain ? previous : undefined;
  };
}

/** @returns {Reader} one that looks at the square in the middle */
function ownReader() {
  const canvas = make("canvas", { width: SIDE_PIXELS_MAX, height: SIDE_PIXELS_MAX });
  const context = canvas.getContext("2d", { willReadFrequently: true });
  return async (video) => {
    const { readQr } = await loadDecoder();
    const square = Math.min(video.videoWidth, video.videoHeight);
    const side = Math.min(square, SIDE_PIXELS_MAX);
    context.drawImage(video, (video.videoWidth - square) / 2, (video.videoHeight - square) / 2, square, square, 0, 0, side, side);
    const { data } = context.getImageData(0, 0, side, side);
    const values = new Float32Array(side * side);
    for (let at = 0; at < values.length; at++) values[at] = (data[4 * at] + 2 * data[4 * at + 1] + data[4 * at + 2]) / 4;
    return readQr({ width: side, height: side, values });
  };
}
