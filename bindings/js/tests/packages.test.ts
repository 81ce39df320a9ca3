/** The packed packages, installed into an empty project, with the lines of their READMEs. */

import assert from "node:assert/strict";
import { cp, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { type TestContext, test } from "node:test";
import { gzipSync } from "node:zlib";
import type { Browser, Page } from "playwright-core";
import { launch, serve } from "./browsers.js";
import { folder, native, run, start, until } from "./helpers.js";

/** Every visitor downloads these. In bytes, gzipped. */
const MAX_MODULE = 726_000;
const MAX_REST_OF_DEMO = 54_000;

const WORKSPACE = resolve("bindings/js");

const project = folder();
await run("npm", ["pack", "--workspaces", "--pack-destination", project], { cwd: WORKSPACE });
const archives = (await readdir(project)).map((name) => join(project, name));
await writeFile(join(project, "package.json"), '{ "type": "module" }');
await run("npm", ["install", "--offline", ...archives], { cwd: project });

const tool = (name: string) => join(WORKSPACE, "node_modules/.bin", name);

/** Both versions call their program `vite`, so `.bin` has only one. */
const VITES = {
  7: join(WORKSPACE, "node_modules/vite-7/bin/vite.js"),
  8: join(WORKSPACE, "node_modules/vite/bin/vite.js"),
};

/** The first example in a package's README after a heading. */
async function example(name: string, heading: string): Promise<string> {
  const text = await readFile(join(project, "node_modules", name, "README.md"), "utf8");
  return /```js\n(.*?)```/s.exec(text.slice(text.indexOf(heading)))?.[1] ?? "";
}

async function readme(name: string, invite: string): Promise<string> {
  return `const invite = "${invite}";\n${await example(name, "#")}\nconsole.log("proven");`;
}

async function writePage(script: string): Promise<void> {
  await writeFile(join(project, "main.js"), script);
  await writeFile(join(project, "index.html"), '<!doctype html><script type="module" src="main.js"></script>');
}

/** Opens a page with its own storage, and collects what it prints. */
async function visit(browser: Browser, url: string): Promise<{ page: Page; said: string[] }> {
  const page = await browser.newPage();
  const said: string[] = [];
  page.on("console", (line) => said.push(line.text()));
  page.on("pageerror", (error) => console.error(error));
  await page.goto(url);
  return { page, said };
}

async function startDevServer(t: TestContext, vite: string): Promise<string> {
  const words = [vite, project, "--host", "127.0.0.1", "--force"];
  const { lines } = start(t, process.execPath, words, { ...process.env, NO_COLOR: "1" });
  return until(() => /http:\S+/.exec(lines.join("\n"))?.[0]);
}

for (const name of ["tom-protocol", "tom-sdk"]) {
  test(`${name} passes publint and attw`, async () => {
    const archive = archives.find((path) => path.includes(name)) ?? "";
    await run(tool("publint"), ["--strict", archive]);
    await run(tool("attw"), ["--profile", "esm-only", "--no-definitely-typed", archive]);
  });

  test(`the lines in the README of ${name} prove a message in Node.js`, async (t) => {
    const home = await native(t);
    await writeFile(join(project, "main.js"), await readme(name, home.invite));
    assert.match((await run("node", ["main.js"], { cwd: project, timeout: 60_000 })).stdout, /proven/);
    await home.hears("hi");
  });

  test(`the lines in the README of ${name} prove a message in a page built with Vite`, async (t) => {
    const home = await native(t);
    await writePage(await readme(name, home.invite));
    await run(process.execPath, [VITES[8], "build"], { cwd: project });
    const { said } = await visit(await launch(t), await serve(t, join(project, "dist")));
    await until(() => said.includes("proven"));
    await home.hears("hi");
  });
}

for (const [version, vite] of Object.entries(VITES)) {
  test(`Vite ${version} serves the SDK from its dev server, and builds it for another origin`, async (t) => {
    const home = await native(t);
    const browser = await launch(t);
    await writePage(await readme("tom-sdk", home.invite));
    const developed = await visit(browser, await startDevServer(t, vite));
    await until(() => developed.said.includes("proven"));

    const built = join(project, "dist");
    await run(process.execPath, [vite, "build", "--base", await serve(t, built)], { cwd: project });
    const site = folder();
    await cp(join(built, "index.html"), join(site, "index.html"));
    const published = await visit(browser, await serve(t, site));
    await until(() => published.said.includes("proven"));
  });
}

test("the room in the README has under ten lines, joins two tabs, and notices one that is closed", async (t) => {
  const home = await native(t);
  const browser = await launch(t);
  const lines = await example("tom-sdk", "## A room");
  assert.ok(lines.trim().split("\n").length < 10);
  await writePage(`const invite = "${home.invite}";\n${lines}`);
  await run(process.execPath, [VITES[8], "build"], { cwd: project });
  const url = await serve(t, join(project, "dist"));
  const ann = await visit(browser, url);
  const ben = await visit(browser, url);
  const isGreeting = (line: string) => line.includes("says hello");
  await until(() => ben.said.find(isGreeting));
  const [bensAddress] = (await until(() => ann.said.find(isGreeting))).split(" ");
  await ben.page.close();
  await until(() => ann.said.includes(`${bensAddress} has left`));
});

test("the types compile without the library dom, and with it alone", async () => {
  await writeFile(join(project, "types.ts"), 'export * as raw from "tom-protocol"; export * as sdk from "tom-sdk";');
  const common = ["types.ts", "--strict", "--noEmit", "--module", "nodenext"];
  const nodeTypes = ["--types", "node", "--typeRoots", join(WORKSPACE, "node_modules/@types")];
  await run(tool("tsc"), [...common, "--lib", "es2023", ...nodeTypes], { cwd: project });
  await run(tool("tsc"), [...common, "--lib", "es2023,dom"], { cwd: project });
});

test("the build says what it installs and does, before it does so", async () => {
  const checkout = folder();
  for (const path of [".ci", "bindings/js/build", "bindings/js/package-lock.json"]) {
    await cp(path, join(checkout, path), { recursive: true });
  }
  const standIns = join(checkout, "bin");
  await mkdir(standIns);
  for (const name of ["npm", "rustc", "rustup", "cargo"]) {
    // With an empty sysroot, the build would find the sources that Debian installs in /lib.
    const script = `#!/bin/sh\necho "${checkout}"\necho "ran ${name}" >&2\n[ ${name} != cargo ]\n`;
    await writeFile(join(standIns, name), script, { mode: 0o700 });
  }
  const env = { ...process.env, PATH: `${standIns}:${process.env.PATH}` };
  const { stderr } = await run(join(checkout, "bindings/js/build"), { env }).catch((error) => error);
  assert.match(stderr, /installing .* npm.*\nran npm\n/);
  assert.match(stderr, /installing .* rust-src\nran rustup\n/);
  assert.match(stderr, /compiling the engine.*\nran cargo\n/);
});

async function gzippedSize(path: string): Promise<number> {
  return gzipSync(await readFile(path), { level: 9 }).length;
}

test("the module stays within its size", async (t) => {
  const size = await gzippedSize(join(project, "node_modules/tom-protocol/dist/tom.wasm"));
  t.diagnostic(`the module has ${size} bytes gzipped`);
  assert.ok(size <= MAX_MODULE, `${size} bytes gzipped are more than ${MAX_MODULE}`);
});

test("the rest of the demo page stays within its size", async (t) => {
  const names = (await readdir("examples/web/dist")).filter((name) => name !== "tom.wasm");
  const sizes = await Promise.all(names.map((name) => gzippedSize(join("examples/web/dist", name))));
  const total = sizes.reduce((sum, size) => sum + size);
  t.diagnostic(`the rest of the demo page has ${total} bytes gzipped`);
  assert.ok(total <= MAX_REST_OF_DEMO, `${total} bytes gzipped are more than ${MAX_REST_OF_DEMO}`);
});
