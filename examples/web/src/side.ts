/** This tab's own card, and the lists of conversations and of other people. */

import { show } from "./app/navigation.js";
import { card, cardOf, presence } from "./card.js";
import { byId, type Child, el, small, update } from "./dom.js";
import { draftFor } from "./drafts.js";
import type { Conversation } from "./history/entry.js";
import type { Model } from "./model.js";
import { count, dateOrTime } from "./words.js";

const chip = (unread: number) =>
  unread > 0 && el("span", { className: "chip", role: "img", ariaLabel: `${unread} unread` }, String(unread));

function item(model: Model, id: string, line: Child, ...side: Child[]): [string, HTMLElement] {
  const properties = {
    type: "button",
    ariaCurrent: String(id === model.open),
    onclick: () => show(model, id),
  } as const;
  return [id, el("li", {}, el("button", properties, cardOf(model, id, line, ...side)))];
}

function previewOf(model: Model, { id, last, time }: Pick<Conversation, "id" | "last" | "time">): Child {
  if (model.isShutOut(id)) return presence(model, id);
  const draft = id !== model.open && draftFor(model.history, id);
  if (draft) return el("span", {}, el("em", {}, "Draft: "), el("bdi", {}, draft.split("\n", 1)[0]));
  if (!last || !time) return presence(model, id);
  return el("span", {}, last.mine && "You: ", el("bdi", {}, last.text));
}

export function drawSide(model: Model): void {
  const { status, tom, names, conversations } = model;
  const alone = model.isOffline ? "offline" : "connecting…";
  const links = status.links.length > 0 ? `online, ${count(status.links.length, "link")}` : alone;
  const mark = small(names.markOf(tom.address));
  update(byId("me"), [
    ["card", card(tom.address, status.name ?? "You", [mark], `${links}, as tom1…${tom.address.slice(-6)}`)],
  ]);

  const latest = conversations.map((conversation) => {
    const { id, time, unread } = conversation;
    return item(model, id, previewOf(model, conversation), time > 0 && small(dateOrTime(time)), " ", chip(unread));
  });
  update(byId("conversations"), latest);

  const byName = (a: string, b: string) => names.nameOf(a).localeCompare(names.nameOf(b)) || a.localeCompare(b);
  const others = new Set([...model.peers.map(({ address }) => address), ...model.blocked]);
  for (const { id } of conversations) others.delete(id);
  const people = [...others].sort(byName).map((id) => item(model, id, presence(model, id)));
  update(byId("others"), people);
  byId("here").hidden = people.length === 0;
}
