// Uses what `tom-sdk` 0.5 added, in Node.js: uses.mjs CASE [FOLDER]. It exits with 0 only if the case holds.

import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { CodedError as ProtocolError } from "tom-protocol";
import { ClosedError, CodedError, connect, RequestError, UnprovenError } from "tom-sdk";

const WAIT = { timeout_ms: 120_000 };
const ABSENT = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4";
const STRANGER = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd";
const running = [];

async function until(find) {
  const end = performance.now() + WAIT.timeout_ms;
  for (;;) {
    const found = await find();
    if (found) return found;
    assert(performance.now() < end, `it does not happen: ${find}`);
    await pause(200);
  }
}

async function start(options = {}) {
  const tom = await connect([], { listen: "127.0.0.1:0", onStall() {}, ...options });
  running.push(tom);
  return tom;
}

function fails(promise, kind, code, retry = false) {
  return assert.rejects(promise, (error) => {
    assert(error instanceof CodedError && error instanceof kind, error);
    assert.deepEqual([error.code, error.retry], [code, retry]);
    return true;
  });
}

const cases = {
  async codes() {
    assert.equal(CodedError, ProtocolError);
    const ann = await start();
    const bob = await start();
    await fails(ann.request({ do: "remove_name", name: "Nobody" }), RequestError, "not_found");
    await fails(ann.send(ABSENT, "hello", { timeout_ms: 1_000 }), UnprovenError, "unproven");
    await fails(ann.call("nothing", "hi", { ...WAIT, to: [await bob.invite()] }), CodedError, "no_service");
    await fails(ann.call("nothing", "hi", { timeout_ms: 200, to: [ABSENT] }), CodedError, "no_answer", true);
    await ann.close();
    await fails(ann.request({ do: "people" }), ClosedError, "node_stopped");
  },

  async files_together() {
    const ann = await start();
    const bob = await start();
    await bob.join(await ann.invite());
    writeFileSync("note", "a note");
    mkdirSync("in");
    await ann.files.offer(bob.address, resolve("note"), { more: 1 });
    const { id } = await until(async () => (await bob.files.list())[0]);
    await bob.files.accept(id, resolve("in"));
    assert.equal((await bob.files.done(id)).more, 1);
  },

  /** Ann has named one address, and verified another. */
  async save(folder) {
    mkdirSync(folder);
    const ann = await start({ data: join(folder, "ann") });
    await ann.request({ do: "set_name", name: "Zoë", address: ABSENT });
    await ann.request({ do: "set_verified", address: STRANGER, verified: true });
  },

  async reopen(folder) {
    const ann = await start({ data: join(folder, "ann") });
    const people = await ann.request({ do: "people" });
    const book = Object.fromEntries(people.map(({ address, names, verified }) => [address, { names, verified }]));
    assert.deepEqual(book, {
      [ABSENT]: { names: ["Zoë"], verified: false },
      [STRANGER]: { names: [], verified: true },
    });
  },
};

await cases[process.argv[2]](process.argv[3]);
await Promise.all(running.map((tom) => tom.close()));
