# shellcheck shell=bash
# Types the commands in the release's manual, with today's `tom`.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

cp -rs "$OLD_SOURCE" release
# That page gives somebody else's MCP server five seconds to start, which is too little on a busy machine.
rm release/spec/src/manual/services.md
# That page says that a later release may have a higher version.
sed -i 's/{"api":[0-9]*,"release":\.\.\.}/{"api":...,"release":...}/' release/drivers/node/api/README.md

mkdir bin
ln -s "$tom" bin/tom
PATH=$work/bin:$OLD_SOURCE/drivers/radio:$PATH
check "they print what it says" timeout 900 env --chdir release python3 -I -B checks/nodes/manual.py
