/** Two people compare their safety number. */

import { button, el, small } from "../dom.js";
import type { Model } from "../model.js";
import { dialog } from "./dialog.js";
import { qrCode } from "./qr-code.js";

const GROUP = /\d{5}/g;
const ADVICE =
  "They must see the same 60 digits. Compare all of them in person or in a call. " +
  "Digits that came in this chat prove nothing, since an impostor would have sent them.";

export async function showSafetyNumber(model: Model, address: string): Promise<void> {
  const { digits } = await model.tom.request({ do: "safety_number", address });
  const isVerified = model.book.isVerified(address);
  async function toggle(): Promise<void> {
    await model.book.setVerified(address, !isVerified);
    if (!isVerified) model.prepare(address);
    model.draw();
    made.close();
  }
  const made = dialog(
    `Safety number with ${model.names.labelOf(address)}`,
    [
      qrCode(digits, "The digits as a QR code"),
      el("p", { className: "digits" }, digits.match(GROUP)?.join(" ")),
      small(ADVICE),
    ],
    isVerified ? button("Remove the mark", toggle) : button("They are the same", toggle, "primary"),
  );
}
