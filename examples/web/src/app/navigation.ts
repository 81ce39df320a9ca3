/** The open conversation is the state of an entry in the browser's history. So Back closes it, and a reload keeps it. */

import { showDraft } from "../composer.js";
import { byId } from "../dom.js";
import type { Model } from "../model.js";

/** As in style.css. */
export const narrow = matchMedia("(max-width: 44rem)");
const touch = matchMedia("(pointer: coarse)");

const wanted = (): string => history.state?.conversation ?? "";

function cover(): void {
  byId("side").inert = narrow.matches && !byId("chat").hidden;
}

function apply(model: Model): void {
  const id = wanted();
  if (id === model.open) return;
  const current = document.querySelector<HTMLElement>("nav [aria-current=true]");
  const hasKeyboard = !touch.matches || !!document.querySelector("button:focus-visible");
  byId("chat").hidden = !id;
  byId("pick").hidden = !!id;
  cover();
  // Before it is drawn again, which keeps the focus.
  if (!id) current?.focus();
  void model.show(id);
  showDraft(model);
  byId("scroller").scrollTop = 0;
  // A keyboard on the screen would hide the messages.
  if (id) byId(hasKeyboard ? "text" : "scroller").focus();
}

/** Opens a conversation, or with "" the list. */
export function show(model: Model, conversation: string): void {
  if (conversation) {
    history[wanted() ? "replaceState" : "pushState"]({ conversation }, "");
    apply(model);
  } else if (wanted()) history.back();
}

export function wireNavigation(model: Model): void {
  addEventListener("popstate", () => apply(model));
  narrow.onchange = cover;
  apply(model);
}
