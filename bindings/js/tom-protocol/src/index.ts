/** The low-level API of ToM: one node, its requests and its events. `tom-sdk` is easier to use. */

import { platform } from "#platform";
import type { Disk } from "./disk.js";
import type { Store } from "./store.js";

export type * as api from "./api.js";
export { type Bytes, fromHex, toBytes, toHex } from "./bytes.js";
export type { Disk } from "./disk.js";
export { ClosedError, CodedError, RequestError } from "./errors.js";
export { type Answer, type Broadcast, type Message, Node, type NodeOptions } from "./node.js";
export type { Change, Store, StoredRecord } from "./store.js";

/** Whether nodes here run in a browser. */
export const IS_TAB: boolean = platform.isTab;

/** Opens an IndexedDB database in a browser, or else a folder. Only one node may use it at a time. */
export const openStore = (name: string): Promise<Store> => platform.openStore(name);

/** Opens the storage for files: in a browser, a database next to the store of this name, or else the file system. */
export const openDisk = (name: string): Disk => platform.openDisk(name);
