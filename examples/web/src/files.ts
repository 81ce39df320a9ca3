import type { api } from "tom-sdk";
import { button, type Child, el, row, save, size, small } from "./dom.js";
import type { Model } from "./model.js";

export const fileTitle = (file: { name: string; size: number }) =>
  el("p", {}, el("strong", {}, el("bdi", {}, file.name)), " ", small(size(file.size)));
export const progress = ({ done, size }: api.Transfer) => el("progress", { max: size || 1, value: done });

export const saveButton = ({ tom }: Model, path: string) =>
  button("Save", async () => (await tom.files.open(path)).map(save), "primary");

export function fileBody(model: Model, file: api.Transfer): Child[] {
  const { id, state, outgoing, path } = file;
  const words = {
    hashing: "Reading it",
    offered: outgoing ? "Offered; it moves once they accept" : "Offered to you",
    moving: `${size(file.done)} so far`,
    done: outgoing ? "✓ Delivered and verified" : "✓ Arrived and verified",
    failed: `Stopped: ${file.error}`,
    cancelled: "Cancelled",
  }[state];
  const isOver = state === "done" || state === "cancelled";
  const mayGet = !outgoing && (state === "offered" || state === "failed");
  const buttons = [
    mayGet && button(state === "failed" ? "Resume" : "Accept", () => model.tom.files.accept(id), "primary"),
    !outgoing && state === "done" && !!path && saveButton(model, path),
    !isOver && button(mayGet ? "Decline" : "Cancel", () => model.tom.files.cancel(id)),
  ];
  const className = state === "done" ? "proven" : state === "failed" ? "wrong" : "";
  return [
    fileTitle(file),
    el("small", { className }, words),
    state === "moving" && progress(file),
    buttons.some(Boolean) && row(...buttons),
  ];
}
