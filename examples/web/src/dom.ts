/** Builds elements. A string is always text, so nothing that others write can become markup. */

export type Child = Node | string | false | null | undefined;

export const byId = <T extends HTMLElement = HTMLElement>(id: string) => document.getElementById(id) as T;

export function el<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  properties: Partial<HTMLElementTagNameMap[K]> = {},
  ...children: Child[]
): HTMLElementTagNameMap[K] {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children.filter((child) => typeof child === "string" || child instanceof Node));
  return element;
}

export const button = (label: string, onclick: () => unknown, className = "") =>
  el("button", { type: "button", className, onclick }, label);
export const row = (...children: Child[]) => el("div", { className: "row" }, ...children);
export const small = (...children: Child[]) => el("small", {}, ...children);
export const paragraph = (...children: Child[]) => el("p", {}, ...children);

const drawn = new WeakMap<Element, { key: string; html: string }>();

/** Makes these the children of `parent`. It keeps those that look the same, and what is open or has the focus. */
export function update(parent: HTMLElement, wanted: [key: string, element: HTMLElement][]): void {
  const old = new Map([...parent.children].map((child) => [drawn.get(child)?.key, child]));
  const keys = new Set<string | undefined>(wanted.map(([key]) => key));
  for (const [key, child] of old) if (!keys.has(key)) child.remove();
  wanted.forEach(([key, element], at) => {
    const before = old.get(key);
    const shown = before && drawn.get(before)?.html === element.outerHTML ? before : element;
    if (shown === element) drawn.set(element, { key, html: element.outerHTML });
    const hadFocus = before?.contains(document.activeElement);
    if (before && shown !== before) {
      if (before.querySelector("details[open]")) element.querySelector("details")?.toggleAttribute("open");
      before.replaceWith(element);
    }
    if (parent.children[at] !== shown) parent.insertBefore(shown, parent.children[at] ?? null);
    if (hadFocus && !shown.contains(document.activeElement))
      shown.querySelector<HTMLElement>("button, summary, a")?.focus();
  });
}

export function save(file: File): void {
  // Without a type, so that no browser opens another's page under this origin.
  const href = URL.createObjectURL(new Blob([file], { type: "application/octet-stream" }));
  el("a", { href, download: file.name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
