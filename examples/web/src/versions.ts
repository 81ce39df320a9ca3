/** The caches that each hold one whole version of the page, oldest first. The oldest is the one in use. */
export async function versions(scope: string): Promise<string[]> {
  const names = (await caches.keys()).filter((name) => name.startsWith(`${scope} `));
  // A cache is empty until it has all its files.
  const pages = await Promise.all(names.map((cacheName) => caches.match(scope, { cacheName, ignoreVary: true })));
  return names.filter((_, at) => pages[at]);
}
