/** What the user can do about a person or a conversation. */

import { button, type Child, el, row, small } from "../dom.js";
import { clearConversation } from "../history/clear.js";
import type { Model } from "../model.js";
import { challenge } from "../snake.js";
import { dialog, fieldWithButton } from "./dialog.js";
import { showSafetyNumber } from "./verify.js";

export function renameField(model: Model, id: string, done: () => void): Child {
  const name = el("input", { value: model.book.petnameOf(id), placeholder: model.names.claimOf(id) });
  return fieldWithButton("A private name", name, "Rename", async () => {
    await model.book.setPetname(id, name.value.trim());
    model.prepare(id);
    model.draw();
    done();
  });
}

export const clearButton = (model: Model, id: string, done: () => void) =>
  button("Clear conversation", async () => (await clearConversation(model, id)) && done());

export const AFTER_UNBLOCKING = "If you unblock them, what they have written in the last day may still arrive.";

export async function setBlocked(model: Model, address: string, isBlocked: boolean): Promise<void> {
  await model.tom.request({ do: isBlocked ? "block" : "unblock", address });
  await model.refresh();
}

export function showPerson(model: Model, address: string): void {
  const close = () => made.close();
  const isBlocked = model.blocked.includes(address);
  const isRetired = model.retired.includes(address);
  function play(): Promise<void> {
    close();
    return challenge(model, address);
  }
  function verify(): Promise<void> {
    close();
    return showSafetyNumber(model, address);
  }
  const made = dialog(model.names.labelOf(address), [
    renameField(model, address, close),
    el("label", {}, "Their address", el("input", { value: address, readOnly: true })),
    isRetired
      ? small("This key is retired. Nothing goes to it, and nothing comes from it.")
      : small(
          "Somebody who is blocked cannot reach you, gets no proofs, and is not told. ",
          `Their open offers of files are set aside. ${AFTER_UNBLOCKING}`,
        ),
    row(
      !isRetired && button("Verify", verify),
      !isRetired && button(isBlocked ? "Unblock" : "Block", () => setBlocked(model, address, !isBlocked).then(close)),
      clearButton(model, address, close),
      !isRetired && !isBlocked && button("Play Snake", play),
    ),
  ]);
}
