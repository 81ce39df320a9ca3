/** The open conversation. */

import { byId, card, el, update } from "./dom.js";
import { fileBody } from "./files.js";
import { groupEntries, showMembers } from "./groups.js";
import { keyOf } from "./history.js";
import { messageBody } from "./messages.js";
import type { Model } from "./model.js";
import { groupLine, presence, show } from "./side.js";
import { challenge } from "./snake.js";

const SHOWN = 200;

const openGroup = (model: Model) => model.groups.find(({ group }) => group === model.open);

function personEntries(model: Model): [string, HTMLElement][] {
  const entries = [...model.history.entries.values()].filter(({ peer }) => peer === model.open);
  for (const entry of entries.filter(({ unread }) => unread && !document.hidden)) {
    void model.history.change(keyOf(entry), { unread: false });
    // The node may have forgotten an old one.
    if (entry.text) model.tom.markRead({ from: entry.peer, id: entry.id }).catch(() => {});
  }
  return entries.slice(-SHOWN).map((entry) => {
    const body = entry.file ? fileBody(model, entry.file) : messageBody(model, entry);
    return [keyOf(entry), el("li", { className: entry.mine ? "mine" : "" }, ...body)];
  });
}

export function drawChat(model: Model): void {
  const { open } = model;
  if (!open) return;
  const group = openGroup(model);
  const heading = group
    ? card(open, group.name, groupLine(group))
    : card(open, model.nameOf(open), presence(model, open));
  update(byId("heading"), [[open, heading]]);
  update(byId("entries"), group ? groupEntries(model, group) : personEntries(model));
  byId("play").hidden = !!group;
  byId("members").hidden = group?.state !== "member";
  byId("composer").hidden = !!group && group.state !== "member";
}

async function sendFiles(model: Model, files: File[]): Promise<void> {
  const [peer, group] = [model.open, openGroup(model)];
  for (const source of files) {
    if (group) await model.tom.group(peer).postFile(source);
    else {
      const file = await model.tom.files.offer(peer, source);
      await model.history.add({ id: file.id, peer, mine: true, time: Date.now(), file });
    }
  }
}

export function wireChat(model: Model): void {
  const [chat, text, picker] = [byId("chat"), byId<HTMLInputElement>("text"), byId<HTMLInputElement>("picker")];
  byId("composer").onsubmit = (event) => {
    event.preventDefault();
    const written = text.value.trim();
    if (!written) return;
    text.value = "";
    const sent = openGroup(model) ? model.tom.group(model.open).post(written) : model.send(model.open, written);
    sent.catch((error) => {
      text.value ||= written;
      throw error;
    });
  };
  byId("back").onclick = () => show(model, "");
  chat.onkeydown = ({ key }) => void (key === "Escape" && show(model, ""));
  byId("play").onclick = () => challenge(model, model.open);
  byId("members").onclick = () => showMembers(model);
  byId("attach").onclick = () => picker.click();
  picker.onchange = () => {
    void sendFiles(model, [...(picker.files ?? [])]);
    picker.value = "";
  };
  chat.ondragleave = () => chat.classList.remove("dropping");
  chat.ondragover = (event) => {
    event.preventDefault();
    chat.classList.add("dropping");
  };
  chat.ondrop = (event) => {
    event.preventDefault();
    chat.classList.remove("dropping");
    void sendFiles(model, [...(event.dataTransfer?.files ?? [])]);
  };
}
