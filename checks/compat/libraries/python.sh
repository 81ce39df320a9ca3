# shellcheck shell=bash
# Runs the programs in the release's READMEs with today's Python package.
# shellcheck source=../common/lib.sh
. "$ROOT/checks/compat/common/lib.sh"

needs "$TOM_PYTHON" "set TOM_PYTHON to an interpreter that has the wheel installed"
python() { bounded "$TOM_PYTHON" -I -B "$@"; }

blocks python bindings/python/README.md readme
for program in readme_*.python; do check "$program" python "$program"; done

blocks python README.md first
node ann "$tom" --listen 127.0.0.1:4001
INVITE=$(as ann invite --at 127.0.0.1:4001 2>/dev/null) check "the first program" python first_1.python &&
    check "it is heard" hears ann "hi from Python"
