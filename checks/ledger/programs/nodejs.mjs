/** The handler of the SDK's README: `nodejs.mjs LOOP FOLDER LISTEN INVITE PORT`. It acts as handler.py does. */

import { existsSync, writeFileSync, writeSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";

const SDK = new URL("../../../bindings/js/tom-sdk/dist/", import.meta.url);
const SLOW_MS = 100;
const STDOUT = 1;

const [loop, data, listen, invite, port] = process.argv.slice(2).map((word) => word || undefined);
const print = (fields) => writeSync(STDOUT, `${JSON.stringify(fields)}\n`);

async function handle({ from, id, text, late }) {
  const [number, deed] = text.split(" ");
  if (deed === "slow" || deed === "raise") await pause(SLOW_MS);
  const mark = `raised-${number}`;
  if (deed === "raise" && !existsSync(mark)) {
    writeFileSync(mark, "");
    throw new Error("the database is down");
  }
  print({ from, id, text, late });
}

async function open() {
  if (loop === "attach") {
    const { attach } = await import(new URL("local/index.js", SDK));
    return attach(data);
  }
  const { connect } = await import(new URL("index.js", SDK));
  const tom = await connect(invite, { data, listen });
  if (port) await tom.request({ do: "open_port", port, public: true });
  return tom;
}

const tom = await open();
print({ address: tom.address });
if (loop !== "idle") tom.onMessage(handle, { port });
