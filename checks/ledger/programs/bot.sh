#!/bin/sh
# The command of `tom bot`. It notes each message in the reader's output, and gives no answer.
# The file is opened first: if the bot is killed, its successor gets a new one.
exec >>output
text=$(cat)
# A bot that is killed while it writes leaves a part of the text, and does not confirm the message.
case $text in
  *!) printf 'handled %s %s %s\n' "$TOM_FROM" "${TOM_LATE:-0}" "$text" ;;
esac
