/** What differs between a browser and Node.js. */

import type { Bytes } from "./bytes.js";
import type { Disk } from "./disk.js";
import type { Feed, NetworkOutput } from "./engine.js";
import type { Store } from "./store.js";

export interface Network {
  carryOut(output: NetworkOutput, body: Bytes): void;
  close(): void;
}

export interface Platform {
  isTab: boolean;
  compile(wasm: URL | undefined): Promise<WebAssembly.Module>;
  openNetwork(feed: Feed, listen: string | undefined, store: Store | undefined): Promise<Network>;
  openStore(name: string): Promise<Store>;
  openDisk(name: string): Disk;
}
