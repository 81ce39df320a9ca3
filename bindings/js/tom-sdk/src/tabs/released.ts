/** The node may run in a tab of release 0.4 or earlier, which describes a failure only in these words. */

import type { api } from "tom-protocol";

export function codeOfReleased(text: string): api.Code | undefined {
  if (text.endsWith("the other end has given up")) return "aborted";
  if (text.startsWith("not a request: ")) return "unreadable";
  return undefined;
}
