/** What this tab does in the network. */

import { el, paragraph, small } from "../dom.js";
import type { Model } from "../model.js";
import { count, size } from "../words.js";
import { dialog } from "./dialog.js";

const CARRIERS: Record<string, string> = { webrtc: "WebRTC", webtransport: "WebTransport", wss: "WebSocket" };

export function showNetwork({ status, names, unreachable }: Model): void {
  const { links, role, counters, score } = status;
  const lines = links.map(({ peer, transport }) =>
    el("li", {}, names.tagOf(peer), " ", small(`over ${CARRIERS[transport] ?? transport}`)),
  );
  dialog("Network", [
    paragraph("This tab is a node. Its role lately: ", el("span", { className: "chip" }, role)),
    paragraph(`Relayed for others: ${count(counters.forwarded, "envelope")}, ${size(score.given_bytes)}`),
    links.length > 0 ? el("ul", { ariaLabel: "Links" }, ...lines) : paragraph("It has no link now."),
    links.length === 0 && !!unreachable && small(`The last try was ${unreachable}`),
  ]);
}
