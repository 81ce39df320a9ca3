import type { api } from "tom-sdk";
import { CLAIM, tell } from "./messages.js";

const write = (id: string, text: string) => document.getElementById(id)?.replaceChildren(text);

async function refresh(): Promise<void> {
  const [tab] = await chrome.tabs.query({ active: true, currentWindow: true });
  const claims = (await chrome.action.getTitle({ tabId: tab?.id })) === CLAIM;
  write("site", claims ? "says that it uses ToM. Nothing proves that." : "does not say that it uses ToM.");
  const status = await tell<api.Status | { error: string } | undefined>({ status: true });
  if (!status || "error" in status) return write("role", status?.error ?? "starting");
  write("role", status.role);
  write("links", status.links.length > 0 ? String(status.links.length) : "none; join by an invite");
  write("relayed", `${status.counters.forwarded} envelopes for others`);
  write("address", status.address);
}

document.addEventListener("submit", async (event) => {
  event.preventDefault();
  const answer = await tell<string | { error: string }>({ join: document.querySelector("input")?.value ?? "" });
  write("problem", typeof answer === "string" ? "" : answer.error);
});
setInterval(refresh, 1_000);
void refresh();
