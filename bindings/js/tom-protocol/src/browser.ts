import { openCarriers } from "./browser/carriers.js";
import { openDisk } from "./browser/disk.js";
import { watchPage } from "./browser/page.js";
import { openStore } from "./browser/store.js";
import { CodedError } from "./errors.js";
import type { Platform } from "./platform.js";

const PULSE_MS = 1_000;

function openWorker(): Worker {
  try {
    return new Worker(new URL("./pulse.js", import.meta.url), { type: "module" });
  } catch {
    // A worker's script must have the page's origin, which this code need not have.
    const script = new Blob([`setInterval(() => postMessage(0), ${PULSE_MS})`], { type: "text/javascript" });
    return new Worker(URL.createObjectURL(script));
  }
}

/**
 * A hidden tab's timers may run only once a minute, which no link survives. A worker's are not slowed, so a timer only
 * stands in where the page may have none. Returns a function that stops it.
 */
function startPulse(beat: () => void): () => void {
  let worker: Worker | undefined;
  let timer: ReturnType<typeof setInterval> | undefined;
  const useTimer = () => {
    timer ??= setInterval(beat, PULSE_MS);
  };
  try {
    worker = openWorker();
    worker.onmessage = beat;
    worker.onerror = useTimer;
  } catch {
    useTimer();
  }
  return () => {
    worker?.terminate();
    clearInterval(timer);
  };
}

export const platform: Platform = {
  isTab: true,
  async compile(wasm = new URL("./tom.wasm", import.meta.url)) {
    // The dev server of Vite 7 moves a package's code into its cache, and leaves the module behind.
    const url = String(wasm).replace("/node_modules/.vite/deps/", "/node_modules/tom-protocol/dist/");
    const fail = (why: unknown): never => {
      throw new CodedError(`cannot load ${wasm}: ${why}; name it with the option wasm`, { code: "cannot_start" });
    };
    const response = await fetch(url).catch(fail);
    if (!response.ok) fail(`status ${response.status}`);
    const streams = response.headers.get("content-type") === "application/wasm";
    return streams ? WebAssembly.compileStreaming(response) : WebAssembly.compile(await response.arrayBuffer());
  },
  async openNetwork(feed) {
    const carriers = openCarriers(feed);
    const stopPulse = startPulse(() => feed({ tick: Date.now() }));
    const stopWatching = watchPage(feed);
    // Otherwise other tabs would learn of the end only from silence.
    addEventListener("pagehide", carriers.close);
    return {
      carryOut: carriers.carryOut,
      close() {
        removeEventListener("pagehide", carriers.close);
        stopPulse();
        stopWatching();
        carriers.close();
      },
    };
  },
  openStore,
  openDisk,
};
