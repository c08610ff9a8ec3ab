/** Which part of the map is seen and how large, and the gestures that change it. */

/** A seat is never drawn larger than this many pixels apart from its neighbour. */
const PITCH_MAX = 64;
/** A pointer that moved less than this many pixels was pressed, not dragged. */
const STILL = 6;

/** Pure arithmetic between map lengths and pixels. */
export class View {
  width = 1;
  height = 1;
  scale = 1;
  left = 0;
  top = 0;

  constructor(width, height) {
    this.mapWidth = width;
    this.mapHeight = height;
  }

  /** The frame has another size; what is in its middle stays there. */
  resize(width, height) {
    const wasFitted = this.isFitted();
    const [x, y] = this.toMap(this.width / 2, this.height / 2);
    Object.assign(this, { width, height });
    if (wasFitted) this.fit();
    else this.centre(x, y);
  }

  scaleMin() {
    const margin = Math.min(40, this.width * 0.04);
    return Math.min((this.width - 2 * margin) / this.mapWidth, (this.height - 2 * margin) / this.mapHeight, this.scaleMax());
  }

  scaleMax() {
    return PITCH_MAX / 100;
  }

  isFitted() {
    return this.scale <= this.scaleMin() * 1.001;
  }

  fit() {
    this.scale = this.scaleMin();
    this.centre(this.mapWidth / 2, this.mapHeight / 2);
  }

  /** Zooms by a factor, keeping what is at this pixel where it is. */
  zoom(factor, px = this.width / 2, py = this.height / 2) {
    const [x, y] = this.toMap(px, py);
    this.scale = Math.min(this.scaleMax(), Math.max(this.scaleMin(), this.scale * factor));
    this.left = x - px / this.scale;
    this.top = y - py / this.scale;
    this.#clamp();
  }

  pan(dx, dy) {
    this.left -= dx / this.scale;
    this.top -= dy / this.scale;
    this.#clamp();
  }

  /** Moves a point of the map into sight, at least so large. */
  reveal(x, y, scale = this.scale) {
    if (scale > this.scale) {
      this.scale = Math.min(scale, this.scaleMax());
      this.centre(x, y);
      return;
    }
    const [px, py] = this.toFrame(x, y);
    const margin = Math.min(80, this.width / 4, this.height / 4);
    if (px < margin || py < margin || px > this.width - margin || py > this.height - margin) this.centre(x, y);
  }

  toMap(px, py) {
    return [this.left + px / this.scale, this.top + py / this.scale];
  }

  toFrame(x, y) {
    return [(x - this.left) * this.scale, (y - this.top) * this.scale];
  }

  centre(x, y) {
    this.left = x - this.width / 2 / this.scale;
    this.top = y - this.height / 2 / this.scale;
    this.#clamp();
  }

  /** Keeps the map in the frame: centred where it is smaller, and never further off than half a frame. */
  #clamp() {
    const bound = (at, seen, whole) => {
      if (seen >= whole) return (whole - seen) / 2;
      const slack = seen * 0.25;
      return Math.min(whole - seen + slack, Math.max(-slack, at));
    };
    this.left = bound(this.left, this.width / this.scale, this.mapWidth);
    this.top = bound(this.top, this.height / this.scale, this.mapHeight);
  }
}

/**
 * Handles pointer and wheel input on the map: one pointer pans, two pinch, the wheel zooms; a short press picks.
 *
 * `on.pick(x, y, isTouch)` is called with a point in the frame, `on.hover(x, y)` likewise or with nothing when the pointer left,
 * `on.move()` when the view changed.
 */
export function listen(canvas, view, on) {
  const pointers = new Map();
  let moved = 0;

  const at = (event) => {
    const box = canvas.getBoundingClientRect();
    return { x: event.clientX - box.left, y: event.clientY - box.top };
  };

  canvas.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    canvas.setPointerCapture(event.pointerId);
    pointers.set(event.pointerId, at(event));
    if (pointers.size === 1) moved = 0;
  });

  canvas.addEventListener("pointermove", (event) => {
    const before = pointers.get(event.pointerId);
    const now = at(event);
    if (!before) {
      if (event.pointerType !== "touch") on.hover(now.x, now.y);
      return;
    }
    moved += Math.hypot(now.x - before.x, now.y - before.y);
    if (moved < STILL && pointers.size === 1) {
      return;
    }
    // Setting it again would have styles computed in every frame.
    if (canvas.dataset.over !== "drag") canvas.dataset.over = "drag";
    if (pointers.size === 1) {
      view.pan(now.x - before.x, now.y - before.y);
    } else {
      const other = [...pointers].find(([id]) => id !== event.pointerId)[1];
      const spread = (point) => Math.max(1, Math.hypot(point.x - other.x, point.y - other.y));
      view.zoom(spread(now) / spread(before), (now.x + other.x) / 2, (now.y + other.y) / 2);
      view.pan((now.x - before.x) / 2, (now.y - before.y) / 2);
    }
    pointers.set(event.pointerId, now);
    on.hover();
    on.move();
  });

  const lift = (event) => {
    if (!pointers.delete(event.pointerId)) return;
    delete canvas.dataset.over;
    if (event.type === "pointerup" && pointers.size === 0 && moved < STILL) {
      const { x, y } = at(event);
      on.pick(x, y, event.pointerType === "touch");
    }
  };
  canvas.addEventListener("pointerup", lift);
  canvas.addEventListener("pointercancel", lift);
  canvas.addEventListener("pointerleave", () => on.hover());

  canvas.addEventListener(
    "wheel",
    (event) => {
      event.preventDefault();
      const lines = event.deltaMode === 1 ? 30 : 1;
      const { x, y } = at(event);
      // A trackpad's pinch arrives as a wheel with the control key, in small steps.
      view.zoom(Math.exp(-event.deltaY * lines * (event.ctrlKey ? 0.01 : 0.0018)), x, y);
      on.hover();
      on.move();
    },
    { passive: false },
  );
}
