/** A friend of the page goes back to release 0.3, which has no hybrid encryption. */

import assert from "node:assert/strict";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { launch, serve } from "./browsers.js";
import { folder, native, nativeIn } from "./helpers.js";
import { addressOf, click, inspect, PAGE, say, sees, talkTo, visit } from "./people.js";

const TOM_0_3 = process.env.TOM_0_3 ?? assert.fail("set TOM_0_3 to the command of release 0.3");
const NOTICE = "now answers without it";

test("a message to a pinned friend who has turned classical waits until the user lets it go", async (t) => {
  const [home, before, after] = [await native(t), folder(), folder()];
  const page = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const flags = ["--listen", "127.0.0.1:0", "--name", "Bob", "--join", home.invite];
  const bob = await nativeIn(t, before, flags);
  await bob.sends(await addressOf(page), "hello");
  await talkTo(page, "Bob");
  await say(page, "first");
  await bob.hears("first");
  await bob.stop();

  copyFileSync(join(before, "identity"), join(after, "identity"));
  const earlierBob = await nativeIn(t, after, flags, TOM_0_3);
  await say(page, "second");
  await sees(page, NOTICE);
  await inspect(page, "pin");
  assert.deepEqual(earlierBob.heard(), []);

  await click(page, "Send without it");
  await earlierBob.hears("second");
  await page.getByText(NOTICE).waitFor({ state: "hidden" });
});
