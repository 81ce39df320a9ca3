/** The editor extension, in code-server. */

import assert from "node:assert/strict";
import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { launch } from "./browsers.js";
import { folder, native, run, start, TOM, until } from "./helpers.js";

const EDITOR = process.env.TOM_EDITOR ?? "code-server";
const EXTENSION = process.env.TOM_EDITOR_EXTENSION ?? "examples/vscode/dist";
const URL = "http://127.0.0.1:8080";

test("its panel chats, its command adds a working example, and it offers `tom mcp`", async (t) => {
  const [home, data, project] = [await native(t), folder(), folder()];
  await cp(EXTENSION, join(data, "extensions/tom-protocol.tom-0.8.0"), { recursive: true });
  for (const [scope, settings] of Object.entries({
    Machine: { "tom.command": TOM, "tom.name": "Editor" },
    User: { "workbench.startupEditor": "none" },
  })) {
    await mkdir(join(data, scope));
    await writeFile(join(data, scope, "settings.json"), JSON.stringify(settings));
  }
  const flags = [
    "--auth",
    "none",
    "--disable-telemetry",
    "--disable-update-check",
    "--disable-workspace-trust",
    "--user-data-dir",
    data,
  ];
  const env = {
    ...process.env,
    HOME: data,
    TOM_DATA: folder(),
    npm_config_offline: "true",
    PATH: `${dirname(EDITOR)}:${process.env.PATH}`,
  };
  const { lines } = start(t, EDITOR, [...flags, "--extensions-dir", join(data, "extensions"), project], env);
  await until(() => lines.some((line) => line.includes("listening on")));
  const page = await (await launch(t)).newPage({ viewport: { width: 1_100, height: 620 } });
  page.setDefaultTimeout(60_000);
  await page.goto(`${URL}/?folder=${project}`);

  async function command(title: string): Promise<void> {
    // Keys that go to the panel's frame do not reach the editor.
    await page.locator(".part.editor").click();
    await page.keyboard.press("F1");
    await page.locator(".quick-input-box input").fill(`>${title}`);
    await page.locator(".quick-input-list").getByText(title).first().click();
  }

  await page.getByRole("tab", { name: "ToM" }).click();
  const panel = page.frameLocator("iframe.webview").frameLocator("#active-frame");
  await panel.getByText("No link").waitFor();
  await command("Join by an Invite");
  await page.getByPlaceholder("tom://").fill(home.invite);
  await page.keyboard.press("Enter");
  await panel.getByText(/Home .*direct/).click();
  await panel.getByLabel("Message").fill("from the editor");
  await page.keyboard.press("Enter");
  await panel.getByText("you → Home: delivered").waitFor();
  await home.sends((await home.hears("from the editor")).from, "<b>to the editor</b>");
  await panel.getByText("<b>to the editor</b>Home → you").waitFor();

  await command("Add the SDK and an Example");
  await page.getByRole("tab", { name: "hello-tom.mjs" }).waitFor();
  assert.match(await readFile(join(project, "package.json"), "utf8"), /tom-sdk/);
  assert.match((await run("node", ["hello-tom.mjs"], { cwd: project })).stdout, /Ann reads: hello\nBen has the proof/);
  await page.screenshot({ path: `${process.env.TOM_SCREENSHOTS}/editor.png` });

  await command("MCP: List Servers");
  await page.locator(".quick-input-list").getByText("tom mcp").click();
  await page.locator(".quick-input-list").getByText("Start Server").click();
  await page.getByText(/Discovered\s\d+\stools/).waitFor();
});
