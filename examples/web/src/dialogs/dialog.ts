import { button, type Child, el, paragraph, row } from "../dom.js";

const wantsFocus = (part: Element) => part.matches("[autofocus], :has([autofocus])");

function open(title: string, contents: Child[], closing: string, buttons: Child[]): HTMLDialogElement {
  const close = button(closing, () => made.close());
  // Otherwise the first field gets the focus, and a phone's keyboard hides the rest.
  const hasFocus = [...contents, ...buttons].some((part) => part instanceof Element && wantsFocus(part));
  const heading = el("h2", { tabIndex: -1, autofocus: !hasFocus }, title);
  const made = el("dialog", { ariaLabel: title }, heading, ...contents, row(close, ...buttons));
  made.addEventListener("close", () => made.remove());
  document.body.append(made);
  made.showModal();
  return made;
}

/** A modal dialog, which is removed when it closes. */
export const dialog = (title: string, contents: Child[], ...buttons: Child[]) =>
  open(title, contents, "Close", buttons);

/** Asks before something that cannot be undone. */
export function ask(question: string, consequence: string, action: string): Promise<boolean> {
  const agree = button(action, () => made.close("yes"), "danger");
  const made = open(question, [paragraph(consequence)], "Cancel", [agree]);
  return new Promise((resolve) => made.addEventListener("close", () => resolve(made.returnValue === "yes")));
}

/** A text field with its own button, which the Enter key presses. */
export function fieldWithButton(label: string, input: HTMLInputElement, action: string, act: () => unknown): Child {
  const submit = el("button", { type: "submit" }, action);
  const form = el("form", { className: "field" }, el("label", {}, label, input), submit);
  form.onsubmit = async (event) => {
    event.preventDefault();
    await act();
  };
  return form;
}
