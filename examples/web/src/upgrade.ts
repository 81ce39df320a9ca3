/** What the pages of earlier releases kept in localStorage. */

import { CodedError } from "tom-sdk";

import type { AddressBook } from "./address-book.js";

const VERIFIED = "verified ";
const PETNAME = "petname of ";

/** Moves the address book of release 0.4 into the node. What that refuses is tried again at the next start. */
export async function upgradeAddressBook(book: AddressBook): Promise<void> {
  for (const [key, value] of Object.entries(localStorage)) {
    try {
      if (key.startsWith(VERIFIED)) await book.setVerified(key.slice(VERIFIED.length), true);
      if (key.startsWith(PETNAME)) await book.setPetname(key.slice(PETNAME.length), value);
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
    }
  }
}

/** The node has a newer word on this address, which a later upgrade must not undo. */
export const forgetOldMark = (address: string): void => localStorage.removeItem(VERIFIED + address);

/** The page of release 0.3 kept no posts of a group, and counted those that were read. */
export function takeOldSeenCount(group: string): number {
  const seen = Number(localStorage.getItem(`seen in ${group}`));
  localStorage.removeItem(`seen in ${group}`);
  return seen;
}
