/** What the side panel shows. It keeps the latest messages until the window closes. */

import type { api, Tom } from "tom-sdk";
import type { View } from "./panel.js";

const MAX_LINES = 500;

interface Line {
  peer: string;
  text: string;
  /** Of a message that has come: the handles' first digits, or the last neighbour. */
  relays?: string[];
  /** Of one from here. */
  id?: string;
  path?: api.Path;
}

export class Chat {
  #lines: Line[] = [];

  constructor(private readonly tom: Tom) {
    tom.onMessage(({ from, text, relays, neighbour }) => {
      const last = neighbour === from ? [] : [neighbour];
      if (text) this.#add({ peer: from, text, relays: relays.length > 0 ? relays.map(({ relay }) => relay) : last });
    });
  }

  async send(to: string, text: string): Promise<void> {
    this.#add({ peer: to, text, id: await this.tom.submit(to, text, { trace: true }) });
  }

  #add(line: Line): void {
    this.#lines = [...this.#lines.slice(1 - MAX_LINES), line];
  }

  async view(): Promise<View> {
    const [status, known] = await Promise.all([this.tom.status(), this.tom.peers()]);
    const nameOf = (who: string) =>
      known.find((it) => it.address === who || it.handle.startsWith(who))?.name || `…${who.slice(-6)}`;
    const lines = [];
    for (const line of this.#lines) {
      const { peer, text, id, relays = [] } = line;
      if (id && line.path?.state !== "read") line.path = (await this.tom.request({ do: "path", id })) ?? line.path;
      const attempt = line.path?.attempts.at(-1);
      const stops = id
        ? ["you", ...(attempt && !attempt.direct ? [nameOf(attempt.neighbour), "…"] : []), nameOf(peer)]
        : [nameOf(peer), ...relays.map(nameOf), "you"];
      const state = line.path?.state ?? "pending";
      const proof = id && `: ${state}${state === "delivered" || state === "read" ? "" : ", not proven"}`;
      lines.push({ peer, text, path: stops.join(" → ") + (proof ?? "") });
    }
    const addresses = new Set([...known.map(({ address }) => address), ...this.#lines.map(({ peer }) => peer)]);
    const isLinked = (address: string) => status.links.some(({ peer }) => peer === address);
    const people = await this.tom.request({ do: "people", also: [...addresses] });
    const peers = people.map(({ address, mark }) => ({
      address,
      label: `${nameOf(address)} (·${mark}${isLinked(address) ? ", direct" : ""})`,
    }));
    const self =
      status.links.length > 0
        ? `Role: ${status.role}. Links: ${status.links.length}.`
        : "No link. Run “ToM: Join by an Invite”.";
    return { self, peers, lines };
  }
}
