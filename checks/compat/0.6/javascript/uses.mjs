// Uses what `tom-sdk` 0.6 added, in Node.js: uses.mjs CASE [FOLDER]. It exits with 0 only if the case holds.

import assert from "node:assert/strict";
import { connect } from "tom-sdk";
import { attach } from "tom-sdk/local";

const WAIT = { timeoutMs: 120_000 };
const LOCAL = { listen: "127.0.0.1:0", onStall() {} };
const ABSENT = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4";

const cases = {
  async signals() {
    const ann = await connect([], LOCAL);
    await assert.rejects(ann.send(ABSENT, "hello", { signal: AbortSignal.abort() }), { name: "AbortError" });
    await ann.close();
  },

  async attached(folder) {
    const ann = await attach(folder, { onStop: assert.fail });
    const bob = await connect(await ann.invite(), LOCAL);
    await bob.online(WAIT);
    const heard = new Promise((resolve) => ann.onMessage(resolve));
    await bob.send(ann.address, "hello", WAIT);
    assert.equal((await heard).text, "hello");
    bob.onMessage(({ text }) => assert.equal(text, "hello too"));
    await ann.send(bob.address, "hello too", WAIT);

    await ann.subscribe("news");
    const news = await bob.subscribe("news");
    await news.waitForPeer(WAIT);
    await bob.close();
    await ann.close();
  },
};

await cases[process.argv[2]](process.argv[3]);
