import { connect, type Tom } from "tom-sdk";
import * as vscode from "vscode";
import { Chat } from "./chat.js";
import { addSdk } from "./sdk.js";

const REFRESH_MS = 500;

const setting = (name: string) => vscode.workspace.getConfiguration("tom").get<string>(name) || undefined;
const complain = (error: Error) => void vscode.window.showErrorMessage(`ToM: ${error.message}`);

/** The node starts only when it is first used. */
let running: Promise<[Tom, Chat]> | undefined;

function node({ globalStorageUri }: vscode.ExtensionContext): Promise<[Tom, Chat]> {
  running ??= connect([], { data: globalStorageUri.fsPath, name: setting("name") }).then(
    (tom) => [tom, new Chat(tom)],
    (error) => {
      // Another window may have the node, and close later.
      running = undefined;
      throw error;
    },
  );
  return running;
}

async function showPanel(context: vscode.ExtensionContext, view: vscode.WebviewView): Promise<void> {
  const [{ webview }, [, chat]] = [view, await node(context)];
  const url = (name: string) => webview.asWebviewUri(vscode.Uri.joinPath(context.extensionUri, name));
  webview.options = { enableScripts: true, localResourceRoots: [context.extensionUri] };
  webview.html = `<!doctype html>
    <meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src ${webview.cspSource}; style-src ${webview.cspSource}">
    <link rel="stylesheet" href="${url("panel.css")}"><script type="module" src="${url("panel.js")}"></script>`;
  webview.onDidReceiveMessage(({ to, text }) => chat.send(to, text).catch(complain));
  const timer = setInterval(async () => view.visible && webview.postMessage(await chat.view()), REFRESH_MS);
  view.onDidDispose(() => clearInterval(timer));
}

export function activate(context: vscode.ExtensionContext): void {
  const command = (name: string, run: () => Promise<unknown>) =>
    vscode.commands.registerCommand(name, () => run().catch(complain));
  context.subscriptions.push(
    vscode.window.registerWebviewViewProvider("tom.panel", {
      resolveWebviewView: (view) => showPanel(context, view).catch(complain),
    }),
    command("tom.join", async () => {
      const invite = await vscode.window.showInputBox({
        prompt: "An invite, as `tom invite` prints it",
        placeHolder: "tom://…",
      });
      if (invite) await (await node(context))[0].join(invite);
    }),
    command("tom.invite", async () => vscode.env.clipboard.writeText(await (await node(context))[0].invite())),
    command("tom.addSdk", () => addSdk(context.extensionPath)),
    vscode.lm.registerMcpServerDefinitionProvider("tom", {
      provideMcpServerDefinitions: () => [
        new vscode.McpStdioServerDefinition("tom mcp", setting("command") ?? "tom", ["mcp"]),
      ],
    }),
  );
}

export async function deactivate(): Promise<void> {
  await (await running)?.[0].close();
}
