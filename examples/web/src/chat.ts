/** The open conversation. */

import { show } from "./app/navigation.js";
import { cardOf, presence } from "./card.js";
import { wireComposer } from "./composer.js";
import { AFTER_UNBLOCKING, setBlocked, showPerson } from "./dialogs/details.js";
import { showMembers } from "./dialogs/groups.js";
import { button, byId, type Child, el, paragraph, row, update } from "./dom.js";
import { fileBody } from "./entries/files.js";
import { interruptedBody, messageBody } from "./entries/messages.js";
import { paintPreviews } from "./entries/pictures.js";
import { postBody } from "./entries/posts.js";
import { type Entry, isGroup, keyOf } from "./history/entry.js";
import { inOrderOfWriting, type Transcript } from "./history/transcript.js";
import type { Model } from "./model.js";

/** In pixels. Somebody who is this near to the newest entry sees the next one come. */
const NEAR_END = 40;
const MAX_NAMED = 3;

function bodyOf(model: Model, entry: Entry): Child[] {
  if (entry.isInterrupted) return interruptedBody(entry);
  if (entry.post) return postBody(model, entry, entry.post);
  return entry.file ? fileBody(model.tom, entry, entry.file) : messageBody(model.names, entry);
}

function invitation(model: Model, group: string, inviter: string): Child[] {
  async function answer(request: "accept_invitation" | "decline_invitation"): Promise<void> {
    await model.tom.request({ do: request, group });
    if (request === "decline_invitation") show(model, "");
    await model.refresh();
  }
  const accept = button("Accept", () => answer("accept_invitation"), "primary");
  const decline = button("Decline", () => answer("decline_invitation"));
  return [paragraph(model.names.tagOf(inviter), " invites you to this group."), row(accept, decline)];
}

/** What the user has to know or decide before writing. */
function hintOf(model: Model): Child[] {
  const { open, openGroup, names } = model;
  if (model.retired.includes(open)) {
    const advice = " has retired this key, since it was lost or stolen. Ask them for a new invite, and verify it.";
    return [paragraph(names.tagOf(open), advice)];
  }
  if (openGroup?.retired_admin) {
    return [paragraph("This group is paused, since its admin ", names.tagOf(openGroup.retired_admin), " is retired.")];
  }
  if (model.blocked.includes(open)) {
    const unblock = button("Unblock", () => setBlocked(model, open, false));
    return [paragraph("You have blocked ", names.tagOf(open), `. ${AFTER_UNBLOCKING}`), unblock];
  }
  if (!isGroup(open)) {
    if (model.retired.includes(model.tom.address)) return [paragraph("Your own key is retired. Make a new identity.")];
    const { hasInvited, last } = model.history.conversations.get(open) ?? {};
    return hasInvited && !last ? [paragraph(names.tagOf(open), " has invited you. Say hello!")] : [];
  }
  if (openGroup?.state === "invited") return invitation(model, open, openGroup.inviter ?? openGroup.owner);
  if (openGroup?.state === "joining") return [paragraph("You can write once your inviter has your answer.")];
  const invited = model.members.filter(({ role }) => role === "invited");
  if (invited.length === 0) return [];
  const named = invited.slice(0, MAX_NAMED).flatMap(({ address }) => [", ", names.tagOf(address)]);
  const rest = invited.length > MAX_NAMED && ` and ${invited.length - MAX_NAMED} more`;
  const warning = ". They will not get what you write before they join.";
  return [paragraph("Not in the group yet: ", ...named.slice(1), rest, warning)];
}

/** Keeps what the user is reading in its place. Not every browser does so by itself. */
function keepingPlace(wasAtNewest: boolean, change: () => void): void {
  const scroller = byId("scroller");
  if (wasAtNewest && scroller.scrollTop > -NEAR_END) {
    change();
    return;
  }
  const { top } = scroller.getBoundingClientRect();
  const visible = [...byId("entries").children].filter((entry) => entry.getBoundingClientRect().bottom > top);
  const places = visible.slice(0, 3).map((entry) => ({ entry, top: entry.getBoundingClientRect().top }));
  change();
  const kept = places.find(({ entry }) => entry.isConnected);
  if (kept) scroller.scrollTop += kept.entry.getBoundingClientRect().top - kept.top;
}

function drawEntries(model: Model, { entries, hasEarlier, hasLater }: Transcript): void {
  const items = inOrderOfWriting(entries).map((entry): [string, HTMLElement] => [
    keyOf(entry),
    el("li", { className: entry.mine ? "mine" : "" }, ...bodyOf(model, entry)),
  ]);
  keepingPlace(!!byId("later").hidden, () => {
    update(byId("entries"), items);
    byId("earlier").hidden = !hasEarlier;
    byId("later").hidden = !hasLater;
    byId("jumps").hidden = !hasEarlier && !hasLater;
  });
  paintPreviews(model.tom, byId("entries"));
}

export function drawChat(model: Model): void {
  const { open, transcript } = model;
  if (!transcript) return;
  update(byId("heading"), [[open, cardOf(model, open, presence(model, open))]]);
  byId("about").textContent = isGroup(open) ? "Members" : "Details";
  const hint = hintOf(model);
  update(byId("hint"), hint.length > 0 ? [[open, el("div", {}, ...hint)]] : []);
  byId("composer").hidden = isGroup(open) ? model.openGroup?.state !== "member" : model.isShutOut(open);
  drawEntries(model, transcript);
}

function wirePaging(model: Model): { toNewest(): Promise<void> } {
  const scroller = byId("scroller");
  async function move(step: (transcript: Transcript) => unknown): Promise<void> {
    if (model.transcript) await step(model.transcript);
    await model.reload();
  }
  async function toNewest(): Promise<void> {
    await move((transcript) => transcript.goToNewest());
    scroller.scrollTop = 0;
  }
  byId("earlier").onclick = () => move((transcript) => transcript.goEarlier());
  byId("later").onclick = () => move((transcript) => transcript.goLater());
  byId("newest").onclick = toNewest;
  byId("first").onclick = async () => {
    await move((transcript) => transcript.goToFirst());
    scroller.scrollTop = -scroller.scrollHeight;
  };
  const ends = new IntersectionObserver((seen) => {
    for (const { isIntersecting, target } of seen) if (isIntersecting) (target as HTMLElement).click();
  });
  ends.observe(byId("earlier"));
  ends.observe(byId("later"));
  return { toNewest };
}

export function wireChat(model: Model): void {
  wireComposer(model, wirePaging(model).toNewest);
  byId("back").onclick = () => show(model, "");
  byId("chat").onkeydown = ({ key }) => void (key === "Escape" && show(model, ""));
  byId("about").onclick = () => (isGroup(model.open) ? showMembers(model) : showPerson(model, model.open));
}
