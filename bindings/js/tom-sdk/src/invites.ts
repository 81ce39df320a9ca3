/** Lets an invite stand wherever a request takes an address, and a page's link wherever it takes an invite. */

import type { api } from "tom-protocol";

/** The fields that hold an address, or a list of them. */
const ADDRESS_FIELDS = ["to", "from", "of", "address", "holder", "allow", "providers", "issuers"];
/** The fields that hold an invite or a peer. */
const INVITE_FIELDS = ["invite", "peer"];

/** The invite in a link such as `https://…#tom://…`. Any other text stays as it is. */
function withoutPage(text: string): string {
  const fragment = /^\W*https?:[^#]*#(tom(?::|%3A).*)$/is.exec(text)?.[1];
  if (fragment === undefined) return text;
  if (fragment.includes("://")) return fragment;
  // Some messengers escape the whole fragment.
  try {
    return decodeURIComponent(fragment);
  } catch {
    return fragment;
  }
}

/** The address of an invite's maker. The node verifies its checksum, and nothing else of the invite matters here. */
function addressIn(text: string): string {
  const maker = /^[^a-z0-9]*tom:\/\/([^@]*)@/i.exec(withoutPage(text))?.[1];
  // Pasting adds line breaks and invisible marks.
  return maker?.replace(/[^\p{L}\p{N}]/gu, "") ?? text;
}

/** Turns `NAME@INVITE` into `NAME@ADDRESS`. */
const withOwnerAddress = (name: string) => name.replace(/@(.*)/s, (_, owner) => `@${addressIn(owner)}`);

function converterOf(request: api.Request, field: string): ((text: string) => string) | undefined {
  if (ADDRESS_FIELDS.includes(field)) return addressIn;
  if (INVITE_FIELDS.includes(field)) return withoutPage;
  if (field === "service" || (field === "name" && request.do === "subscribe")) return withOwnerAddress;
  return undefined;
}

/** The request as the node takes it. A value of the wrong type is left for the node to refuse. */
export function withAddresses<R extends api.Request>(request: R): R {
  const converted: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(request ?? {})) {
    const convert = converterOf(request, field);
    const convertText = (item: unknown) => (convert && typeof item === "string" ? convert(item) : item);
    converted[field] = Array.isArray(value) ? value.map(convertText) : convertText(value);
  }
  return converted as R;
}

function recipientsOf(request: api.Request): unknown[] {
  switch (request?.do) {
    case "submit":
    case "send_file":
    case "call":
    case "connect":
      return [request.to].flat();
    case "invite_member":
      return [request.address];
    default:
      return [];
  }
}

/**
 * The invites of those whom a request has to reach. Nobody else is dialled: that would show them this node's IP
 * address and make them a contact, which a block, a removal or a grant must not.
 */
export function invitesToDial(request: api.Request, ownAddress: string): string[] {
  const texts = recipientsOf(request).filter((recipient) => typeof recipient === "string");
  return texts.filter((text) => /@|:\/\//.test(text) && addressIn(text) !== ownAddress);
}
