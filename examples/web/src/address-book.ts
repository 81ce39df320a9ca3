/** The page's copy of the node's address book, so that drawing need not wait. */

import { type api, CodedError, type Tom } from "tom-sdk";

import { forgetOldMark, upgradeAddressBook } from "./upgrade.js";

/** A private name is in localStorage if it is a group's, or the node has refused it. */
const PETNAME = "petname of ";

export const isAddress = (id: string) => id.startsWith("tom1");

export class AddressBook {
  people = new Map<string, api.Person>();
  #isUpgraded = false;

  constructor(private readonly tom: Tom) {}

  /** Reads the book, and the marks of these addresses. */
  async load(also: string[]): Promise<void> {
    if (!this.#isUpgraded) await upgradeAddressBook(this);
    this.#isUpgraded = true;
    const people = await this.tom.request({ do: "people", also });
    this.people = new Map(people.map((person) => [person.address, person]));
  }

  petnameOf(id: string): string {
    return this.people.get(id)?.names[0] ?? localStorage.getItem(PETNAME + id) ?? "";
  }

  async setPetname(id: string, name: string): Promise<void> {
    if (isAddress(id)) await this.#rename(id, name);
    if (name && !isAddress(id)) localStorage.setItem(PETNAME + id, name);
    else localStorage.removeItem(PETNAME + id);
  }

  isVerified(address: string): boolean {
    return this.people.get(address)?.verified ?? false;
  }

  async setVerified(address: string, verified: boolean): Promise<void> {
    this.people.set(address, await this.tom.request({ do: "set_verified", address, verified }));
    forgetOldMark(address);
  }

  async #rename(address: string, name: string): Promise<void> {
    const people = await this.tom.request({ do: "people" });
    if (people.some((other) => other.address !== address && other.names.includes(name))) {
      throw new CodedError("Somebody else has that name here. Choose another.", { code: "invalid" });
    }
    if (name) this.people.set(address, await this.tom.request({ do: "set_name", name, address }));
    for (const earlier of people.find((person) => person.address === address)?.names ?? []) {
      if (earlier !== name) this.people.set(address, await this.tom.request({ do: "remove_name", name: earlier }));
    }
  }
}
