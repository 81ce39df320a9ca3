/** Invites, as they come in the page's link or from its host. */

import type { Model } from "../model.js";
import { patiently } from "../patiently.js";
import { show } from "./navigation.js";

export const inviteInLink = () => location.hash.slice(1);

export function invitesOfHost(): string[] {
  const named = document.querySelector<HTMLMetaElement>("meta[name=tom-invites]")?.content ?? "";
  return named.split(/\s+/).filter((invite) => invite !== "");
}

/** For a greeting before there is a node. */
export const claimedName = (invite: string) => new URLSearchParams(invite.split("?")[1]).get("name");

/** Takes the word of a key that it is retired, and returns its address. */
async function retire(model: Model, statement: string): Promise<string> {
  const { address } = await model.tom.request({ do: "retire", statement });
  history.replaceState(history.state, "", location.pathname + location.search);
  await model.refresh();
  if (address === model.tom.address) throw new Error("Your own key is retired. Make a new identity.");
  return address;
}

/** Joins, and returns the address of whoever made the invite. A statement of retirement may stand in its place. */
export async function meet(model: Model, invite: string): Promise<string> {
  if (/tom-retired:/i.test(invite)) return retire(model, invite);
  const { address, name } = await patiently(() => model.tom.request({ do: "join", invite }));
  // Otherwise every reload would open that conversation.
  history.replaceState(history.state, "", location.pathname + location.search);
  if (address === model.tom.address) throw new Error("That is your own invite. Send it to somebody else.");
  await model.history.choose(address, { hasInvited: true });
  await model.reload();
  model.names.keep(address, name ?? undefined);
  return address;
}

export const follow = async (model: Model, invite: string) => show(model, await meet(model, invite));
