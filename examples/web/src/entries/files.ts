/** An offer of a file between two people. */

import type { api, Tom } from "tom-sdk";
import { button, type Child, el, row, save, small } from "../dom.js";
import { type Entry, LIFE_MS, timeOfWriting } from "../history/entry.js";
import { size, stamp } from "../words.js";
import { preview } from "./pictures.js";

export const fileTitle = (file: { name: string; size: number }) =>
  el("p", {}, el("strong", {}, el("bdi", {}, file.name)), " ", small(size(file.size)));

export const progress = ({ done, size }: api.Transfer) =>
  el("progress", { max: size || 1, value: done, ariaLabel: "Progress" });

export function saveButton(tom: Tom, path: string): HTMLElement {
  async function saveAll(): Promise<void> {
    const files = await tom.files.open(path);
    if (files.length === 0) throw new Error("This browser no longer has that file.");
    for (const file of files) save(file);
  }
  return button("Save", saveAll, "primary");
}

const whyExpired = (outgoing: boolean) => (outgoing ? "Expired without a proof" : "The offer has expired");

function whyCancelled({ outgoing, code, declined, error }: api.Transfer): string {
  if (code === "retired") return "Cancelled: their key is retired";
  if (code === "blocked") return "Set aside while you block them";
  if (declined) return outgoing ? "They have declined it" : "You have declined it";
  // The node gives an error only if the user has not done it.
  return error ? "They have cancelled it" : "You have cancelled it";
}

export function fileBody(tom: Tom, entry: Entry, file: api.Transfer): Child[] {
  const { id, outgoing, path } = file;
  // The node keeps an old offer until a neighbour has confirmed the time.
  const hasLapsed = file.state === "offered" && Date.now() - entry.time >= LIFE_MS;
  const state = file.code === "expired" || entry.state === "expired" || hasLapsed ? "expired" : file.state;
  const words = {
    hashing: "Reading it",
    offered: outgoing ? "Offered; it moves once they accept, while both of you have ToM open" : "Offered to you",
    moving: `${size(file.done)} so far${file.code === "awaits_peer" ? "; it moves only while both of you have ToM open" : ""}`,
    done: outgoing ? "✓ Delivered and verified" : "✓ Arrived and verified",
    failed: `Stopped: ${file.error}`,
    cancelled: whyCancelled(file),
    expired: whyExpired(outgoing),
  }[state];
  const isOver = state === "done" || state === "cancelled" || state === "expired";
  const mayGet = !outgoing && (state === "offered" || state === "failed");
  const buttons = [
    mayGet && button(state === "failed" ? "Resume" : "Accept", () => tom.files.accept(id), "primary"),
    !outgoing && state === "done" && !!path && saveButton(tom, path),
    !isOver && button(mayGet ? "Decline" : "Cancel", () => tom.files.cancel(id)),
  ];
  const className = state === "done" ? "proven" : state === "failed" || state === "expired" ? "wrong" : "";
  return [
    (outgoing || state === "done") && preview(path, file),
    fileTitle(file),
    el("div", {}, small(!outgoing && "Offered on ", stamp(timeOfWriting(entry)))),
    el("small", { className }, words),
    state === "moving" && progress(file),
    buttons.some(Boolean) && row(...buttons),
  ];
}
