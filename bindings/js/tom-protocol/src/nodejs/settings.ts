/** The privacy options in a folder's `config.toml`. A file that cannot be read may have one, so no node starts with it. */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { CodedError, messageOf } from "../errors.js";
import { CONTACTS_ONLY, HYBRID_ONLY, type StoredRecord } from "../store.js";
import { codeOf } from "./disk.js";
import { parse, TomlError } from "./toml.js";

/** The switches that this node obeys, with the keys under which its store hands them out. */
const OBEYED = new Map([
  ["contacts-only", CONTACTS_ONLY],
  ["hybrid-only", HYBRID_ONLY],
]);
const NATIVE_SWITCHES = ["closed", "ipv6-only", "no-relay", "no-store", "strict"];

const refusal = (why: string) => new CodedError(why, { code: "cannot_start" });

async function readTable(folder: string): Promise<Record<string, unknown>> {
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(await readFile(join(folder, "config.toml")));
    // The command takes keys, `true` and `none` in any case.
    return parse(text.toLowerCase());
  } catch (error) {
    if (codeOf(error) === "ENOENT") return {};
    // The parser's further lines quote the file, which may hold a password.
    const [what] = messageOf(error).split("\n");
    throw refusal(`cannot read config.toml${error instanceof TomlError ? `, line ${error.line}` : ""}: ${what}`);
  }
}

/** Whether an option restricts the node's links or its store. */
function needsNativeNode(option: string, value: string): boolean {
  if (option === "proxy") return value !== "none";
  if (option === "advertise") return value === "none";
  return NATIVE_SWITCHES.includes(option) && value !== "false";
}

/** An empty record for each option that is on. It refuses those that it cannot obey. */
export async function readSettings(folder: string): Promise<StoredRecord[]> {
  const records: StoredRecord[] = [];
  for (const [written, given] of Object.entries(await readTable(folder))) {
    const option = written.trim().replace(/^-+/, "").replaceAll("_", "-").toLowerCase();
    const values = [given].flat();
    if (values.some((it) => typeof it === "object")) {
      throw refusal(`cannot read config.toml: \`${option}\` is no text, number or list of them`);
    }
    const value = values.join();
    if (needsNativeNode(option, value)) {
      throw refusal(
        `config.toml sets \`${option}\`, which needs a native node; run \`tom node\` in another folder, and \`attach\` to it`,
      );
    }
    const key = OBEYED.get(option);
    if (key && value !== "false") records.push({ key, version: 1, expires: null, bytes: new Uint8Array() });
  }
  return records;
}
