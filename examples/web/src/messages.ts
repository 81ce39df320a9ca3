/** A message between two people: its true state, and the path that it took. */

import type { api } from "tom-sdk";
import { type Child, count, el, small } from "./dom.js";
import type { Entry } from "./history.js";
import type { Model } from "./model.js";

/** What a relay says is no proof, and the words have to show that. */
const STATES: Record<api.State, string> = {
  pending: "Waiting for a link",
  sent: "Sent, no proof yet",
  relayed: "A relay took it, no proof yet",
  passed: "A relay passed it on, no proof yet",
  delivered: "✓ Delivered",
  read: "✓✓ Read",
  expired: "Expired without a proof",
};

export const clock = (time: number) => new Date(time).toLocaleTimeString([], { timeStyle: "short" });
const isProven = ({ state }: Entry) => state === "delivered" || state === "read";
const stop = (name: string, note: string) => el("li", {}, el("bdi", {}, name), small(note));
const relayStops = (model: Model, relays: api.Relay[]) =>
  relays.map(({ relay, held_ms }) => stop(model.nameOf(relay), `relay, says it held it for ${held_ms} ms`));

function wayOut(model: Model, entry: Entry): Child[] {
  const attempts = entry.path?.attempts ?? [];
  const tried = attempts.map(({ neighbour, direct, taken_ms, passed_ms }) => {
    const taken = typeof taken_ms === "number" && `taken after ${taken_ms} ms`;
    const passed = typeof passed_ms === "number" && `passed on after ${passed_ms} ms`;
    const way = direct ? "directly" : `through ${model.nameOf(neighbour)}`;
    return stop("You", [`sent it ${way}`, taken, passed].filter(Boolean).join(", "));
  });
  const end = isProven(entry)
    ? `proved it${entry.path?.state === "delivered" ? ` after ${entry.path.age_ms} ms` : ""}`
    : "has not proven it";
  return [
    ...(tried.length > 0 ? tried : [stop("You", "wrote it")]),
    ...relayStops(model, entry.relays ?? []),
    stop(model.nameOf(entry.peer), end),
  ];
}

function wayIn(model: Model, { peer, neighbour = peer, relays = [], time }: Entry): Child[] {
  const isDirect = neighbour === peer;
  const unnamed =
    !isDirect && relays.length === 0 && stop(model.nameOf(neighbour), "handed it over; earlier relays are not known");
  const arrived = `got it ${isDirect ? "directly " : ""}at ${new Date(time).toLocaleTimeString()}`;
  return [stop(model.nameOf(peer), "sealed it for you"), ...relayStops(model, relays), unnamed, stop("You", arrived)];
}

function summary(entry: Entry): HTMLElement {
  const { mine, state = "pending", holders, neighbour, peer, relays } = entry;
  if (!mine)
    return el(
      "span",
      {},
      neighbour === peer ? "direct" : relays?.length ? `over ${count(relays.length, "relay")}` : "over relays",
    );
  if (holders && !isProven(entry) && state !== "expired")
    return el("span", {}, `Held by ${count(holders, "node")}, no proof yet`);
  return el("span", { className: isProven(entry) ? "proven" : state === "expired" ? "wrong" : "" }, STATES[state]);
}

export function messageBody(model: Model, entry: Entry): Child[] {
  const path = el("ol", { className: "path" }, ...(entry.mine ? wayOut : wayIn)(model, entry));
  return [
    el("p", { dir: "auto" }, entry.text),
    el("details", {}, el("summary", {}, `${clock(entry.time)} · `, summary(entry)), path),
  ];
}
