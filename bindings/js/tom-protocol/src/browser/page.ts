/** Tells the engine what the browser says of the page and its network. The engine decides what follows. */

import type { Feed } from "../engine.js";

/** The Network Information API, which only Chromium has. */
interface Connection extends EventTarget {
  type?: string;
}

/** Returns a function that stops it. */
export function watchPage(feed: Feed): () => void {
  const watching = new AbortController();
  const options = { signal: watching.signal };
  const shown = () => feed({ page: "shown" });
  addEventListener("online", () => feed({ page: "online" }), options);
  addEventListener("offline", () => feed({ page: "offline" }), options);
  addEventListener("pageshow", shown, options);
  // A worker has no document.
  globalThis.document?.addEventListener("resume", shown, options);
  const visibilityChanged = () => feed({ page: document.hidden ? "hidden" : "shown" });
  globalThis.document?.addEventListener("visibilitychange", visibilityChanged, options);

  const { connection } = navigator as { connection?: Connection };
  let type = connection?.type;
  const changed = () => {
    // The event also comes with each new estimate of the speed.
    if (connection?.type === type) return;
    type = connection?.type;
    if (navigator.onLine) feed({ page: "online" });
  };
  connection?.addEventListener("change", changed, options);

  if (!navigator.onLine) feed({ page: "offline" });
  return () => watching.abort();
}
