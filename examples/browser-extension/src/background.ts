/** Starts the node, and draws the action. */

import { CLAIM, type Message } from "./messages.js";

const [BLUE, GREY] = ["#1f5fd6", "#6b7585"];
const SHACKLE = "M10 15v-5a6 6 0 0 1 12 0";

/** A closed blue padlock, or an open grey one. */
function padlock(isClosed: boolean): ImageData {
  const context = new OffscreenCanvas(32, 32).getContext("2d") as OffscreenCanvasRenderingContext2D;
  context.fillStyle = context.strokeStyle = isClosed ? BLUE : GREY;
  context.lineWidth = 3;
  context.stroke(new Path2D(isClosed ? `${SHACKLE}v5` : SHACKLE));
  context.roundRect(5, 15, 22, 15, 3);
  context.fill();
  return context.getImageData(0, 0, 32, 32);
}

chrome.runtime.onMessage.addListener((message: Message, { tab, origin }) => {
  if ("claim" in message && tab) {
    // The browser resets both when the tab goes elsewhere.
    void chrome.action
      .setIcon({ tabId: tab.id, imageData: padlock(true) })
      .then(() => chrome.action.setTitle({ tabId: tab.id, title: CLAIM }));
  } else if ("role" in message && origin === location.origin) {
    void chrome.action.setBadgeText({ text: message.role.slice(0, 3) });
    void chrome.action.setTitle({ title: `ToM: ${message.role}` });
  }
});

async function start(): Promise<void> {
  await chrome.action.setIcon({ imageData: padlock(false) });
  await chrome.action.setBadgeBackgroundColor({ color: GREY });
  if (await chrome.offscreen.hasDocument()) return;
  await chrome.offscreen.createDocument({
    url: "node.html",
    reasons: ["WEB_RTC"],
    justification: "It runs the node and its links.",
  });
}

// The listener makes the browser run this file when it starts.
chrome.runtime.onStartup.addListener(() => {});
void start();
