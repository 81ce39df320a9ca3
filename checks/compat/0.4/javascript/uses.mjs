// Uses what `tom-sdk` 0.4 added, in Node.js: uses.mjs CASE [FOLDER]. It exits with 0 only if the case holds.

import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { connect, ServiceError, UnknownOutcomeError } from "tom-sdk";

const WAIT = { timeout_ms: 120_000 };
const HYBRID = { ...WAIT, require_hybrid: true };
const running = [];

async function until(holds) {
  const end = performance.now() + WAIT.timeout_ms;
  while (!(await holds())) {
    assert(performance.now() < end, `it does not happen: ${holds}`);
    await pause(200);
  }
}

async function start(options = {}) {
  const tom = await connect([], { listen: "127.0.0.1:0", onStall() {}, ...options });
  running.push(tom);
  return tom;
}

const encryption = (tom, address) => tom.request({ do: "encryption", address });
const ownerAt = async (tom) => (await tom.groups())[0]?.owner;

const cases = {
  async hybrid() {
    const ann = await start();
    const bob = await start({ hybridOnly: true });
    const message = new Promise((resolve) => bob.onMessage(resolve));
    const pageLink = `https://page.example/#${await bob.invite()}`;
    await ann.send(pageLink, "hello", HYBRID);
    assert.equal((await message).protection, "hybrid");

    ann.onMessage(() => {});
    await bob.send(ann.address, "an answer", { ...WAIT, automatic: true });
    assert.deepEqual(await bob.request({ do: "contacts" }), []);
  },

  /** People may have written these digits down. */
  async safety_number() {
    const ann = await start({ secret: new Uint8Array(32).fill(0x11) });
    const { address } = await start({ secret: new Uint8Array(32).fill(0x22) });
    const { digits } = await ann.request({ do: "safety_number", address });
    assert.equal(digits, "369383292099633018124207768964176869215816873317366830740669");
  },

  async room() {
    const ann = await start();
    const bob = await start();
    await bob.join(await ann.invite());
    const secret = "nobody guesses this";
    const seen = new Set();
    const hers = await ann.room("lobby", {
      secret,
      onJoin: (address) => seen.add(`${address} joins`),
      onLeave: (address) => seen.add(`${address} leaves`),
      onMessage: ({ from, text }) => seen.add(`${from} says ${text}`),
    });
    const his = await bob.room("lobby", { secret });
    await until(() => seen.has(`${bob.address} joins`) && hers.members().includes(bob.address));
    // Nothing in a room is proven, so a message may be lost.
    await until(async () => {
      await his.send("hi");
      return seen.has(`${bob.address} says hi`);
    });
    await his.close();
    await until(() => seen.has(`${bob.address} leaves`));
    await hers.close();
  },

  async services() {
    const ann = await start();
    const bob = await start();
    await bob.serve("broken", {
      allow: [await ann.invite()],
      onCall() {
        throw new Error("on purpose");
      },
    });
    const calling = ann.call("broken", "hi", { ...WAIT, to: [await bob.invite()] });
    await assert.rejects(calling, (error) => error instanceof ServiceError && error instanceof UnknownOutcomeError);
  },

  /** Ann and Bob have a pair key, and she has handed her group over to him. */
  async save(folder) {
    mkdirSync(folder);
    const ann = await start({ data: join(folder, "ann") });
    const bob = await start({ data: join(folder, "bob") });
    await ann.send(await bob.invite(), "hello", HYBRID);
    await until(async () => (await encryption(ann, bob.address)).pinned);
    const group = await ann.createGroup("Chores");
    await group.invite(await bob.invite());
    await until(() => ownerAt(bob));
    await bob.group(group.id).accept(WAIT);
    await ann.request({ do: "set_admin", group: group.id, address: bob.address, admin: true, owner: true });
    await until(async () => (await ownerAt(bob)) === bob.address);
  },

  /** It expects only what does not expire. */
  async reopen(folder) {
    const ann = await start({ data: join(folder, "ann") });
    const [contact] = await ann.request({ do: "contacts" });
    assert((await encryption(ann, contact.address)).pinned);
    assert.equal(await ownerAt(ann), contact.address);
    const bob = await start({ data: join(folder, "bob") });
    assert.equal(bob.address, contact.address);
    assert.equal(await ownerAt(bob), bob.address);
    await ann.send(await bob.invite(), "after the upgrade", HYBRID);
  },
};

await cases[process.argv[2]](process.argv[3]);
await Promise.all(running.map((tom) => tom.close()));
