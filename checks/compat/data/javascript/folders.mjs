// Writes a sample of data folders, or opens it and goes on: folders.mjs write|read SAMPLE FOLDER.
// It exits with 0 only if all holds. The clock is the real one, so it expects only what does not expire.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { connect, RequestError } from "tom-sdk";

const WAIT = { timeoutMs: 120_000 };
const HYBRID = { ...WAIT, requireHybrid: true };
const ABSENT = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4";
const STRANGER = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd";
const PORT = "org.example.port";

const [action, sample, folder] = process.argv.slice(2);
const running = [];

async function until(holds) {
  const end = performance.now() + WAIT.timeoutMs;
  while (!(await holds())) {
    assert(performance.now() < end, `it does not happen: ${holds}`);
    await pause(200);
  }
}

async function start(who, options = {}) {
  const tom = await connect([], { listen: "127.0.0.1:0", data: join(folder, who), onStall() {}, ...options });
  running.push(tom);
  return tom;
}

const isPinned = async (tom, address) => (await tom.request({ do: "encryption", address })).pinned;
const ownerAt = async (tom) => (await tom.groups())[0]?.owner;
const isProven = async (group, post) => (await group.proofs(post.id))[0]?.proven;

async function foundGroup(owner, member) {
  const group = await owner.createGroup("Chores");
  await group.invite(await member.invite());
  await until(() => ownerAt(member));
  await member.group(group.id).accept(WAIT);
  return group;
}

const samples = {
  /** Ann owns a group with Bob. She has a port for him, and has blocked somebody. */
  group: {
    async write() {
      const ann = await start("ann");
      const bob = await start("bob");
      const group = await foundGroup(ann, bob);
      const post = await group.post("milk");
      await until(() => isProven(group, post));
      await ann.request({ do: "open_port", port: PORT, allow: [bob.address] });
      await ann.request({ do: "block", address: ABSENT });
      const facts = { ann: ann.address, bob: bob.address, group: group.id };
      writeFileSync(join(folder, "facts.json"), JSON.stringify(facts));
    },

    async read() {
      const facts = JSON.parse(readFileSync(join(folder, "facts.json"), "utf8"));
      const isWrongInput = (error) => error instanceof RequestError && error.input;
      await assert.rejects(start("ann", { secret: new Uint8Array(32).fill(2) }), isWrongInput, "another identity");
      const ann = await start("ann");
      await assert.rejects(start("ann"), "a second opener");
      const bob = await start("bob");
      assert.deepEqual([ann.address, bob.address], [facts.ann, facts.bob]);
      for (const tom of [ann, bob]) {
        const [{ group, name, owner, state, members }] = await tom.groups();
        assert.deepEqual([group, name, owner, state, members], [facts.group, "Chores", facts.ann, "member", 2]);
      }
      assert.deepEqual(await ann.request({ do: "blocked" }), [ABSENT]);

      await bob.send(await ann.invite(), "the port is still open", { ...WAIT, port: PORT });
      const his = bob.group(facts.group);
      const post = await his.post("eggs");
      await until(() => isProven(his, post));
      const posts = await ann.request({ do: "posts", group: facts.group });
      assert.equal(posts.find(({ id }) => id === post.id).hex, Buffer.from("eggs").toString("hex"));
    },
  },

  /** Ann and Bob have a pair key, and she has handed her group over to him. */
  keys: {
    async write() {
      const ann = await start("ann");
      const bob = await start("bob");
      await ann.send(await bob.invite(), "hello", HYBRID);
      await until(() => isPinned(ann, bob.address));
      const group = await foundGroup(ann, bob);
      await ann.request({ do: "set_admin", group: group.id, address: bob.address, admin: true, owner: true });
      await until(async () => (await ownerAt(bob)) === bob.address);
    },

    async read() {
      const ann = await start("ann");
      const [contact] = await ann.request({ do: "contacts" });
      assert(await isPinned(ann, contact.address));
      assert.equal(await ownerAt(ann), contact.address);
      const bob = await start("bob");
      assert.equal(bob.address, contact.address);
      assert.equal(await ownerAt(bob), bob.address);
      await ann.send(await bob.invite(), "after the upgrade", HYBRID);
    },
  },

  /** Ann has named one address, and verified another. */
  names: {
    async write() {
      const ann = await start("ann");
      await ann.request({ do: "set_name", name: "Zoë", address: ABSENT });
      await ann.request({ do: "set_verified", address: STRANGER, verified: true });
    },

    async read() {
      const ann = await start("ann");
      const people = await ann.request({ do: "people" });
      const book = Object.fromEntries(people.map(({ address, names, verified }) => [address, { names, verified }]));
      assert.deepEqual(book, {
        [ABSENT]: { names: ["Zoë"], verified: false },
        [STRANGER]: { names: [], verified: true },
      });
    },
  },
};

await samples[sample][action]();
await Promise.all(running.map((tom) => tom.close()));
