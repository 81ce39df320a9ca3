/** The service worker. It keeps whole versions of the page, which so starts without its web server. */

import { versions } from "./versions.js";

declare const self: ServiceWorkerGlobalScope;
/** `bindings/js/finish-page.js` writes it. Each file has the hash that it must have, if any. */
declare const RELEASE: { version: string; files: Record<string, string> };

const { scope } = self.registration;

/** All files or none. The hashes refuse a host that is in the middle of an update. */
async function install(): Promise<void> {
  const files = Object.entries(RELEASE.files);
  const requests = files.map(([name, integrity]) => new Request(name, { integrity, cache: "no-cache" }));
  const [inUse] = await versions(scope);
  const unused = (await caches.keys()).filter((name) => name.startsWith(`${scope} `) && name !== inUse);
  await Promise.all(unused.map((name) => caches.delete(name)));
  await (await caches.open(`${scope} ${crypto.randomUUID()}`)).addAll(requests);
  // That changes nothing for open tabs. The page itself moves on to a new version.
  await self.skipWaiting();
}

async function answer(request: Request): Promise<Response> {
  const url = request.url.replace(/[?#].*/, "").replace(/\/index\.html$/, "/");
  const [cacheName] = await versions(scope);
  const kept = cacheName && (await caches.match(url, { cacheName, ignoreVary: true }));
  return kept || fetch(request);
}

async function open(conversation: string): Promise<void> {
  const windows = await self.clients.matchAll({ type: "window", includeUncontrolled: true });
  const window = windows.find(({ url }) => url.startsWith(scope));
  window?.postMessage({ conversation });
  await (window ? window.focus() : self.clients.openWindow(scope));
}

self.addEventListener("install", (event) => event.waitUntil(install()));
self.addEventListener("activate", (event) => event.waitUntil(self.clients.claim()));
self.addEventListener("fetch", (event) => {
  if (event.request.method === "GET" && event.request.url.startsWith(scope)) event.respondWith(answer(event.request));
});
self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(open(event.notification.tag));
});
