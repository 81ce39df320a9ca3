/** What the parts of the extension tell each other. */

export type Message = { claim: true } | { role: string } | { status: true } | { join: string };

export const tell = <Answer>(message: Message): Promise<Answer> => chrome.runtime.sendMessage(message);

/** The title of the action in a tab whose site has made the claim. Nothing proves it. */
export const CLAIM = "This site says that it uses ToM";
