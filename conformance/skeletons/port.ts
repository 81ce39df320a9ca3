// A ToM port: answers the conformance suite, one JSON object per line.
//
//   cargo suite run --profile client --port "node port.ts"        (Node 22.18 or later)
//
// Fill in the functions; what throws Unsupported fails nothing until `hello` claims its profile.
// spec/src/client.md has all that a client does, and spec/src/conformance.md the requests.

import { createInterface } from "node:readline";

type Fields = Record<string, any>;

class Unsupported extends Error {}
/** Input that a node would drop. */
class Refused extends Error {}

function todo(ask: Fields): Fields {
  throw new Unsupported("not written yet");
}

function address(ask: Fields): Fields {
  if (!ask.text.toLowerCase().startsWith("tom1")) throw new Refused();
  return todo(ask);
}

const functions: Record<string, (ask: Fields) => Fields> = {
  address, // text -> pk
  identity: todo, // seed -> pk handle address
  key: todo, // pk -> xPk handle
  invite: todo, // text -> address places relays; not asked of a sensor
  open: todo, // seed bytes -> from ackSecret payload: {sid content}
  openData: todo, // bytes to key ackRoot bound dir top -> n content ackSecret
};

const requests: Record<string, (ask: Fields) => Fields> = {
  // Claim "client", "sensor" or "member" once reset and step work. Only then do the dialogues and networks run.
  hello: () => ({ name: "my port", version: "0.1", language: "TypeScript", spec: "0.3", profiles: [] }),
  inspect: (ask) => ({ is: (functions[ask.what] ?? todo)(ask) }),
  reset: todo, // profile seed now unix config -> pk
  step: todo, // now in -> verdict out wake
};

function reply(ask: Fields): Fields {
  try {
    return (requests[ask.do] ?? todo)(ask);
  } catch (error) {
    if (error instanceof Unsupported) return { unsupported: error.message };
    if (error instanceof Refused) return { refused: true };
    // A bug of the port: one bad answer, not the end of the run.
    return { error: String(error) };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const asked: Fields = JSON.parse(line);
  console.log(JSON.stringify({ id: asked.id, ...reply(asked) }));
}
