/** What the history consists of. */

import type { api } from "tom-sdk";

/** An entry's place in its conversation: its `time`, or a post's `order`. */
export type Order = number | string;

/** `unknown`: the node has finished with the message, and the page was not there to learn how. */
export type State = api.State | "unknown";

export interface PostDetails {
  author: string;
  order: string;
  /** In Unix seconds. */
  expires: number;
  file: api.PostedFile | null;
}

/** A message, an offer of a file, or a post. */
export interface Entry {
  /** That of the transfer or the post, or the {@link nameOf} a message. */
  id: string;
  /** The conversation: an address, or a group's id. */
  peer: string;
  mine: boolean;
  /** When it entered the history, or just behind the entry before it. */
  time: number;
  /** When it was written, if that was elsewhere. */
  written?: number;
  /** A later message of its sender has come before it. */
  late?: boolean;
  /** Set while its state can change. An index takes no booleans. */
  unsettled?: 1;
  text?: string;
  /** What has come, if it is no valid text. */
  data?: Uint8Array<ArrayBuffer>;
  file?: api.Transfer;
  state?: State;
  /** Why a message has expired before its time. */
  cutShortBy?: "retirement";
  holders?: number;
  path?: api.Path | null;
  /** The last node on the way of a message that has come. */
  neighbour?: string;
  relays?: api.Relay[];
  /** How a message that has come was encrypted. That of an own one is in its path. */
  protection?: api.Protection;
  post?: PostDetails;
  proofs?: api.Proof[];
  /** Where this browser has the file of a post, or of an interrupted send. */
  saved?: string;
  /** The page or its node stopped during this {@link Send}, and nothing shows whether it has left. */
  isInterrupted?: boolean;
}

export type NewEntry = Omit<Entry, "time">;

/** A text or a file that is being handed to the node. It becomes an entry once the node has answered. */
export interface Send {
  /** That of its draft, if it is a text. */
  id: string;
  peer: string;
  time: number;
  /** The order of the conversation's last entry, when it began. */
  after: string;
  text: string;
  file?: { name: string; size: number; path: string };
}

export interface Conversation {
  /** An address, or a group's id. */
  id: string;
  /** When something last happened in it. */
  time: number;
  last?: { order: Order; mine: boolean; text: string };
  unread: number;
  readUpTo?: Order;
  /** Whether the user has written in it, joined it, or followed its invite. */
  isChosen: boolean;
  /** Roughly what it takes on the disk. */
  bytes: number;
  /** A group's name. */
  title?: string;
  hasInvited?: boolean;
  /** The ids of the last sends that have become entries. */
  sent?: string[];
}

/** How long a node tries to deliver a message. */
export const LIFE_MS = 86_100_000;
const PREVIEW_LENGTH = 120;
const BYTES_OF_ENTRY = 300;
/** Far more than it takes, so that strangers' bytes also limit their number. */
const BYTES_OF_CONVERSATION = 64_000;
/** In milliseconds. */
const LEAST_STEP = 1 / 64;

/**
 * What the history, and the pages among each other, call a message: the first half of its id, twice. Requests take it
 * for the id. The second half is not needed, since an entry says who has written it.
 */
export const nameOf = (id: string) => id.slice(0, 16).repeat(2);

/** A sender chooses these names, so they must not meet those of this tab's messages. */
export const keyOf = ({ id, peer, mine, post }: Pick<Entry, "id" | "peer" | "mine" | "post">) =>
  mine && !post ? id : `${peer}/${id}`;

export const isGroup = (conversation: string) => !conversation.startsWith("tom1");

export const orderOf = ({ post, time }: Entry): Order => post?.order ?? time;

export const timeOfWriting = ({ written, time }: Entry) => written ?? time;

export const isProven = ({ state }: Pick<Entry, "state">) => state === "delivered" || state === "read";

export const textOf = ({ text, file, post }: Entry) => (file ?? post?.file)?.name ?? text ?? "";

/** It still lacks its contents. */
export function entryOfPost(own: string, peer: string, post: api.Post): NewEntry {
  const { id, author, written, order, expires, file } = post;
  return { id, peer, mine: author === own, written: 1_000 * written, post: { author, order, expires, file } };
}

export function isSettled(entry: Entry): boolean {
  const { file, mine, post, proofs, state } = entry;
  if (entry.isInterrupted) return true;
  if (file?.code === "blocked" && state !== "expired") return false;
  if (file) return file.state === "done" || file.state === "cancelled" || state === "expired";
  if (!mine || state === "expired") return true;
  if (state === "unknown") return Date.now() - entry.time >= LIFE_MS;
  return post ? !!proofs?.every(({ proven }) => proven) : isProven(entry);
}

export const marked = (entry: Entry): Entry => ({ ...entry, unsettled: isSettled(entry) ? undefined : 1 });

export const newConversation = (id: string, time: number): Conversation => ({
  id,
  time,
  unread: 0,
  isChosen: false,
  bytes: BYTES_OF_CONVERSATION,
});

/** Now, but behind the last entry even if the clock was set back. */
export const nextTime = ({ time }: Conversation): number => Math.max(Date.now(), time + LEAST_STEP);

/** Counts a new entry. */
export function include(conversation: Conversation, entry: Entry, isUnread: boolean): void {
  const { mine } = entry;
  const order = orderOf(entry);
  conversation.time = Math.max(conversation.time, entry.time);
  conversation.bytes += BYTES_OF_ENTRY + 2 * textOf(entry).length + (entry.data?.length ?? 0);
  conversation.isChosen ||= mine || !!entry.post;
  if (isUnread) conversation.unread++;
  if (conversation.last && conversation.last.order > order) return;
  conversation.last = { order, mine, text: textOf(entry).slice(0, PREVIEW_LENGTH) };
}
