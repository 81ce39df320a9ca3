// Run it with `node hello-tom.mjs`. Two nodes start on this machine, and one proves a message to the other.

import { connect } from "tom-sdk";

const ann = await connect([], { listen: "127.0.0.1:0" });
ann.onMessage(({ text }) => console.log(`Ann reads: ${text}`));

// With the invite of another node, Ben needs only these two lines.
const ben = await connect(await ann.invite(), { listen: "127.0.0.1:0" });
await ben.send(ann.address, "hello");
console.log("Ben has the proof");

await Promise.all([ann.close(), ben.close()]);
