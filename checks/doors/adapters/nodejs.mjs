/** The door Node.js: `nodejs.mjs FOLDER LISTEN SECRET`. */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";

const { CodedError, connect } = await import(process.env.DOOR_SDK);

let tom;
let job;
let removeHandler;

/** A handler that has failed stays, since a new one would get the message without any retry by the SDK. */
function handleWith(next) {
  job = next;
  removeHandler ??= tom.onMessage((message) => job(message));
}

function take() {
  return new Promise((answer) =>
    handleWith((message) => {
      removeHandler();
      removeHandler = undefined;
      answer(message);
    }),
  );
}

async function moveFiles({ source, into }) {
  const names = await readdir(source);
  const other = await connect(await tom.invite(), { listen: "127.0.0.1:0" });
  const send = async (name) => tom.files.done((await tom.files.offer(other.address, join(source, name))).id);
  const getAll = async () => {
    const accepted = [];
    for await (const { id } of other.files.offers()) {
      if (accepted.push(await other.files.accept(id, into)) === names.length) break;
    }
    return Promise.all(accepted.map(({ id }) => other.files.done(id)));
  };
  const began = process.cpuUsage();
  const ends = await Promise.all([Promise.all(names.map(send)), getAll()]);
  const { user, system } = process.cpuUsage(began);
  await other.close();
  const [sent, got] = ends.map((all) => new Set(all.map(({ path }) => path)).size);
  return { sent, got, cpu_s: (user + system) / 1e6 };
}

const orders = {
  send: async ({ to, text, wait_ms }) => ({ id: await tom.send(to, text, { timeout_ms: wait_ms }) }),
  take: async () => (await take()).text,
  take_id: async () => (await take()).id,
  fail: () =>
    new Promise((answer) =>
      handleWith(() => {
        answer();
        throw new Error("the database is down");
      }),
    ),
  take_and_stop: () =>
    new Promise((answer) =>
      handleWith(async ({ text }) => {
        answer(tom.close({ timeout_ms: 120_000 }).then(() => text));
        await pause(300);
      }),
    ),
  stop: () => tom.close(),
  invite: async () => ({ invite: await tom.invite() }),
  invites: () => tom.invites(),
  cancel_invite: ({ invite }) => tom.cancelInvite(invite),
  join: ({ invite }) => tom.join(invite),
  serve: async ({ service }) => void (await tom.serve(service, { onStream: () => {} })),
  call: ({ service, hex, to, grant, deadline_ms }) =>
    tom.call(service, Buffer.from(hex, "hex"), { to, grant, timeout_ms: deadline_ms }),
  send_file: ({ to, path }) => tom.files.offer(to, path),
  get_file: ({ transfer, into }) => tom.files.accept(transfer, into),
  move_files: moveFiles,
  transfers: () => tom.files.list(),
};

async function answerWith(action) {
  try {
    console.log(JSON.stringify((await action()) ?? null));
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    console.log(JSON.stringify({ error: error.message, code: error.code, retry: error.retry }));
  }
}

const [data, listen, secret] = process.argv.slice(2).map((word) => word || undefined);
await answerWith(async () => {
  tom = await connect([], { data, listen, secret: secret && Buffer.from(secret, "hex") });
});
for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line);
  await answerWith(() => (order.do in orders ? orders[order.do](order) : tom.request(order)));
}
await tom?.close();
