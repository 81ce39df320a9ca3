/** What the user has typed and not sent. Each conversation has its own draft, in all tabs. */

import type { History } from "./history/history.js";

const textKey = (peer: string) => `draft for ${peer}`;
/**
 * Each edit gets a new id, which the history notes when it is sent. The text's removal would not do: the page may stop
 * before that, and a browser writes localStorage to its disk seconds later.
 */
const idKey = (peer: string) => `draft id for ${peer}`;

/** The drafts that this tab is sending. The history may not know them yet. */
const beingSent = new Set<string>();

export const isKeyOfDraft = (key: string, peer: string) => key === textKey(peer) || key === idKey(peer);

export function draftFor(history: History, peer: string): string {
  const id = localStorage.getItem(idKey(peer)) ?? "";
  const isSent = beingSent.has(id) || history.hasTaken(peer, id);
  return isSent ? "" : (localStorage.getItem(textKey(peer)) ?? "");
}

function removeDraft(peer: string): void {
  localStorage.removeItem(textKey(peer));
  localStorage.removeItem(idKey(peer));
}

export function saveDraft(peer: string, text: string): void {
  if (text) {
    localStorage.setItem(idKey(peer), crypto.randomUUID());
    localStorage.setItem(textKey(peer), text);
  } else removeDraft(peer);
}

/** The text stays the stored draft until `send` has resolved. If that throws, it goes before what was typed since. */
export async function sendDraft(
  history: History,
  peer: string,
  text: string,
  send: (id: string) => Promise<void>,
): Promise<void> {
  const storedId = () => localStorage.getItem(idKey(peer));
  if (!storedId() || localStorage.getItem(textKey(peer)) !== text) saveDraft(peer, text);
  const id = storedId() ?? "";
  beingSent.add(id);
  try {
    await send(id);
    if (storedId() === id) removeDraft(peer);
  } catch (error) {
    const later = draftFor(history, peer);
    saveDraft(peer, later ? `${text}\n${later}` : text);
    throw error;
  } finally {
    beingSent.delete(id);
  }
}
