/** A post in a group. */

import type { api } from "tom-sdk";
import { button, type Child, el, row, small } from "../dom.js";
import { type Entry, keyOf, type PostDetails, timeOfWriting } from "../history/entry.js";
import type { Model } from "../model.js";
import type { Names } from "../names.js";
import { stamp } from "../words.js";
import { fileTitle, progress, saveButton } from "./files.js";
import { preview } from "./pictures.js";
import { textBody } from "./text.js";

function stateOf({ proofs, state }: Entry): HTMLElement {
  const isOver = state === "expired";
  if (!proofs)
    return el("span", { className: isOver ? "wrong" : "" }, isOver ? "No proof was recorded" : "No proof yet");
  if (proofs.length === 0) return el("span", { className: "wrong" }, "Reaches nobody: you were the only member");
  const proven = proofs.filter((proof) => proof.proven).length;
  const share = `${proven} of ${proofs.length}`;
  if (proven === proofs.length) return el("span", { className: "proven" }, `✓ Proven by ${share}`);
  return isOver
    ? el("span", { className: "wrong" }, `Expired, proven by ${share}`)
    : el("span", {}, `Proven by ${share}`);
}

function proofsOf(names: Names, entry: Entry): HTMLElement {
  const whyNot = (code: api.Proof["code"]) => (code === "retired" ? ": their key is retired" : ": no proof");
  const line = ({ address, proven, code }: api.Proof) =>
    el("li", {}, names.tagOf(address), proven ? ": proven" : whyNot(code));
  const summary = el("summary", {}, stamp(timeOfWriting(entry)), " · ", stateOf(entry));
  return el("details", {}, summary, el("ul", {}, ...(entry.proofs ?? []).map(line)));
}

/** The posts whose files this tab is asking for, and why it has failed to get others. */
const asking = new Set<string>();
const failures = new Map<string, string>();

async function fetchFile(model: Model, entry: Entry): Promise<void> {
  const key = keyOf(entry);
  failures.delete(key);
  asking.add(key);
  model.draw();
  await model.recorder.fetchFile(entry).catch((error) => failures.set(key, error.message));
  asking.delete(key);
  await model.reload();
}

function fileOf(model: Model, entry: Entry, { expires }: PostDetails, file: api.PostedFile): Child[] {
  // By its folder, since a sender chooses the name.
  const folder = `${model.tom.files.folderFor(entry.id, undefined)}/`;
  const transfer = model.transfers.findLast(({ outgoing, path }) => !outgoing && path?.startsWith(folder));
  const path = entry.saved ?? (transfer?.state === "done" ? transfer.path : undefined);
  const head = [preview(path, file), fileTitle(file)];
  if (entry.mine) return head;
  if (path) return [...head, row(saveButton(model.tom, path))];
  if (transfer?.state === "moving") return [...head, progress(transfer)];
  if (asking.has(keyOf(entry))) return [...head, row(small("Waiting for a member who has it and is online…"))];
  if (1_000 * expires <= Date.now()) return [...head, el("p", { className: "wrong" }, "It can no longer be fetched.")];
  const failure = failures.get(keyOf(entry));
  return [
    ...head,
    failure &&
      el(
        "small",
        { className: "wrong" },
        failure.replace(/^./, (first) => first.toUpperCase()),
      ),
    row(button("Fetch", () => fetchFile(model, entry), "primary")),
  ];
}

export function postBody(model: Model, entry: Entry, post: PostDetails): Child[] {
  const body = post.file ? fileOf(model, entry, post, post.file) : textBody(entry);
  if (entry.mine) return [...body, proofsOf(model.names, entry)];
  return [
    el("strong", { className: "author" }, model.names.tagOf(post.author)),
    ...body,
    small(stamp(timeOfWriting(entry))),
  ];
}
