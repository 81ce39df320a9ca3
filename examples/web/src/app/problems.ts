/** What the page says when something goes wrong. It is never blank. */

import { CodedError } from "tom-sdk";
import { byId } from "../dom.js";

const PROBLEM_MS = 8_000;
const SCREENS = ["starting", "stopped", "welcome", "app"] as const;

export const OTHER_TAB =
  "Another tab of this page runs your node, and does not answer. Switch to that tab or close it, and this one goes on.";

let hiding: ReturnType<typeof setTimeout> | undefined;

export function showScreen(shown: (typeof SCREENS)[number]): void {
  for (const screen of SCREENS) byId(screen).hidden = screen !== shown;
}

/** In place of the whole page. */
export function showObstacle(title: string, advice: string, details = ""): void {
  byId("stopped-title").textContent = title;
  byId("advice").textContent = advice;
  byId("cause").textContent = details;
  showScreen("stopped");
}

const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));
const codeOf = (error: unknown) => (error instanceof CodedError ? error.code : undefined);

/** What to do about an error that keeps the node from starting. */
function adviceOn(error: unknown): string | undefined {
  if (!isSecureContext) return "Open this page with https://, or on localhost. A browser runs a node nowhere else.";
  if (error instanceof DOMException && error.name === "VersionError") {
    return "A newer version of this page has been used in this browser. Close its tabs, and open it again.";
  }
  if (error instanceof DOMException) {
    return "This browser lets the page store nothing. Allow cookies and site data for it, or make room, and reload.";
  }
  if (!("WebAssembly" in globalThis) || error instanceof WebAssembly.CompileError) {
    return "This browser cannot run the page's engine. Reload, or use a newer browser with WebAssembly turned on.";
  }
  if (codeOf(error) === "cannot_start") return "The page's engine did not load. Check your connection, and reload.";
  return undefined;
}

export function showFailure(error: unknown): void {
  const advice = adviceOn(error) ?? "Reload the page. Your identity and history are not touched.";
  showObstacle("ToM cannot start", advice, messageOf(error));
}

function wordsFor(error: unknown): string {
  const text = messageOf(error);
  if (codeOf(error) === "bad_invite") {
    return "That invite is not whole. Paste all of the link, or of what “tom invite” prints.";
  }
  if (codeOf(error) === "other_identity") return "This browser has an identity here. Clear this site's data first.";
  const advice = byId("app").hidden && adviceOn(error);
  return advice || text.replace(/^./, (first) => first.toUpperCase());
}

/** For a few seconds, above all else. */
export function complain(error: unknown): void {
  const problem = byId("problem");
  problem.textContent = wordsFor(error);
  problem.togglePopover(false);
  problem.togglePopover(true);
  clearTimeout(hiding);
  hiding = setTimeout(() => problem.togglePopover(false), PROBLEM_MS);
}
