// usage: javascript.mjs OLD NEW. Fails if an export of the old npm packages, or a member of one, is gone in the new.
// Both are folders like bindings/js, and the new one is built. TypeScript compares them, in the working folder.

import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";

const [source, today] = process.argv.slice(2);
const old = resolve("old/bindings/js");
const PACKAGES = ["tom-protocol", "tom-sdk"];

/** @param {string[]} words */
function tsc(...words) {
  const { status } = spawnSync(join(today, "node_modules/.bin/tsc"), words, { stdio: "inherit" });
  if (status !== 0) process.exit(1);
}

function declareOld() {
  cpSync(source, old, { recursive: true });
  cpSync(join(source, "../../drivers/node/api"), "old/drivers/node/api", { recursive: true });
  symlinkSync(join(today, "node_modules"), "node_modules");
  mkdirSync(join(old, "node_modules"));
  execFileSync(process.execPath, [join(old, "generate.js")]);
  for (const name of PACKAGES) {
    symlinkSync(join(old, name), join(old, "node_modules", name));
    tsc("--project", join(old, name), "--emitDeclarationOnly", "--noCheck");
  }
}

/**
 * A program that compiles only if today's module has the old one's names.
 * @param {string} file the old module's declarations
 * @param {string} specifier how programs import it
 */
function comparison(file, specifier) {
  const lists = readFileSync(file, "utf8").matchAll(/^export (?:type )?\{([^}]*)\}/gm);
  const names = [...lists].flatMap(([, list]) => list.match(/\b[A-Z][a-z]\w*/g) ?? []);
  return [
    `import type * as Old from "${file.replace(".d.ts", ".js")}";`,
    `import type * as New from "${specifier}";`,
    "type Within<Before extends After, After> = Before;",
    "export type Values = Within<keyof typeof Old, keyof typeof New>;",
    ...names.map((name) => {
      // The only generic type takes a request.
      const type = name === "Answer" ? 'Answer<{ do: "status" }>' : name;
      return `export type ${name} = Within<keyof Old.${type}, keyof New.${type}>;`;
    }),
  ].join("\n");
}

declareOld();
const programs = [];
for (const name of PACKAGES) {
  const { exports } = JSON.parse(readFileSync(join(old, name, "package.json"), "utf8"));
  for (const [path, { types }] of Object.entries(exports)) {
    const specifier = join(name, path);
    const program = `${specifier.replace("/", "-")}.mts`;
    writeFileSync(program, comparison(join(old, name, types), specifier));
    programs.push(program);
  }
}
tsc("--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "--types", "node", ...programs);
