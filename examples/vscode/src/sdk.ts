/** Adds the SDK and an example to the open project. The packages come with the extension, so no registry is needed. */

import { execFile } from "node:child_process";
import { constants, copyFile, cp, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import * as vscode from "vscode";

const EXAMPLE = "hello-tom.mjs";

const unlessThere = (error: NodeJS.ErrnoException) => (error.code === "EEXIST" ? undefined : Promise.reject(error));

export async function addSdk(extension: string): Promise<void> {
  const folders = vscode.workspace.workspaceFolders ?? [];
  const folder = folders.length > 1 ? await vscode.window.showWorkspaceFolderPick() : folders[0];
  if (!folder) throw new Error("Open a folder first.");
  const project = folder.uri.fsPath;
  await cp(join(extension, "packages"), join(project, "vendor"), { recursive: true, force: false });
  // Without one, npm would install into a project further up.
  await writeFile(join(project, "package.json"), "{}\n", { flag: "wx" }).catch(unlessThere);
  await copyFile(join(extension, EXAMPLE), join(project, EXAMPLE), constants.COPYFILE_EXCL).catch(unlessThere);
  const packages = (await readdir(join(extension, "packages"))).map((name) => `./vendor/${name}`);
  const options = { cwd: project, shell: process.platform === "win32" };
  await vscode.window.withProgress(
    { location: vscode.ProgressLocation.Notification, title: "Installing tom-sdk" },
    () => promisify(execFile)("npm", ["install", "--no-audit", "--no-fund", ...packages], options),
  );
  await vscode.window.showTextDocument(vscode.Uri.file(join(project, EXAMPLE)));
}
