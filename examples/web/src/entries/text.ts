/** Other people's text, with its web addresses as links. */

import { button, type Child, el, row, save, small } from "../dom.js";
import type { Entry } from "../history/entry.js";

/** Without what could reverse or hide a part of it, and without the punctuation behind it. */
const WEB_ADDRESS = /(\bhttps?:\/\/[^\s<>"\p{C}]*[^\s<>"\p{C}.,:;!?'([\]])/iu;

/** Thousands of links would stall the page. */
const MAX_LINKS = 20;

function link(text: string): Child[] {
  // The bracket may close one that was opened before the address.
  const address = text.includes("(") ? text : text.replace(/\)$/, "");
  const anchor = el("a", { href: address, target: "_blank", rel: "noopener noreferrer", dir: "ltr" }, address);
  return [anchor, text.slice(address.length)];
}

function linkedText(text: string): HTMLElement {
  const parts = text.split(WEB_ADDRESS);
  const rest = parts.splice(2 * MAX_LINKS).join("");
  const linked = parts.flatMap((part, at) => (at % 2 === 1 ? link(part) : [part]));
  return el("p", { dir: "auto" }, ...linked, rest);
}

export function textBody({ text = "", data }: Entry): Child[] {
  if (!data) return [linkedText(text)];
  const saveData = button("Save", () => save(new File([data], "message.bin")));
  return [linkedText(text), row(small("Some of this is no text."), saveData)];
}
