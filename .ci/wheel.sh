# Sourced by the scripts here, after build.sh and tools.sh.

WHEEL=${TOM_WHEEL:-$TARGET/wheel}

# Builds the wheel `tom-protocol` and installs it, alone, for $WHEEL/venv/bin/python.
install_wheel() {
  # Once for each run of the gate.
  if [ -n "${TOM_RUN:-}" ] && [ -e "$TOM_RUN/wheel" ]; then return; fi
  need_pypi maturin 1.16.0
  rm -rf "$WHEEL"
  mkdir -p "$WHEEL"
  # maturin asks for one package, which would compile most dependencies again with other features.
  # This wrapper builds as `build` does instead. A full run builds as users do.
  cat >"$WHEEL/cargo" <<'END'
#!/usr/bin/env bash
unset CARGO "${!PYO3_@}"
[ "$1" = rustc ] || exec cargo "$@"
exec cargo build --quiet --locked --workspace --example two_nodes --lib --message-format json-render-diagnostics
END
  chmod +x "$WHEEL/cargo"
  local maturin=(maturin build --quiet --manifest-path bindings/python/Cargo.toml --out "$WHEEL")
  if full; then "${maturin[@]}" --release; else CARGO=$WHEEL/cargo "${maturin[@]}" --compression-method stored; fi
  "${PYTHON:-python3}" -m venv "$WHEEL/venv"
  "$WHEEL/venv/bin/pip" install --quiet --disable-pip-version-check --no-index --find-links "$WHEEL" tom-protocol
  if [ -n "${TOM_RUN:-}" ]; then touch "$TOM_RUN/wheel"; fi
}
