import { encode } from "uqr";
import { el } from "../dom.js";

/** Always black on white, since cameras do not read an inverted code. */
export function qrCode(text: string, ariaLabel: string): HTMLCanvasElement {
  const { data, size } = encode(text, { border: 4 });
  const canvas = el("canvas", { width: size, height: size, role: "img", ariaLabel });
  const pixels = data.flat().flatMap((isDark) => (isDark ? [0, 0, 0, 255] : [255, 255, 255, 255]));
  canvas.getContext("2d")?.putImageData(new ImageData(Uint8ClampedArray.from(pixels), size), 0, 0);
  return canvas;
}
