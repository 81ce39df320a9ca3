import { connect } from "tom-sdk";
import { announce, drawUnread, wireNotifications, withdraw } from "./app/alerts.js";
import { follow, inviteInLink, invitesOfHost, meet } from "./app/invites.js";
import { narrow, show, wireNavigation } from "./app/navigation.js";
import { conditions, drawNotices } from "./app/notices.js";
import { complain, OTHER_TAB, showFailure, showObstacle, showScreen } from "./app/problems.js";
import { loadProfile, saveProfile } from "./app/profile.js";
import { keepUpToDate, startsNewVersion } from "./app/updates.js";
import { type Arrival, welcome } from "./app/welcome.js";
import { drawChat, wireChat } from "./chat.js";
import { newGroup } from "./dialogs/groups.js";
import { showInvite } from "./dialogs/invite.js";
import { showNetwork } from "./dialogs/network.js";
import { showSettings } from "./dialogs/settings.js";
import { byId } from "./dom.js";
import { History } from "./history/history.js";
import { Model } from "./model.js";
import { NAMELESS } from "./names.js";
import { drawSide } from "./side.js";
import { takeChallenges } from "./snake.js";

const OLDER_TAB = "A tab with an older version of this page is open. Close it, and this one goes on.";

let running: Model | undefined;

function draw(model: Model): void {
  drawUnread(model);
  drawNotices(model);
  drawChat(model);
  drawSide(model);
}

function onStall(isStalled: boolean): void {
  conditions.isStalled = isStalled;
  if (running) running.draw();
  else if (isStalled) showObstacle("Waiting for another tab", OTHER_TAB);
}

function wire(model: Model): void {
  byId("me").onclick = () => model.refresh().then(() => showNetwork(model));
  byId("invite").onclick = () => showInvite(model);
  byId("new-group").onclick = () => newGroup(model);
  byId("settings").onclick = () => showSettings(model);
  wireChat(model);
  wireNavigation(model);
  wireNotifications(model);
  // The node reads its name when it starts, and may run in this tab.
  addEventListener("storage", ({ key, oldValue }) => key === "self" && oldValue && location.reload());
  addEventListener("hashchange", () => inviteInLink() && follow(model, inviteInLink()));
}

async function start(history: History, { profile, invite, secret }: Arrival): Promise<void> {
  // A wrong invite stops a newcomer, but must not lock out somebody who has joined before.
  const required = invite && !loadProfile() ? [invite] : [];
  const tom = await connect(required, { ...profile, secret, onStall, slowStrangers: true });
  saveProfile(profile);
  const model = new Model(tom, history, { draw, announce, withdraw });
  tom.onEvent(({ event }) => event === "bug" && tom.status().catch(showFailure));
  await model.start();
  const inviter = invite && (await meet(model, invite).catch(complain));
  running = model;
  showScreen("app");
  wire(model);
  // A node without a name is usually only the way in, and on a phone its conversation would hide all else.
  const isOnlyWayIn = required.length > 0 && narrow.matches && model.names.claimOf(inviter || "") === NAMELESS;
  if (inviter && !isOnlyWayIn) show(model, inviter);
  for (const named of invitesOfHost()) tom.join(named).catch(complain);
  void takeChallenges(model);
  // Some browsers agree only once the page is installed, so it asks at every start.
  navigator.storage?.persist?.().catch(() => {});
}

async function main(): Promise<void> {
  if (!isSecureContext) throw new Error("This is no secure context.");
  const profile = loadProfile();
  if (await startsNewVersion()) return;
  void keepUpToDate(() => {
    conditions.hasUpdate = true;
    running?.draw();
  });
  const history = await History.open(() => showObstacle("Waiting for another tab", OLDER_TAB));
  if (profile) await start(history, { profile, invite: inviteInLink() });
  else welcome((arrival) => start(history, arrival));
}

addEventListener("unhandledrejection", ({ reason }) => complain(reason));
byId("reload").onclick = () => location.reload();
main().catch(showFailure);
