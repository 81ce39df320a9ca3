/** The script of the test page. With an invite in its link it needs no driver: it greets, and then echoes. */

import { connect } from "tom-sdk";

Object.assign(globalThis, { connect, heard: [] });

const invite = location.hash.slice(1);
if (invite) {
  const tom = await connect(invite);
  tom.onMessage(({ from, text }) => tom.submit(from, `${text}, ${document.visibilityState}`));
  await tom.send(invite, "here", { timeout_ms: 60_000 });
  await tom.submit(invite, "proven");
}
