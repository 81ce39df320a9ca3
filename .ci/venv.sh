# Sourced by the scripts here, after build.sh: a Python with what the port in Python needs, in $VENV/bin/python.

VENV=$TARGET/conformance/venv
PYTHON=${PYTHON:-python3}

"$PYTHON" -c 'import sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null ||
  fail "Python 3.10 or newer is needed; name it: PYTHON=python3.12 $0"
if ! "$VENV/bin/python" -c 'import cryptography' 2>/dev/null; then
  rm -rf "$VENV"
  mkdir -p "$VENV"
  "$PYTHON" -m venv "$VENV" >"$VENV.log" 2>&1 || {
    cat "$VENV.log" >&2
    fail "no virtual environment can be made; on Debian: apt install python3-venv"
  }
  "$VENV/bin/pip" install --quiet --disable-pip-version-check -r conformance/ports/python/requirements.txt ||
    fail "the packages of conformance/ports/python/requirements.txt cannot be installed; see what pip says above"
fi
