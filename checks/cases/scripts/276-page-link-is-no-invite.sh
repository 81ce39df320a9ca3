#!/bin/bash
# The link of `tom invite --page` should work wherever an invite does.
# shellcheck source=pair.sh
. "$(dirname "$(readlink -f "$0")")/pair.sh"

start ann --no-lan
start ben --no-lan
link=$(t ann invite --page https://example.org/chat/ 2>/dev/null)
deliver 5 ben "$link" hello || verdict 1 "the link is no recipient"
deliver 5 cat --listen 127.0.0.1:0 --join "$link" "$(t ann id)" hello || verdict 1 "--join refuses the link"
verdict 0 "both messages are proven"
