/** Tells of news outside the page: in its title, on its icon, and in notifications. */

import { type Entry, textOf } from "../history/entry.js";
import type { Model } from "../model.js";
import { show } from "./navigation.js";

const MAX_BODY = 200;

export const CLOSED_PAGE = "A closed page gets its mail when you next open it, if that is within a day.";

const choice = () => localStorage.getItem("notifications");

export const hasNotifications = () => globalThis.Notification?.permission === "granted" && choice() !== "off";

/** Once, when the user has written to somebody. */
export function mayOfferNotifications({ conversations }: Model): boolean {
  const mayAsk = globalThis.Notification?.permission === "default" && choice() === null;
  return mayAsk && conversations.some(({ last }) => last?.mine);
}

export async function setNotifications(model: Model, isWanted: boolean): Promise<void> {
  localStorage.setItem("notifications", isWanted ? "on" : "off");
  model.draw();
  if (isWanted && (await Notification.requestPermission()) !== "granted") {
    throw new Error(
      "The browser allows this page no notifications. You can change that in its settings for this site.",
    );
  }
}

let shownUnread: number | undefined;

export function drawUnread({ conversations }: Model): void {
  const unread = conversations.reduce((sum, conversation) => sum + conversation.unread, 0);
  if (unread === shownUnread) return;
  shownUnread = unread;
  document.title = unread > 0 ? `(${unread}) ToM` : "ToM";
  document.querySelector("link[rel=icon]")?.setAttribute("href", unread > 0 ? "icon-unread.svg" : "icon.svg");
  // Only an installed page has a badge.
  navigator.setAppBadge?.(unread).catch(() => {});
}

/** Android shows only the notifications of a service worker. */
export async function announce({ names }: Model, entry: Entry): Promise<void> {
  if (!hasNotifications() || (!document.hidden && document.hasFocus())) return;
  const author = entry.post ? `${names.labelOf(entry.post.author)}: ` : "";
  const body = author + textOf(entry).slice(0, MAX_BODY);
  // Without `renotify`, one that replaces another of the same conversation is silent.
  const options = { body, tag: entry.peer, renotify: true, icon: "icon-192.png" };
  const registration = await navigator.serviceWorker?.getRegistration();
  await registration?.showNotification(names.labelOf(entry.peer), options).catch(() => {});
}

/** Closes the notification of a conversation that the user is looking at. */
export async function withdraw(conversation: string): Promise<void> {
  if (!conversation || !hasNotifications() || document.hidden || !document.hasFocus()) return;
  const registration = await navigator.serviceWorker?.getRegistration();
  const shown = await registration?.getNotifications({ tag: conversation }).catch(() => []);
  for (const notification of shown ?? []) notification.close();
}

export function wireNotifications(model: Model): void {
  navigator.serviceWorker?.addEventListener("message", ({ data }) => show(model, data.conversation));
  addEventListener("focus", () => withdraw(model.open));
}
