import { openCarriers } from "./browser/carriers.js";
import { openDisk } from "./browser/disk.js";
import { openStore } from "./browser/store.js";
import type { Platform } from "./platform.js";

export const platform: Platform = {
  isTab: true,
  async compile(wasm = new URL("./tom.wasm", import.meta.url)) {
    const response = await fetch(wasm);
    if (!response.ok) throw new Error(`cannot load ${wasm}: status ${response.status}; name it with the option wasm`);
    const streams = response.headers.get("content-type") === "application/wasm";
    return streams ? WebAssembly.compileStreaming(response) : WebAssembly.compile(await response.arrayBuffer());
  },
  async openNetwork(feed) {
    const carriers = openCarriers(feed);
    // A hidden tab's timers may run only once a minute, which no link survives. A worker's are not slowed.
    const pulse = new Worker(new URL("./pulse.js", import.meta.url), { type: "module" });
    pulse.onmessage = () => feed({ tick: Date.now() });
    // Otherwise other tabs would learn of the end only from silence.
    addEventListener("pagehide", carriers.close);
    return {
      carryOut: carriers.carryOut,
      close() {
        removeEventListener("pagehide", carriers.close);
        pulse.terminate();
        carriers.close();
      },
    };
  },
  openStore,
  openDisk,
};
