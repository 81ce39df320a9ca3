// Finishes a built demo page: finish-page.js FOLDER. It names the nodes of TOM_INVITES in index.html, and tells the
// service worker which files make up this version. Run it again after any change to the folder.

import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";

process.chdir(process.argv[2] ?? ".");

const invites = (process.env.TOM_INVITES ?? "").split(/\s+/).filter((invite) => invite !== "");
const wrong = invites.find((invite) => !/^tom:\/\/[^"<>]+$/.test(invite));
if (wrong) {
  console.error(`TOM_INVITES has ${JSON.stringify(wrong)}, but takes what \`tom invite\` prints, with spaces between`);
  process.exit(2);
}
if (invites.length > 0) {
  const line = `<meta name="tom-invites" content="${invites.join(" ").replaceAll("&", "&amp;")}">`;
  const page = readFileSync("index.html", "utf8").replace(/<meta name="tom-invites".*>/, () => line);
  writeFileSync("index.html", page);
}

/** @param {string | Buffer} bytes */
const hash = (bytes) => `sha256-${createHash("sha256").update(bytes).digest("base64")}`;

const names = readdirSync(".").filter((name) => name !== "sw.js");
const hashes = Object.fromEntries(names.sort().map((name) => [name, hash(readFileSync(name))]));
// Hosts edit index.html, and some redirect its name to the folder's.
const { "index.html": _, ...others } = hashes;
const release = { version: hash(JSON.stringify(hashes)), files: { "./": "", ...others } };
const worker = readFileSync("sw.js", "utf8").replace(/^const RELEASE .*\n/, "");
writeFileSync("sw.js", `const RELEASE = ${JSON.stringify(release)};\n${worker}`);
