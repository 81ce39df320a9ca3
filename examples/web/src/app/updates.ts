/** Installs the service worker, and lets a new version of the page start only where no node runs. */

import { versions } from "../versions.js";

const LOOK_EVERY_MS = 3_600_000;
/** After a reload, the lock of the page before may last a moment. */
const LOCK_WAIT_MS = 1_000;

const scope = new URL(".", location.href).href;
/** Every tab shares this lock for as long as it is open. */
const OPEN_TABS = `tabs of ${scope}`;

/** Returns false if there is no newer one, or another tab is open. */
async function switchToNewest(): Promise<boolean> {
  const older = (await versions(scope)).slice(0, -1);
  if (older.length === 0) return false;
  const dropOlder = () => Promise.all(older.map((name) => caches.delete(name)));
  await navigator.locks.request(OPEN_TABS, { signal: AbortSignal.timeout(LOCK_WAIT_MS) }, dropOlder);
  return true;
}

/** Returns true if the page reloads, and must start no node. */
export async function startsNewVersion(): Promise<boolean> {
  const hasSwitched = await switchToNewest().catch(() => false);
  if (hasSwitched) location.reload();
  else navigator.locks.request(OPEN_TABS, { mode: "shared" }, () => new Promise(() => {})).catch(() => {});
  return hasSwitched;
}

/** Without a service worker, as in some private windows, the page works but needs its web server to start. */
export async function keepUpToDate(onReady: () => void): Promise<void> {
  const registration = await navigator.serviceWorker?.register("sw.js").catch(() => undefined);
  if (!registration) return;
  const look = async () => {
    registration.installing?.addEventListener("statechange", look, { once: true });
    if ((await versions(scope)).length > 1) onReady();
  };
  registration.onupdatefound = look;
  // It fails while the web server is away.
  setInterval(() => registration.update().catch(() => {}), LOOK_EVERY_MS);
  await look();
}
