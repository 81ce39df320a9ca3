import type { api } from "tom-sdk";
import { show } from "../app/navigation.js";
import { button, type Child, el, row } from "../dom.js";
import { isGroup } from "../history/entry.js";
import type { Model } from "../model.js";
import { clearButton, renameField, showPerson } from "./details.js";
import { ask, dialog } from "./dialog.js";

/** A list to tick people in, and what gives their addresses. */
function chooser(model: Model, except: string[]): { list: Child; chosen(): string[] } {
  const known = new Set([...model.conversations.map(({ id }) => id), ...model.peers.map(({ address }) => address)]);
  const others = [...known].filter((id) => !isGroup(id) && !except.includes(id) && !model.isShutOut(id));
  const boxes = others.map((address) => el("input", { type: "checkbox", value: address }));
  const lines = boxes.map((box) => el("label", { className: "check" }, box, model.names.tagOf(box.value)));
  return {
    list: others.length > 0 && el("fieldset", {}, el("legend", {}, "Invite"), ...lines),
    chosen: () => boxes.filter(({ checked }) => checked).map(({ value }) => value),
  };
}

export function newGroup(model: Model): void {
  const name = el("input", { required: true, autofocus: true });
  const { list, chosen } = chooser(model, []);
  async function create(): Promise<void> {
    name.value = name.value.trim();
    if (!name.reportValidity()) return;
    made.inert = true;
    const group = await model.tom.createGroup(name.value).finally(() => {
      made.inert = false;
    });
    made.close();
    await model.refresh();
    show(model, group.id);
    await Promise.all(chosen().map((address) => group.invite(address)));
  }
  const form = el("form", {}, el("label", {}, "Its name", name));
  form.onsubmit = async (event) => {
    event.preventDefault();
    await create();
  };
  const made = dialog("New group", [form, list], button("Create", create, "primary"));
}

export async function showMembers(model: Model): Promise<void> {
  const { names, tom } = model;
  const group = tom.group(model.open);
  const members = model.openGroup?.state === "member" ? await group.members() : [];
  const own = members.find(({ address }) => address === tom.address);
  const mayManage = own?.role === "owner" || own?.role === "admin";
  const close = () => made.close();

  async function remove(address: string): Promise<void> {
    const consequence = "They get no later posts, and keep those that they have.";
    if (!(await ask(`Remove ${names.labelOf(address)}?`, consequence, "Remove"))) return;
    await group.remove(address);
    close();
    await model.refresh();
  }

  async function leave(): Promise<void> {
    const consequence = "You need a new invitation to come back. Posts of yours without a proof may never arrive.";
    if (!(await ask("Leave this group?", consequence, "Leave"))) return;
    await group.leave(true);
    close();
    await model.refresh();
  }

  function line({ address, role }: api.Member): HTMLElement {
    const isOther = address !== tom.address;
    const name = isOther ? button("", () => showPerson(model, address), "plain") : el("span");
    name.append(names.tagOf(address));
    const removal = mayManage && isOther && role !== "owner" && button("Remove", () => remove(address));
    return el("li", { className: "member" }, name, el("small", {}, role), removal);
  }

  const addresses = members.map(({ address }) => address);
  const { list, chosen } = chooser(model, addresses);
  const invite = () => Promise.all(chosen().map((address) => group.invite(address))).then(close);
  const contents = [
    el("ul", {}, ...members.map(line)),
    mayManage && list,
    renameField(model, group.id, close),
    row(!!own && button("Leave", leave), clearButton(model, group.id, close)),
  ];
  const made = dialog("Members", contents, mayManage && !!list && button("Invite", invite, "primary"));
}
