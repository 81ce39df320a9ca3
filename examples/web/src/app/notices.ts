/** The lines above the page, which stay for as long as they are true. */

import { showNetwork } from "../dialogs/network.js";
import { button, byId, type Child, el, paragraph, row, update } from "../dom.js";
import type { Model } from "../model.js";
import { CLOSED_PAGE, mayOfferNotifications, setNotifications } from "./alerts.js";
import { complain, OTHER_TAB } from "./problems.js";

const TWIN =
  "Your identity is also used in another place, and each message reaches only one of the two. Stop using one of them. " +
  "If the other is not yours, somebody has your saved identity.";
const LOST_ENCRYPTION =
  "This person had post-quantum encryption and now answers without it, so your messages wait. Ask them why: they may " +
  "have gone back to an older release.";
const SLOWED = "This stranger has written a lot, so their messages are taken slowly. That ends if you answer.";
const SLOWED_BY = "You have written a lot to somebody who has never answered, so your messages are taken slowly.";
const OBSTACLES = {
  strangers:
    "People whom you have never answered have filled their share of the history, so their next messages wait. " +
    "Answer them, or clear their conversations.",
  storage: "The browser cannot store more for this page, so messages wait. Make room on this device.",
};

/** What the model does not know. */
export const conditions = { isStalled: false, hasUpdate: false };

let hasSeenTwin = false;

/** The warning outlives the node that has noticed, until the user takes it away. */
function warnOfTwin(): void {
  localStorage.setItem("twin", "seen");
  complain(TWIN);
}

function dismissTwin(model: Model): void {
  localStorage.removeItem("twin");
  model.draw();
}

function notice(key: string, text: string, className: string, ...buttons: Child[]): [string, HTMLElement] {
  return [key, el("div", { className }, paragraph(text), row(...buttons))];
}

export function drawNotices(model: Model): void {
  if (model.status.twin && !hasSeenTwin) warnOfTwin();
  hasSeenTwin = !!model.status.twin;

  const notices: [string, HTMLElement][] = [];
  if (conditions.isStalled) notices.push(notice("stall", OTHER_TAB, "warning"));
  if (localStorage.getItem("twin")) {
    const dismiss = button("Dismiss", () => dismissTwin(model));
    notices.push(notice("twin", TWIN, "warning", dismiss));
  }
  if (model.obstacle) {
    const retry = button("Try again", () => model.takeWaitingMessages());
    notices.push(notice("obstacle", OBSTACLES[model.obstacle], "warning", retry));
  }
  if (model.isPinInTheWay) {
    const unpin = () => model.tom.request({ do: "unpin", address: model.open }).then(model.refresh);
    notices.push(notice("pin", LOST_ENCRYPTION, "warning", button("Send without it", unpin)));
  }
  const { slowed, slowed_by } = model.status;
  if (slowed.some(({ address }) => address === model.open)) notices.push(notice("slowed", SLOWED, ""));
  if (slowed_by.includes(model.open)) notices.push(notice("slowed-by", SLOWED_BY, ""));
  if (model.isOffline) {
    const why = navigator.onLine && button("Why?", () => showNetwork(model));
    notices.push(notice("offline", "Offline. What you write waits, and leaves when there is a link.", "", why));
  }
  if (conditions.hasUpdate) {
    const reload = button("Reload", () => location.reload());
    notices.push(notice("update", "A new version starts when you reload, if no other tab has this page.", "", reload));
  }
  if (notices.length === 0 && mayOfferNotifications(model)) {
    const yes = button("Notify me", () => setNotifications(model, true));
    const no = button("No thanks", () => setNotifications(model, false));
    notices.push(notice("offer", `Want notifications while this page is open? ${CLOSED_PAGE}`, "", yes, no));
  }
  update(byId("notices"), notices);
}
