import type { api, Post } from "tom-sdk";
import { button, type Child, dialog, el, row, small } from "./dom.js";
import { fileTitle, progress, saveButton } from "./files.js";
import type { Model } from "./model.js";
import { show } from "./side.js";

function proofs(model: Model, post: Post): Child {
  const all = model.proofs.get(post.id) ?? [];
  const proven = all.filter((it) => it.proven).length;
  const isWhole = proven === all.length && proven > 0;
  const line = ({ address, proven }: api.Proof) =>
    el("li", {}, el("bdi", {}, model.nameOf(address)), proven ? ": proven" : ": not yet");
  const words = el(
    "span",
    { className: isWhole ? "proven" : "" },
    `${isWhole ? "✓ " : ""}Proven by ${proven} of ${all.length}`,
  );
  return el("details", {}, el("summary", {}, words), el("ul", {}, ...all.map(line)));
}

function fetching(model: Model, group: string, post: Post): Child {
  // By its folder, since a sender chooses the name.
  const folder = `${model.tom.files.folderFor(post.id, undefined)}/`;
  const transfer = model.transfers.findLast(({ outgoing, path }) => !outgoing && path?.startsWith(folder));
  if (transfer?.state === "done" && transfer.path) return row(saveButton(model, transfer.path));
  if (transfer?.state === "moving") return progress(transfer);
  return row(button("Fetch", () => model.tom.group(group).fetchFile(post.id), "primary"));
}

export function groupEntries(model: Model, { group, state, inviter }: api.Group): [string, HTMLElement][] {
  if (state === "invited") {
    const accept = button("Accept", () => model.tom.group(group).accept(), "primary");
    const decline = button("Decline", () =>
      model.tom
        .group(group)
        .decline()
        .then(() => show(model, "")),
    );
    return [
      [
        group,
        el(
          "li",
          {},
          el("p", {}, el("bdi", {}, model.nameOf(inviter ?? "")), " invites you to this group."),
          row(accept, decline),
        ),
      ],
    ];
  }
  const posts = [...(model.posts.get(group)?.values() ?? [])].sort((a, b) => (a.order < b.order ? -1 : 1));
  localStorage.setItem(`seen in ${group}`, String(model.postsOfOthers(group)));
  return posts.map((post) => {
    const mine = post.author === model.tom.address;
    const author = !mine && small(el("bdi", {}, model.nameOf(post.author)));
    const body = post.file ? fileTitle(post.file) : el("p", { dir: "auto" }, post.text);
    return [
      post.id,
      el(
        "li",
        { className: mine ? "mine" : "" },
        author,
        body,
        mine ? proofs(model, post) : post.file && fetching(model, group, post),
      ),
    ];
  });
}

/** A list to tick people in, and what gives their addresses. */
function chooser(model: Model, except: string[]): [HTMLElement, () => string[]] {
  const others = model.peers.filter(({ address }) => !except.includes(address));
  const boxes = others.map(({ address }) => el("input", { type: "checkbox", value: address }));
  const line = (box: HTMLInputElement) =>
    el(
      "li",
      {},
      el(
        "label",
        { className: "check" },
        box,
        el("bdi", {}, model.nameOf(box.value)),
        small(`…${box.value.slice(-6)}`),
      ),
    );
  return [el("ul", {}, ...boxes.map(line)), () => boxes.filter(({ checked }) => checked).map(({ value }) => value)];
}

export function newGroup(model: Model): void {
  const name = el("input", { maxLength: 64, required: true });
  const [list, chosen] = chooser(model, []);
  async function create(): Promise<void> {
    if (!name.reportValidity()) return;
    const group = await model.tom.createGroup(name.value);
    await Promise.all(chosen().map((address) => group.invite(address)));
    await model.refresh();
    made.close();
    show(model, group.id);
  }
  const made = dialog("New group", [el("label", {}, "Its name", name), list], button("Create", create, "primary"));
}

export async function showMembers(model: Model): Promise<void> {
  const group = model.tom.group(model.open);
  const members = await group.members();
  const own = members.find(({ address }) => address === model.tom.address);
  const mayInvite = own?.role === "owner" || own?.role === "admin";
  const line = ({ address, role }: api.Member) => el("li", {}, el("bdi", {}, model.nameOf(address)), " ", small(role));
  const [list, chosen] = chooser(
    model,
    members.map(({ address }) => address),
  );
  const invite = () => Promise.all(chosen().map((address) => group.invite(address))).then(() => made.close());
  async function leave(): Promise<void> {
    await group.leave();
    made.close();
    show(model, "");
  }
  const contents = [el("ul", {}, ...members.map(line)), mayInvite && list];
  const made = dialog("Members", contents, button("Leave", leave), mayInvite && button("Invite", invite, "primary"));
}
