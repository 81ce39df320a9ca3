/** Clears conversations with all that belongs to them, after a question. */

import type { api } from "tom-sdk";
import { ask } from "../dialogs/dialog.js";
import type { Model } from "../model.js";

/** The keys in localStorage that say whom the user has talked to, or what they were about to write. */
const TRACES = /^(draft for|draft id for|name of|seen in|sent as) /;
const STAYS =
  "What is under way is still sent, and the node keeps a group's posts until they are a day old. Blocks, groups and " +
  "your names for people stay.";

async function cancelTransfers(
  { tom, transfers }: Model,
  isCleared: (transfer: api.Transfer) => boolean,
): Promise<void> {
  const running = transfers.filter(({ state }) => state !== "done" && state !== "cancelled");
  await Promise.allSettled(running.filter(isCleared).map(({ id }) => tom.files.cancel(id)));
}

/** Call it again after clearing the history, from which a drawing of the page stores the names anew. */
async function removeTraces({ history }: Model, isCleared: (id: string) => boolean): Promise<void> {
  await history.loadConversations();
  for (const key of Object.keys(localStorage)) {
    if (TRACES.test(key) && isCleared(key.replace(TRACES, ""))) localStorage.removeItem(key);
  }
  // Other tabs get this event from the browser.
  dispatchEvent(new StorageEvent("storage"));
  const registration = await navigator.serviceWorker?.getRegistration();
  for (const shown of (await registration?.getNotifications?.()) ?? []) {
    if (isCleared(shown.tag)) shown.close();
  }
}

export async function clearConversation(model: Model, id: string): Promise<boolean> {
  const text = `Its messages and files are deleted from this browser, in every tab. ${STAYS}`;
  if (!(await ask("Clear this conversation?", text, "Clear"))) return false;
  await cancelTransfers(model, ({ peer }) => peer === id);
  await removeTraces(model, (other) => other === id);
  const entries = await model.history.clear(id);
  await removeTraces(model, (other) => other === id);
  await cancelTransfers(model, ({ path }) => entries.some(({ saved }) => saved === path));
  for (const { file, saved } of entries) {
    const path = saved ?? file?.path;
    if (path) await model.tom.files.remove(path);
  }
  model.takeWaitingMessages();
  return true;
}

export async function clearAll(model: Model): Promise<boolean> {
  const text = `All messages, posts, drafts and files are deleted from this browser, in every tab. ${STAYS}`;
  if (!(await ask("Clear all history?", text, "Clear"))) return false;
  await cancelTransfers(model, () => true);
  // Before the history, since a user who sees it empty may close the tab.
  await model.tom.files.remove("/received");
  await model.tom.files.remove("/added");
  await removeTraces(model, () => true);
  await model.history.clearAll();
  await removeTraces(model, () => true);
  model.takeWaitingMessages();
  return true;
}
