/** Previews of pictures. They are painted on a canvas, so no file of another's becomes a resource of this page. */

import type { Tom } from "tom-sdk";
import { type Child, el } from "../dom.js";

const PICTURE = /\.(png|jpe?g|gif|webp|avif)$/i;
const MAX_BYTES = 30_000_000;
const MAX_SIDE = 640;
const MAX_KEPT = 32;

const kept = new Map<string, Promise<ImageBitmap>>();
const painted = new WeakSet<HTMLCanvasElement>();
let lastDecoded: Promise<unknown> = Promise.resolve();

/** An empty canvas for {@link paintPreviews}, if the file is a picture. */
export function preview(path: string | null | undefined, { name, size }: { name: string; size: number }): Child {
  if (!path || !PICTURE.test(name) || size > MAX_BYTES) return undefined;
  const canvas = el("canvas", { role: "img", ariaLabel: `The picture ${name}` });
  canvas.dataset.path = path;
  return canvas;
}

async function decode(tom: Tom, path: string): Promise<ImageBitmap> {
  const [file = new Blob()] = await tom.files.open(path);
  const whole = await createImageBitmap(file);
  const scale = Math.min(MAX_SIDE / Math.max(whole.width, whole.height), 1);
  const size = { resizeWidth: Math.ceil(scale * whole.width), resizeHeight: Math.ceil(scale * whole.height) };
  return createImageBitmap(whole, { ...size, resizeQuality: "high" }).finally(() => whole.close());
}

/** One at a time, since a photograph takes far more memory than its file. */
function bitmapOf(tom: Tom, path: string): Promise<ImageBitmap> {
  const bitmap = kept.get(path) ?? lastDecoded.then(() => decode(tom, path));
  lastDecoded = Promise.allSettled([lastDecoded, bitmap]).then(() => {});
  kept.set(path, bitmap);
  if (kept.size > MAX_KEPT) kept.delete(kept.keys().next().value ?? path);
  return bitmap;
}

async function paint(tom: Tom, canvas: HTMLCanvasElement): Promise<void> {
  try {
    const bitmap = await bitmapOf(tom, canvas.dataset.path ?? "");
    canvas.width = bitmap.width;
    canvas.height = bitmap.height;
    canvas.getContext("2d")?.drawImage(bitmap, 0, 0);
  } catch {
    // It is no picture, or its file is gone.
    canvas.hidden = true;
  }
}

export function paintPreviews(tom: Tom, within: HTMLElement): void {
  for (const canvas of [...within.querySelectorAll("canvas")].reverse()) {
    if (!painted.has(canvas)) void paint(tom, canvas);
    painted.add(canvas);
  }
}
