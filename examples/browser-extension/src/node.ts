/** The node. It runs in an offscreen document, since a service worker has no WebRTC and is ended within a minute. */

import { connect } from "tom-sdk";
import { type Message, tell } from "./messages.js";

const starting = connect();

chrome.runtime.onMessage.addListener((message: Message, sender, respond) => {
  const isOwn = sender.origin === location.origin;
  if (!isOwn || !("status" in message || "join" in message)) return false;
  const answer = async () => ("join" in message ? (await starting).join(message.join) : (await starting).status());
  answer().then(respond, (error) => respond({ error: error.message }));
  return true;
});

const tom = await starting;
const showRole = async () => {
  const { role, links } = await tom.status();
  await tell({ role: links.length > 0 ? role : "offline" });
};
tom.onEvent(({ event }) => ["role", "neighbour_up", "neighbour_down"].includes(event) && showRole());
await showRole();
