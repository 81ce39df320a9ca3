/** Where the user writes. */

import { byId } from "./dom.js";
import { draftFor, isKeyOfDraft, saveDraft, sendDraft } from "./drafts.js";
import type { Model } from "./model.js";

const box = () => byId<HTMLTextAreaElement>("text");

function fill(text: string): void {
  if (box().value !== text) box().value = text;
  box().style.height = "";
  if (text) box().style.height = `${box().scrollHeight + 2}px`;
}

export const showDraft = ({ history, open }: Model) => fill(draftFor(history, open));

async function send(model: Model, to: string, text: string): Promise<void> {
  try {
    await sendDraft(model.history, to, text, async (id) => {
      if (!text.isWellFormed()) throw new Error("it has half of a character");
      await model.sender.sendText(to, id, text);
    });
  } catch (error) {
    showDraft(model);
    // A text that localStorage has no room for is no draft.
    if (model.open === to && !box().value.startsWith(text)) fill(text);
    throw new Error(`Not sent: ${(error as Error).message}.`);
  }
  model.takeWaitingMessages();
}

/** The isolate keeps a name's direction from reaching the words around it. */
const quoted = (name: string) => `“\u2068${name}\u2069”`;

/** One that fails stops no other. */
async function sendFiles(model: Model, files: File[], failures: string[]): Promise<void> {
  const to = model.open;
  if (byId("composer").hidden) throw new Error("Nothing can be sent in this conversation.");
  for (const [at, file] of files.entries()) {
    const more = files.length - at - 1;
    await model.sender
      .sendFile(to, file, more)
      .catch((error) => failures.push(`${quoted(file.name)}: ${error.message}`));
  }
  if (failures.length > 0) throw new Error(`Not sent: ${failures.join(". ")}.`);
}

function wireFiles(model: Model, onSend: () => void): void {
  const chat = byId("chat");
  const picker = byId<HTMLInputElement>("picker");
  const take = (files: File[], failures: string[] = []) => {
    void sendFiles(model, files, failures);
    onSend();
  };
  // A browser lists a folder among the files, and fails only when that is read.
  const takeDropped = ({ files, items }: DataTransfer) => {
    const folders = [...items]
      .map((item) => item.webkitGetAsEntry())
      .flatMap((entry) => (entry?.isDirectory ? entry.name : []));
    const failures = folders.map((name) => `${quoted(name)} is a folder; send its files, or an archive of it`);
    take(
      [...files].filter(({ name }) => !folders.includes(name)),
      failures,
    );
  };
  byId("attach").onclick = () => picker.click();
  picker.onchange = () => {
    take([...(picker.files ?? [])]);
    picker.value = "";
  };
  box().onpaste = (event) => {
    const { files, types = [] } = event.clipboardData ?? {};
    // An office program adds a picture of the text that was copied.
    if (!files?.length || (types.includes("text/plain") && types.includes("text/html"))) return;
    event.preventDefault();
    if (event.clipboardData) takeDropped(event.clipboardData);
  };
  chat.ondragleave = () => chat.classList.remove("dropping");
  chat.ondragover = (event) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    chat.classList.add("dropping");
  };
  chat.ondrop = (event) => {
    chat.classList.remove("dropping");
    if (!event.dataTransfer?.files.length) return;
    event.preventDefault();
    takeDropped(event.dataTransfer);
  };
}

export function wireComposer(model: Model, onSend: () => void): void {
  const form = byId<HTMLFormElement>("composer");
  form.onsubmit = (event) => {
    event.preventDefault();
    const text = box().value;
    if (text.trim() === "") return;
    fill("");
    void send(model, model.open, text);
    onSend();
  };
  box().oninput = () => {
    if (!draftFor(model.history, model.open)) model.prepare(model.open);
    fill(box().value);
    saveDraft(model.open, box().value);
  };
  box().onkeydown = (event) => {
    // The Enter of Android's keyboard has no code. It makes a new line, since there is no Shift to hold.
    if (event.key !== "Enter" || !event.code || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    form.requestSubmit();
  };
  addEventListener("storage", ({ key }) => {
    if (key === null || isKeyOfDraft(key, model.open)) showDraft(model);
  });
  wireFiles(model, onSend);
}
