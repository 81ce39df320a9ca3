import { readFile } from "node:fs/promises";
import { steps } from "./nodejs/disk.js";
import { openSocket } from "./nodejs/socket.js";
import { openStore } from "./nodejs/store.js";
import type { Platform } from "./platform.js";

export const platform: Platform = {
  isTab: false,
  compile: async (wasm = new URL("./tom.wasm", import.meta.url)) => WebAssembly.compile(await readFile(wasm)),
  openNetwork: openSocket,
  openStore,
  openDisk: () => ({ steps }),
};
