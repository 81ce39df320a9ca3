/** What the page calls people. Anybody may claim any name, so a mark stands beside it. */

import type { api } from "tom-sdk";
import type { AddressBook } from "./address-book.js";
import { type Child, el } from "./dom.js";

/** A group or a relay has no mark, and shows so many digits of its id instead. */
const DIGITS = 6;
const VERIFIED = "(verified)";
/** Only the page may write that, so no name shows brackets or ticks. */
const RESERVED = /[\p{Ps}\p{Pe}✓✔✅☑🗸🗹√]/gu;

export const NAMELESS = "Node";

export class Names {
  #peers: api.KnownPeer[] = [];
  #groups = new Map<string, string>();
  #sharedMarks = new Set<string>();

  constructor(
    private readonly own: string,
    private readonly book: AddressBook,
  ) {}

  /** `shown` has all addresses and ids that the page may show. */
  update(peers: api.KnownPeer[], groups: Map<string, string>, shown: Set<string>): void {
    this.#peers = peers;
    this.#groups = groups;
    const marks = [...shown].map((id) => this.#shortMark(id)).sort();
    this.#sharedMarks = new Set(marks.filter((mark, at) => mark === marks[at + 1]));
  }

  /** `who` is an address, a group's id, or the first digits of a handle. */
  nameOf(who: string): string {
    if (who === this.own) return "You";
    const name = this.book.petnameOf(this.#known(who)?.address ?? who) || this.claimOf(who);
    return name.replace(RESERVED, "") || NAMELESS;
  }

  claimOf(who: string): string {
    return this.#groups.get(who) || this.#known(who)?.name || localStorage.getItem(`name of ${who}`) || NAMELESS;
  }

  /** What follows the name and its mark if it is verified. Only a whole address can be: any relay may claim a handle. */
  badgeOf(who: string): Child[] {
    return this.book.isVerified(who) ? [" ", el("small", { className: "verified" }, VERIFIED)] : [];
  }

  /** A group has one only while another has its name. */
  markOf(who: string): string {
    const isNamesake = ([id, title]: [string, string]) => id !== who && !!title && this.nameOf(id) === this.nameOf(who);
    if (this.#groups.get(who) && ![...this.#groups].some(isNamesake)) return "";
    const id = this.#known(who)?.address ?? who;
    if (!this.#sharedMarks.has(this.#shortMark(id))) return this.#shortMark(id);
    // Somebody can try keys until a short mark is the same as another's, but not a long one.
    const person = this.book.people.get(id);
    return person ? `·${person.long_mark}` : id;
  }

  #shortMark(id: string): string {
    const person = this.book.people.get(id);
    return person ? `·${person.mark}` : `…${id.slice(-DIGITS)}`;
  }

  /** The name and the mark, as text. The isolate keeps a name's direction from reaching its mark. */
  labelOf(who: string): string {
    const label = `\u2068${this.nameOf(who)}\u2069 ${this.markOf(who)}`.trim();
    return this.book.isVerified(who) ? `${label} ${VERIFIED}` : label;
  }

  /** The name and the mark, for the page. */
  tagOf(who: string): HTMLElement {
    const mark = who !== this.own && el("small", {}, this.markOf(who));
    return el("span", { className: "tag" }, el("bdi", {}, this.nameOf(who)), " ", mark, ...this.badgeOf(who));
  }

  /** The history outlives the peer records that name its people and relays. */
  keep(who: string, name = this.#known(who)?.name): void {
    if (name && localStorage.getItem(`name of ${who}`) !== name) localStorage.setItem(`name of ${who}`, name);
  }

  #known(who: string): api.KnownPeer | undefined {
    return this.#peers.find(({ address, handle }) => address === who || handle.startsWith(who));
  }
}
