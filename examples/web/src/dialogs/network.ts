/** What this tab does in the network. */

import type { api } from "tom-sdk";
import { el, paragraph, small } from "../dom.js";
import type { Model } from "../model.js";
import { count, size } from "../words.js";
import { dialog } from "./dialog.js";

const CARRIERS: Record<string, string> = { webrtc: "WebRTC", webtransport: "WebTransport", wss: "WebSocket" };

function balance(score: api.Score): string {
  const standing = score.relay_standing_percent ?? score.standing_percent;
  const share = standing === null ? "" : ` A busy relay gives it ${standing} % of its share.`;
  return `Carried by others: ${size(score.taken_bytes)}. Balance: ${score.balance}, from -100 to 100.${share}`;
}

function health({ probes, delivered_percent, probe_delay_ms }: api.VitalSigns): string {
  if (!probes) return "Health: unknown. Relays are probed once there are six.";
  const delay = probe_delay_ms === null ? "" : `, typically in ${probe_delay_ms} ms`;
  return `Health: ${delivered_percent} % of ${count(probes, "recent probe")} delivered${delay}.`;
}

export function showNetwork({ status, names, unreachable }: Model): void {
  const { links, role, counters, score } = status;
  const lines = links.map(({ peer, transport }) =>
    el("li", {}, names.tagOf(peer), " ", small(`over ${CARRIERS[transport] ?? transport}`)),
  );
  dialog("Network", [
    paragraph("This tab is a node. Its role lately: ", el("span", { className: "chip" }, role)),
    paragraph(`Relayed for others: ${count(counters.forwarded, "envelope")}, ${size(score.given_bytes)}`),
    paragraph(balance(score)),
    paragraph(health(status.vital_signs)),
    links.length > 0 ? el("ul", { ariaLabel: "Links" }, ...lines) : paragraph("It has no link now."),
    links.length === 0 && !!unreachable && small(`The last try was ${unreachable}`),
  ]);
}
