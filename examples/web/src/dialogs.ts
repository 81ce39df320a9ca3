/** The invite, and the settings. */

import { toHex } from "tom-sdk";
import { encode } from "uqr";
import { button, dialog, el, row, save, small } from "./dom.js";
import type { Model } from "./model.js";

/** Always black on white, since cameras do not read an inverted code. */
function qrCode(text: string): HTMLCanvasElement {
  const { data, size } = encode(text, { border: 4 });
  const canvas = el("canvas", { width: size, height: size, role: "img", ariaLabel: "The link as a QR code" });
  const pixels = data.flat().flatMap((isDark) => (isDark ? [0, 0, 0, 255] : [255, 255, 255, 255]));
  canvas.getContext("2d")?.putImageData(new ImageData(Uint8ClampedArray.from(pixels), size), 0, 0);
  return canvas;
}

export async function showInvite({ tom }: Model): Promise<void> {
  const { invite, relays } = await tom.request({ do: "invite" });
  if (relays.length === 0)
    throw new Error("An invite names a node that this tab has dialled, and it has no such link now.");
  const link = `${location.origin}${location.pathname}#${invite}`;
  const isLocal = ["127.0.0.1", "localhost"].includes(location.hostname);
  const note = isLocal
    ? "This page is served on this machine alone, so the link works only here."
    : "Whoever opens this link can write to you.";
  const field = el("input", { value: link, readOnly: true, ariaLabel: "The link", onfocus: () => field.select() });
  const copy = button(
    "Copy",
    () => navigator.clipboard.writeText(link).then(() => copy.replaceChildren("Copied")),
    "primary",
  );
  copy.autofocus = true;
  dialog("Invite somebody", [qrCode(link), small(note), field], copy);
}

export function showSettings({ tom, history }: Model): void {
  const invite = el("input", { placeholder: "tom://…", spellcheck: false });
  const join = () => tom.join(invite.value.replace(/^http[^#]*#/, "")).then(() => made.close());
  const saveIdentity = () => save(new File([toHex(tom.exportSecret())], "tom-identity.txt"));
  const clear = () =>
    Promise.all([history.remove([...history.entries.keys()]), tom.files.remove()]).then(() => made.close());
  const contents = [
    el("label", {}, "Your address", el("input", { value: tom.address, readOnly: true })),
    el("label", {}, "Join by another invite", invite),
    small(
      "A browser may clear this page's storage, and your identity with it. Whoever has the saved file can act as you.",
    ),
    row(button("Save identity", saveIdentity), button("Clear history and files", clear)),
  ];
  const made = dialog("Settings", contents, button("Join", join, "primary"));
}
