# shellcheck shell=bash
# Runs the programs in the release's READMEs, and its example chat, with today's npm packages.
# shellcheck source=../common/javascript.sh
. "$ROOT/checks/compat/common/javascript.sh"

# within BEFORE BLOCK AFTER: runs a block between the lines that it leaves to the reader.
within() {
    cat <(echo "$1") "$2" <(echo "${3:-}") >program.js
    javascript program.js
}

node ann "$tom" --listen 127.0.0.1:4001
node ben "$tom" --listen 127.0.0.1:4002
INVITE=$(as ann invite --at 127.0.0.1:4001 2>/dev/null)
export INVITE
given='const invite = process.env.INVITE, folder = "ben";'
blocks js README.md first
blocks js bindings/js/tom-protocol/README.md protocol
blocks js bindings/js/tom-sdk/README.md sdk
blocks ts bindings/js/tom-sdk/README.md sdk

check "the first program" javascript first_1.js && check "it is heard" hears ann "hi from JavaScript"
check "tom-protocol" within "$given" protocol_1.js && check "it is heard" hears ann hi
check "tom-sdk" within "$given" sdk_1.js && check "it is heard" hears ann hi
check "attach" within "$given" sdk_3.js && check "it is heard" hears ann hi

check "a topic" within "$given"'
    import { connect } from "tom-sdk";
    const tom = await connect(invite);
    const other = await connect(invite);
    const theirs = await other.subscribe("news");
    (async () => {
      for await (const { text } of theirs) process.exit(text === "hello" ? 0 : 1);
    })();' sdk_1.ts

check "a service" within "$given"'
    import { connect } from "tom-sdk";
    const worker = await connect(invite);
    const client = await connect(invite);' sdk_2.ts '
    process.exit(new TextDecoder().decode(reply) === "49" ? 0 : 1);'

# shellcheck disable=SC2016  # JavaScript expands it
check "a room" within "$given" sdk_2.js '
    const other = await connect(invite);
    await other.room("lobby", {
      secret: "a long secret that nobody can guess",
      onMessage: ({ text }) => process.exit(text === `hello, ${other.address}` ? 0 : 1),
    });'

cp "$OLD_SOURCE/bindings/js/examples/chat.js" .
chats() { javascript chat.js --listen 127.0.0.1:0 --join "$INVITE" <<<"from the chat" | grep -x delivered; }
check "the chat" chats && check "it is heard" hears ann "from the chat"
