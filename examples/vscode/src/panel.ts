/** The script of the side panel. Every string from the node is set as text. */

export interface View {
  self: string;
  peers: { address: string; label: string }[];
  lines: { peer: string; text: string; path: string }[];
}

declare function acquireVsCodeApi(): { postMessage(message: { to: string; text: string }): void };

const editor = acquireVsCodeApi();
const make = <K extends keyof HTMLElementTagNameMap>(
  tag: K,
  properties: Partial<HTMLElementTagNameMap[K]>,
): HTMLElementTagNameMap[K] => Object.assign(document.createElement(tag), properties);
const self = make("p", { id: "self" });
const peers = make("select", { size: 6, ariaLabel: "Peers", onchange: draw });
const lines = make("ol", { role: "log" });
const input = make("input", { placeholder: "Message", ariaLabel: "Message" });
let view: View = { self: "", peers: [], lines: [] };

function draw(): void {
  const chosen = peers.value || view.peers[0]?.address;
  self.textContent = view.self;
  peers.replaceChildren(
    ...view.peers.map(({ address, label }) => new Option(label, address, false, address === chosen)),
  );
  lines.replaceChildren();
  for (const { text, path } of view.lines.filter(({ peer }) => peer === chosen)) {
    lines.appendChild(make("li", { textContent: text })).append(make("small", { textContent: path }));
  }
  lines.lastElementChild?.scrollIntoView();
}

input.onkeydown = ({ key }) => {
  if (key !== "Enter" || !input.value || !peers.value) return;
  editor.postMessage({ to: peers.value, text: input.value });
  input.value = "";
};
addEventListener("message", ({ data }: MessageEvent<View>) => {
  if (JSON.stringify(data) === JSON.stringify(view)) return;
  view = data;
  draw();
});
document.body.append(self, peers, lines, input);
