/** A message between two people: its true state, and the path that it took. */

import type { api } from "tom-sdk";
import { type Child, el, small } from "../dom.js";
import { type Entry, isProven, type State, timeOfWriting } from "../history/entry.js";
import type { Names } from "../names.js";
import { count, dateAndTime, stamp } from "../words.js";
import { textBody } from "./text.js";

/** What a relay says is no proof, and the words have to show that. */
const STATES: Record<State, string> = {
  pending: "Waiting for a link",
  sent: "Sent, no proof yet",
  relayed: "A relay took it, no proof yet",
  passed: "A relay passed it on, no proof yet",
  delivered: "✓ Delivered",
  read: "✓✓ Read",
  expired: "Expired without a proof",
  unknown: "No proof was recorded",
};

const PROTECTIONS: Record<string, string> = {
  hybrid: "Encrypted end to end, also against a quantum computer.",
  classical: "Encrypted end to end, with classical encryption.",
};

const stop = (name: Child, note: string) => el("li", {}, name, small(note));
const you = () => el("span", {}, "You");
const relayStops = (names: Names, relays: api.Relay[]) =>
  relays.map(({ relay, held_ms }) => stop(names.tagOf(relay), `relay, says it held it for ${held_ms} ms`));

const progressOf = ({ taken_ms, passed_ms }: api.Attempt) =>
  [taken_ms, passed_ms].filter((time) => typeof time === "number").length;

/** A message without a proof is sent again and again. This gives the attempt that got furthest with each neighbour. */
function bestAttempts(attempts: api.Attempt[]): api.Attempt[] {
  const best = new Map<string, api.Attempt>();
  for (const attempt of attempts) {
    const earlier = best.get(attempt.neighbour);
    if (!earlier || progressOf(attempt) > progressOf(earlier)) best.set(attempt.neighbour, attempt);
  }
  return [...best.values()];
}

function wayOut(names: Names, entry: Entry): Child[] {
  const attempts = bestAttempts(entry.path?.attempts ?? []);
  const tried = attempts.map(({ neighbour, direct, taken_ms, passed_ms }) => {
    const taken = typeof taken_ms === "number" && `taken after ${taken_ms} ms`;
    const passed = typeof passed_ms === "number" && `passed on after ${passed_ms} ms`;
    const way = direct ? "directly" : `through ${names.labelOf(neighbour)}`;
    return stop(you(), [`sent it ${way}`, taken, passed].filter(Boolean).join(", "));
  });
  const end = isProven(entry)
    ? `proved it${entry.path?.state === "delivered" ? ` after ${entry.path.age_ms} ms` : ""}`
    : "has not proven it";
  return [
    ...(tried.length > 0 ? tried : [stop(you(), "wrote it")]),
    ...relayStops(names, entry.relays ?? []),
    stop(names.tagOf(entry.peer), end),
  ];
}

function wayIn(names: Names, { peer, neighbour = peer, relays = [], time }: Entry): Child[] {
  const isDirect = neighbour === peer;
  const unnamed =
    !isDirect && relays.length === 0 && stop(names.tagOf(neighbour), "handed it over; earlier relays are not known");
  const arrived = `got it ${isDirect ? "directly " : ""}on ${dateAndTime(time)}`;
  return [stop(names.tagOf(peer), "sealed it for you"), ...relayStops(names, relays), unnamed, stop(you(), arrived)];
}

function stateOf(entry: Entry): HTMLElement {
  const { state = "pending", holders } = entry;
  if (isProven(entry)) return el("span", { className: "proven" }, STATES[state]);
  if (entry.cutShortBy) return el("span", { className: "wrong" }, "Recalled without a proof: their key is retired");
  if (state === "expired" || state === "unknown") return el("span", { className: "wrong" }, STATES[state]);
  if (holders) return el("span", {}, `Held by ${count(holders, "node")}, no proof yet`);
  return el("span", {}, `${STATES[state]}; keep this page open`);
}

export function messageBody(names: Names, entry: Entry): Child[] {
  const path = el("ol", { className: "path" }, ...(entry.mine ? wayOut : wayIn)(names, entry));
  const note = entry.mine ? stateOf(entry) : entry.late && "Late: a later message came first";
  const summary = el("summary", {}, stamp(timeOfWriting(entry)), !!note && " · ", note);
  const protection = PROTECTIONS[entry.protection ?? entry.path?.protection ?? ""];
  return [...textBody(entry), el("details", {}, summary, path, protection && small(protection))];
}

/** Also that of a post or a file. */
export function interruptedBody(entry: Entry): Child[] {
  const state = el("span", { className: "wrong" }, "Interrupted; it may or may not have left");
  return [...textBody(entry), small(stamp(timeOfWriting(entry)), " · ", state)];
}
