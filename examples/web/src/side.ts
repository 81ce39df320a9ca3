/** This tab's own card, and the lists of people and groups. */

import { byId, card, count, el, size, small, update } from "./dom.js";
import type { Model } from "./model.js";

const CARRIERS: Record<string, string> = { webrtc: "WebRTC", webtransport: "WebTransport", wss: "WebSocket" };

/** Only a link shows that somebody is there now. Others announce themselves every five minutes. */
export function presence({ status, peers }: Model, address: string, isShort = false): string {
  const link = status.links.find(({ peer }) => peer === address);
  if (link) return isShort ? "direct link" : `direct, over ${CARRIERS[link.transport] ?? link.transport}`;
  const known = peers.find((peer) => peer.address === address);
  if (!known) return "not heard of lately";
  const minutes = Math.floor((Date.now() / 1_000 - known.time) / 60);
  return minutes < 1 ? "seen just now" : `seen ${minutes} min ago`;
}

export function groupLine({ state, members }: Model["groups"][number]): string {
  return { invited: "you are invited", joining: "joining…", member: count(members, "member"), left: "you have left" }[
    state
  ];
}

export function show(model: Model, id: string): void {
  model.open = id;
  byId("chat").hidden = !id;
  byId("pick").hidden = !!id;
  model.changed();
  (id ? byId("text") : document.querySelector<HTMLElement>("[aria-current=true]"))?.focus();
}

function item(model: Model, id: string, title: string, line: string, unread: number): [string, HTMLElement] {
  const chip = unread > 0 && el("span", { className: "chip", ariaLabel: `${unread} unread` }, String(unread));
  const properties = {
    type: "button",
    ariaCurrent: String(id === model.open),
    onclick: () => show(model, id),
  } as const;
  return [id, el("li", {}, el("button", properties, card(id, title, line, chip)))];
}

export function drawSide(model: Model): void {
  const { status, history, tom } = model;
  const links = status.links.length > 0 ? count(status.links.length, "link") : "no link yet";
  const role = el(
    "span",
    { className: "chip", title: "The work that the network has lately given this tab" },
    status.role,
  );
  const relayed = `Relayed for others: ${count(status.counters.forwarded, "envelope")}, ${size(status.score.given_bytes)}`;
  update(byId("me"), [
    ["card", card(tom.address, status.name ?? "You", `…${tom.address.slice(-6)} · ${links}`, role)],
    ["relayed", small(relayed)],
  ]);

  const entries = [...history.entries.values()];
  const addresses = new Set([...model.peers.map(({ address }) => address), ...entries.map(({ peer }) => peer)]);
  const people = [...addresses].map((address) => ({ address, name: model.nameOf(address) }));
  people.sort((a, b) => a.name.localeCompare(b.name) || a.address.localeCompare(b.address));
  // Anybody may claim any name, so the end of the address stands beside it.
  const person = ({ address, name }: (typeof people)[number]) =>
    item(
      model,
      address,
      name,
      `…${address.slice(-6)} · ${presence(model, address, true)}`,
      entries.filter((it) => it.peer === address && it.unread).length,
    );
  update(byId("people"), people.map(person));

  const unread = ({ group, state }: Model["groups"][number]) =>
    state === "invited" ? 1 : model.postsOfOthers(group) - Number(localStorage.getItem(`seen in ${group}`));
  const groups = model.groups.filter(({ state }) => state !== "left");
  update(
    byId("groups"),
    groups.map((it) => item(model, it.group, it.name, groupLine(it), unread(it))),
  );
}
