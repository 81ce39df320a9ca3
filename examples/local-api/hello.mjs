// usage: node hello.mjs DATA_DIR ADDRESS TEXT
import { connect } from "node:net";
import { createInterface } from "node:readline";

const [dir, to, text] = process.argv.slice(2);
const node = connect(`${dir}/control`);
const lines = createInterface({ input: node })[Symbol.asyncIterator]();
const next = async () => {
  const answer = JSON.parse((await lines.next()).value);
  return answer.error ? Promise.reject(new Error(answer.error)) : answer;
};
node.write(JSON.stringify({ do: "send", to, hex: Buffer.from(text).toString("hex"), wait_ms: 60_000 }) + "\n");
console.log((await next().then(next)).state); // the first answer: accepted
node.write('{"do":"listen","confirm":true}\n');
console.log((await next().then(next)).message.text); // the first answer: listening
node.end('{"do":"taken"}\n');
