import { button, el, small } from "../dom.js";
import type { Model } from "../model.js";
import { dialog } from "./dialog.js";
import { qrCode } from "./qr-code.js";

export async function showInvite({ tom }: Model): Promise<void> {
  const { invite, relays } = await tom.request({ do: "invite" });
  if (relays.length === 0)
    throw new Error("An invite names a node that you have a link to. Try again once you have one.");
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
  // Closing the system's menu counts as an error.
  const share = "share" in navigator && button("Share", () => navigator.share({ url: link }).catch(() => {}));
  dialog("Invite somebody", [qrCode(link, "The link as a QR code"), small(note), field], share, copy);
}
