/** IndexedDB with promises. */

export function result<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

export function openDatabase(name: string, stores: string[]): Promise<IDBDatabase> {
  const request = indexedDB.open(name, 1);
  request.onupgradeneeded = () => {
    for (const store of stores) request.result.createObjectStore(store);
  };
  return result(request);
}

/** Runs `work` in one transaction over all stores, and resolves once that is durable. */
export async function change(database: IDBDatabase, work: (transaction: IDBTransaction) => unknown): Promise<void> {
  const transaction = database.transaction([...database.objectStoreNames], "readwrite", { durability: "strict" });
  const durable = new Promise((resolve, reject) => {
    transaction.oncomplete = resolve;
    transaction.onabort = () => reject(transaction.error);
  });
  const done = (async () => work(transaction))().catch((error) => {
    if (!transaction.error) transaction.abort();
    throw error;
  });
  await Promise.all([done, durable]);
}
