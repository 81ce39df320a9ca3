// A chat that prints its invite. Each line goes to TO, or else to whoever wrote last or made the invite.
//
//   node chat.js --listen 127.0.0.1:4711
//   node chat.js --listen 127.0.0.1:0 --join tom://tom1...@127.0.0.1:4711 [TO]

import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { connect } from "tom-sdk";

const { values, positionals } = parseArgs({
  options: { listen: { type: "string" }, join: { type: "string" } },
  allowPositionals: true,
});
const tom = await connect([], { listen: values.listen });
let last = values.join ? await tom.join(values.join) : "";
console.log(`${tom.address}@${(await tom.status()).candidates[0]}\n${await tom.invite()}`);

tom.onMessage(({ from, text }) => {
  last = from;
  console.log(`${from}: ${text.replace(/\p{C}/gu, "?")}`);
});
for await (const line of createInterface({ input: process.stdin })) {
  await tom.send(positionals[0] ?? last, line, { timeout_ms: 60_000 }).then(
    () => console.log("delivered"),
    (error) => console.log(error.message),
  );
}
await tom.close();
