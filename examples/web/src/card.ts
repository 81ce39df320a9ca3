/** How a person or a group looks in the list, and above their conversation. */

import { type Child, el, small } from "./dom.js";
import { isGroup } from "./history/entry.js";
import type { Model } from "./model.js";
import { count } from "./words.js";

/** An avatar, a name with its marks, a line below it, and something at the side. */
export function card(id: string, name: string, marks: Child[], line: Child, ...side: Child[]): HTMLElement {
  const className = isGroup(id) ? "avatar square" : "avatar";
  const avatar = el("span", { className, ariaHidden: "true" }, ([...name][0] ?? "?").toUpperCase());
  avatar.style.setProperty("--hue", String((37 * Number.parseInt(id.slice(-4), 36)) % 360));
  const title = el("span", { className: "tag" }, el("strong", {}, el("bdi", {}, name)), " ", ...marks);
  const middle = el("span", { className: "middle" }, title, " ", small(line));
  return el("span", { className: "card" }, avatar, middle, " ", el("span", { className: "side" }, ...side));
}

export const cardOf = ({ names }: Model, id: string, line: Child, ...side: Child[]) =>
  card(id, names.nameOf(id), [small(names.markOf(id)), ...names.badgeOf(id)], line, ...side);

function membership({ groups }: Model, id: string): string {
  const { state = "left", members = 0 } = groups.find(({ group }) => group === id) ?? {};
  const lines = {
    invited: "you are invited",
    joining: "joining…",
    member: count(members, "member"),
    left: "you are no longer in it",
  };
  return lines[state];
}

/** Only a link shows that somebody is there now. Others announce themselves every five minutes. */
export function presence(model: Model, id: string): string {
  if (isGroup(id)) return membership(model, id);
  if (model.retired.includes(id)) return "key retired";
  if (model.blocked.includes(id)) return "blocked";
  if (model.status.links.some(({ peer }) => peer === id)) return "online";
  if (model.isOffline) return "you are offline";
  const known = model.peers.find(({ address }) => address === id);
  if (!known) return "not heard of lately";
  const minutes = Math.floor((Date.now() / 1_000 - known.time) / 60);
  return minutes < 1 ? "seen just now" : `seen ${minutes} min ago`;
}
