/** The packed packages, installed into an empty project, with the lines of their READMEs. */

import assert from "node:assert/strict";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { launch, serve } from "./browsers.js";
import { folder, native, run, until } from "./helpers.js";

/** Every visitor downloads these. In bytes, gzipped. */
const MAX_MODULE = 600_000;
const MAX_REST_OF_DEMO = 36_000;

const WORKSPACE = resolve("bindings/js");

const project = folder();
await run("npm", ["pack", "--workspaces", "--pack-destination", project], { cwd: WORKSPACE });
const archives = (await readdir(project)).map((name) => join(project, name));
await writeFile(join(project, "package.json"), '{ "type": "module" }');
await run("npm", ["install", "--offline", ...archives], { cwd: project });

const tool = (name: string) => join(WORKSPACE, "node_modules/.bin", name);

async function readme(name: string, invite: string): Promise<string> {
  const text = await readFile(join(project, "node_modules", name, "README.md"), "utf8");
  return `const invite = "${invite}";\n${/```js\n(.*?)```/s.exec(text)?.[1]}\nconsole.log("proven");`;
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
    const [home, page, said] = [await native(t), await (await launch(t)).newPage(), [] as string[]];
    await writeFile(join(project, "main.js"), await readme(name, home.invite));
    await writeFile(join(project, "index.html"), '<!doctype html><script type="module" src="main.js"></script>');
    await run(tool("vite"), ["build"], { cwd: project });
    page.on("console", (line) => said.push(line.text()));
    await page.goto(await serve(t, join(project, "dist")));
    await until(() => said.includes("proven"));
    await home.hears("hi");
  });
}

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
