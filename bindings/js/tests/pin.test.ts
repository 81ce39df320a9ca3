/** A friend of the page moves to the client in Go, which has no hybrid encryption. */

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { launch, serve } from "./browsers.js";
import { folder, native, nativeIn, start, until } from "./helpers.js";
import { addressOf, click, inspect, PAGE, say, sees, talkTo, visit } from "./people.js";

const GO_CHAT = process.env.TOM_GO_CHAT ?? assert.fail("set TOM_GO_CHAT to the program chat of conformance/ports/go");
const NOTICE = "now answers without it";

test("a message to a pinned friend who has turned classical waits until the user lets it go", async (t) => {
  const [home, data] = [await native(t), folder()];
  const page = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const bob = await nativeIn(t, data, ["--listen", "127.0.0.1:0", "--name", "Bob", "--join", home.invite]);
  await bob.sends(await addressOf(page), "hello");
  await talkTo(page, "Bob");
  await say(page, "first");
  await bob.hears("first");
  await bob.stop();

  const [, secret = ""] = readFileSync(join(data, "identity"), "utf8").trim().split(/\s+/);
  const seed = join(data, "seed");
  writeFileSync(seed, Buffer.from(secret, "hex"));
  const { lines } = start(t, GO_CHAT, ["-seed", seed, "-listen", "127.0.0.1:0", "-join", home.invite]);
  const heard = () => lines.filter((line) => line.startsWith("got "));
  await until(() => lines.some((line) => line.startsWith("home ")));
  await say(page, "second");
  await sees(page, NOTICE);
  await inspect(page, "pin");
  assert.deepEqual(heard(), []);

  await click(page, "Send without it");
  await until(() => heard().some((line) => line.includes("second")));
  await page.getByText(NOTICE).waitFor({ state: "hidden" });
});
