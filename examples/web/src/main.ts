import { connect, fromHex } from "tom-sdk";
import { drawChat, wireChat } from "./chat.js";
import { showInvite, showSettings } from "./dialogs.js";
import { byId } from "./dom.js";
import { newGroup } from "./groups.js";
import { Model } from "./model.js";
import { drawSide } from "./side.js";
import { takeChallenges } from "./snake.js";

const PROBLEM_MS = 8_000;

const field = (id: string) => byId<HTMLInputElement>(id);
const inLink = () => location.hash.slice(1);
const ofHost = document.querySelector<HTMLMetaElement>("meta[name=tom-invites]")?.content.split(" ") ?? [];
const invites = (...more: string[]) => [...ofHost, inLink(), ...more].filter((invite) => invite !== "");

let hiding: ReturnType<typeof setTimeout> | undefined;

function complain(error: unknown): void {
  const problem = byId("problem");
  const text = error instanceof Error ? error.message : String(error);
  problem.textContent = text.startsWith("in the invite")
    ? "That invite is not whole. Paste all of the link, or of what “tom invite” prints."
    : text.replace(/^./, (first) => first.toUpperCase());
  problem.togglePopover(false);
  problem.togglePopover(true);
  clearTimeout(hiding);
  hiding = setTimeout(() => problem.togglePopover(false), PROBLEM_MS);
}

function draw(model: Model): void {
  drawChat(model);
  drawSide(model);
}

async function start(name: string, direct: boolean, invites: string[], secret?: Uint8Array): Promise<void> {
  const tom = await connect(invites, { name, direct, secret });
  const model = new Model(tom, draw);
  await model.start();
  localStorage.setItem("self", JSON.stringify({ name, direct }));
  byId("welcome").hidden = true;
  byId("app").hidden = false;
  byId("invite").onclick = () => showInvite(model);
  byId("new-group").onclick = () => newGroup(model);
  byId("settings").onclick = () => showSettings(model);
  wireChat(model);
  addEventListener("hashchange", () => inLink() && tom.join(inLink()));
  tom.onEvent((event) => {
    if (event.event === "store_fails") complain("The browser cannot store anything for this page, so messages wait.");
    if (event.event === "unreachable" && model.status.links.length === 0 && !event.reason.includes("no address")) {
      complain(`${model.nameOf(event.peer)} cannot be reached: ${event.reason}.`);
    }
  });
  await takeChallenges(model);
}

function welcome(): void {
  byId("welcome").hidden = false;
  byId("ask-invite").hidden = invites().length > 0;
  field("first-invite").required = invites().length === 0;
  field("name").focus();
  byId("welcome").onsubmit = async (event) => {
    event.preventDefault();
    const saved = await field("identity").files?.[0]?.text();
    if (saved !== undefined && !/^[0-9a-f]{64}$/.test(saved.trim())) throw new Error("That file is no saved identity.");
    const secret = saved === undefined ? undefined : fromHex(saved.trim());
    const typed = field("first-invite").value.replace(/^http[^#]*#/, "");
    byId("welcome").inert = true;
    await start(field("name").value.trim(), !field("hide-address").checked, invites(typed), secret).finally(() => {
      byId("welcome").inert = false;
    });
  };
}

addEventListener("unhandledrejection", ({ reason }) => complain(reason));
const self = JSON.parse(localStorage.getItem("self") ?? "null");
if (!self) welcome();
else {
  // A wrong invite in the link must not lock out somebody who has joined before.
  start(self.name, self.direct, invites()).catch((error) => {
    complain(error);
    return start(self.name, self.direct, []);
  });
}
