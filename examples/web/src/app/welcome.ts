/** The form for somebody who is new here. */

import { fromHex } from "tom-sdk";
import { byId, el } from "../dom.js";
import { claimedName, inviteInLink, invitesOfHost } from "./invites.js";
import { showScreen } from "./problems.js";
import type { Profile } from "./profile.js";

export interface Arrival {
  profile: Profile;
  invite: string;
  secret?: Uint8Array;
}

const field = (id: string) => byId<HTMLInputElement>(id);

async function savedSecret(): Promise<Uint8Array | undefined> {
  const saved = (await field("identity").files?.[0]?.text())?.trim();
  if (saved === undefined) return undefined;
  if (!/^[0-9a-f]{64}$/.test(saved)) throw new Error("That file is no saved identity.");
  return fromHex(saved);
}

function greet(): void {
  const invite = inviteInLink();
  const name = el("strong", {}, el("bdi", {}, claimedName(invite) ?? "Somebody"));
  byId("inviter").replaceChildren(name, " has invited you.");
  byId("inviter").hidden = !invite;
  byId("ask-invite").hidden = !!invite || invitesOfHost().length > 0;
  field("first-invite").required = !byId("ask-invite").hidden;
}

/** The form stays until `join` succeeds. */
export function welcome(join: (arrival: Arrival) => Promise<void>): void {
  const form = byId("welcome");
  greet();
  addEventListener("hashchange", greet);
  showScreen("welcome");
  field("name").focus();
  form.onsubmit = async (event) => {
    event.preventDefault();
    const profile = { name: field("name").value.trim(), direct: !field("hide-address").checked };
    const invite = field("first-invite").value.trim() || inviteInLink();
    const secret = await savedSecret();
    form.inert = true;
    byId("join").textContent = "Joining…";
    try {
      await join({ profile, invite, secret });
    } catch (error) {
      showScreen("welcome");
      // The invite in the link may be the fault.
      byId("ask-invite").hidden = false;
      throw error;
    } finally {
      form.inert = false;
      byId("join").textContent = "Join";
    }
  };
}
