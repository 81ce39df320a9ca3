import { toHex } from "tom-sdk";
import { CLOSED_PAGE, hasNotifications, setNotifications } from "../app/alerts.js";
import { follow } from "../app/invites.js";
import { loadProfile, saveProfile } from "../app/profile.js";
import { button, type Child, el, row, save, small } from "../dom.js";
import { clearAll } from "../history/clear.js";
import type { Model } from "../model.js";
import { dialog, fieldWithButton } from "./dialog.js";

const MAX_NAME_BYTES = 32;

/** The node reads its name when it starts, and would not start with a wrong one. */
function renameSelf(name: string): void {
  if (!/^\P{Cc}+$/u.test(name) || new Blob([name]).size > MAX_NAME_BYTES) {
    throw new Error("A name has 1 to 32 bytes: 32 Latin letters, 16 Cyrillic, or 10 Chinese.");
  }
  saveProfile({ direct: true, ...loadProfile(), name });
  location.reload();
}

function notifications(model: Model): Child {
  if (!("Notification" in globalThis)) return undefined;
  const box = el("input", { type: "checkbox", checked: hasNotifications() });
  box.onchange = async () => {
    await setNotifications(model, box.checked).finally(() => {
      box.checked = hasNotifications();
    });
  };
  return el("label", { className: "check" }, box, "Notifications while this page is open");
}

export async function showSettings(model: Model): Promise<void> {
  const name = el("input", { value: model.status.name ?? "", required: true });
  const invite = el("input", { placeholder: "tom://…", spellcheck: false, required: true });
  const isKept = await navigator.storage?.persisted?.();
  const contents = [
    fieldWithButton("Your name", name, "Change", () => renameSelf(name.value.trim())),
    el("label", {}, "Your address", el("input", { value: model.tom.address, readOnly: true })),
    fieldWithButton("Join by another invite", invite, "Join", () =>
      follow(model, invite.value).then(() => made.close()),
    ),
    notifications(model),
    small(CLOSED_PAGE),
    small(
      isKept
        ? "This browser has promised to keep your identity and history."
        : "This browser may clear your identity and history to make room. Installing the page usually prevents that.",
      " Whoever has a saved identity can act as you. Use it in one place at a time: each message reaches only one.",
    ),
    row(
      button("Save identity", () => save(new File([toHex(model.tom.exportSecret())], "tom-identity.txt"))),
      button("Clear history and files", async () => (await clearAll(model)) && made.close()),
    ),
  ];
  const made = dialog("Settings", contents);
}
