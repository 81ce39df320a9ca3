import type { Store } from "../store.js";
import { change, openDatabase, result } from "./database.js";

export async function openStore(name: string): Promise<Store> {
  const database = await openDatabase(name, ["records"]);
  return {
    load: () => result(database.transaction("records").objectStore("records").getAll()),
    write: (changes) =>
      change(database, (transaction) => {
        const records = transaction.objectStore("records");
        for (const it of changes) typeof it === "string" ? records.delete(it) : records.put(it, it.key);
      }),
    close: async () => database.close(),
  };
}
