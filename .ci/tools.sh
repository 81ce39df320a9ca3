# Sourced by the scripts here: pinned tools, installed on first use.
# They are kept outside the checkout, so that every clone on a machine shares them.

TOOLS=${TOM_TOOLS:-${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/tom-tools}

has_version() { [[ $("$1" --version 2>/dev/null) == *"$2" ]]; }

# in_turn PATH: waits until no other step installs into this path. Call it in a subshell, whose end releases the lock.
in_turn() {
  mkdir -p "$(dirname "$1")"
  exec 8>"$1.lock"
  if command -v flock >/dev/null; then flock 8; fi
}

# need_crate NAME VERSION [FLAGS...]: puts the program on the PATH, compiled by `cargo install FLAGS`.
need_crate() {
  local name=$1 version=$2 root=$TOOLS/$1-$2
  shift 2
  if ! has_version "$root/bin/$name" "$version"; then
    echo "compiling $name $version into $root" >&2
    # Optimising would take far longer than most tools ever run. OPT_LEVEL is for the others.
    CARGO_PROFILE_RELEASE_OPT_LEVEL=${OPT_LEVEL:-0} CARGO_PROFILE_RELEASE_LTO=off CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16 \
      cargo install --quiet --locked --force --root "$root" "$name@$version" "$@"
  fi
  PATH=$root/bin:$PATH
}

# fetch_conda PACKAGE VERSION [PROGRAM]: installs conda-forge's build into $TOOLS/PACKAGE-VERSION. Returns 1 if it cannot.
fetch_conda() (
  local root=$TOOLS/$1-$2
  in_turn "$root"
  [ -x "$root/bin/${3:-$1}" ] || {
    command -v micromamba >/dev/null &&
      timeout 600 micromamba create --quiet --yes --prefix "$root" --channel conda-forge "$1=$2" >&2
  }
)

# need_prebuilt NAME VERSION [FLAGS...]: as need_crate, but takes conda-forge's build if micromamba is installed.
need_prebuilt() {
  fetch_conda "$1" "$2" || true
  need_crate "$@"
}

# Puts `cargo cinstall` on the PATH. The program is not named after its crate, and conda-forge's comes with others.
need_cargo_c() {
  local version=0.10.19
  local root=$TOOLS/cargo-c-$version
  if ! fetch_conda cargo-c "$version" cargo-cinstall; then
    need_packages make make
    need_crate cargo-c "$version" --bin cargo-cinstall --features vendored-openssl
  fi
  mkdir -p "$root/alone"
  ln -sf ../bin/cargo-cinstall "$root/alone"
  PATH=$root/alone:$PATH
}

# Its version has several lines, which has_version cannot judge.
need_nextest() {
  local version=0.9.132
  fetch_conda cargo-nextest "$version" || need_crate cargo-nextest "$version"
  PATH=$TOOLS/cargo-nextest-$version/bin:$PATH
}

# Verifpal is under the GPL: run it, but never link it. It asks for a newer Rust than it needs.
need_verifpal() { OPT_LEVEL=1 need_crate verifpal 1.6.7 --ignore-rust-version; }

# need_venv FOLDER PIP_ARGUMENT...: a Python environment that has these packages.
need_venv() (
  local root=$1
  shift
  in_turn "$root"
  if ! "$root/bin/python" -m pip --version >/dev/null 2>&1; then
    "${PYTHON:-python3}" -m venv --clear "$root" || fail 'no virtual environment can be made; on Debian: apt install python3-venv'
  fi
  "$root/bin/pip" install --quiet --disable-pip-version-check "$@"
)

# need_pypi NAME VERSION: puts a program from PyPI on the PATH.
need_pypi() {
  local root=$TOOLS/$1-$2
  if ! "$root/bin/$1" --help >/dev/null 2>&1; then
    need_venv "$root/venv" "$1==$2"
    mkdir -p "$root/bin"
    ln -sf "../venv/bin/$1" "$root/bin/$1"
  fi
  PATH=$root/bin:$PATH
}

# unpack_packages PROGRAM PACKAGE...: puts a server from Debian on the PATH. Installing it would start a service.
unpack_packages() {
  local root=$TOOLS/$1
  PATH=$PATH:/usr/sbin:$root/usr/sbin:$root/usr/bin
  (
    in_turn "$root"
    if command -v "$1" >/dev/null; then exit; fi
    shift
    mkdir -p "$root"
    cd "$root"
    apt-get download -qq "$@" || { apt-get update -qq && apt-get download -qq "$@"; }
    for package in *.deb; do dpkg-deb --extract "$package" .; done
  )
}

# need_node VERSION: puts a Node.js of at least that version on the PATH, with npm. Returns 1 if there is none to be had.
need_node() {
  local root=$TOOLS/nodejs-22.22.3
  has_node() { printf 'v%s\n%s\n' "$1" "$(node --version 2>/dev/null)" | sort --version-sort --check=quiet; }
  if has_node "$1" && command -v npm >/dev/null; then return; fi
  [ -x "$root/bin/node" ] || echo "installing Node.js 22 into $root" >&2
  # Debian 12 has only 18, but its npm can fetch a newer one.
  if ! fetch_conda nodejs 22.22.3 node && need_packages npm npm; then
    npm install --global --prefix "$root" --loglevel error node@22.22.3 >&2 || true
  fi
  PATH=$root/bin:$PATH
  has_node "$1"
}

# Puts Node.js and the tools of bindings/js/package-lock.json on the PATH.
need_npm_tools() {
  need_node 20.19 || fail "this needs Node.js 20.19 or newer, with npm"
  (
    in_turn "$TARGET/node_modules"
    if [ bindings/js/node_modules/.package-lock.json -nt bindings/js/package-lock.json ]; then exit; fi
    echo 'installing the tools of package-lock.json from npm, into bindings/js/node_modules' >&2
    npm --prefix bindings/js ci --ignore-scripts --no-audit --no-fund --loglevel error
  )
  PATH=$PWD/bindings/js/node_modules/.bin:$PATH
}

# Puts cargo-zigbuild on the PATH, with the Zig that it links with.
need_zig() {
  local root=$TOOLS/zig-0.15.2
  need_venv "$root" ziglang==0.15.2 cargo-zigbuild==0.23.4
  PATH=$root/bin:$PATH
}

# Sets LLVM to the folder of an llvm-cov that matches the compiler: rustup's, or else Debian's. Needs bare.sh.
need_llvm() {
  local major
  major=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
  LLVM=$(dirname "$(rustc --print target-libdir)")/bin
  if ! [ -x "$LLVM/llvm-cov" ] && ! command -v "llvm-cov-$major" >/dev/null; then
    timeout 300 rustup component add llvm-tools 2>/dev/null || true
  fi
  if ! [ -x "$LLVM/llvm-cov" ]; then
    need_packages "llvm-cov-$major" "llvm-$major"
    LLVM=/usr/lib/llvm-$major/bin
  fi
}

OLD_TOM=$TOOLS/tom-$PREVIOUS_RELEASE

# Makes $OLD_TOM, the command of the previous release, from the git history. Needs build.sh and bare.sh.
# That takes minutes, so a packed binary in ../shared/compat is used if there is one.
need_release() (
  local packed=../shared/compat/tom-$PREVIOUS_RELEASE.zst source
  in_turn "$OLD_TOM"
  if [ -x "$OLD_TOM" ]; then return; fi
  if [ -f "$packed" ]; then
    need_packages zstd zstd
    zstd -dqf "$packed" -o "$OLD_TOM.part"
  else
    echo "compiling the release $PREVIOUS_VERSION into $OLD_TOM" >&2
    source=$(previous_source)
    CARGO_PROFILE_RELEASE_OPT_LEVEL=1 CARGO_PROFILE_RELEASE_LTO=off cargo build --quiet --release --locked \
      --manifest-path "$source/Cargo.toml" --target-dir "$TARGET/releases/target" -p tom --bin tom
    cp "$TARGET/releases/target/release/tom" "$OLD_TOM.part"
  fi
  chmod +x "$OLD_TOM.part"
  mv "$OLD_TOM.part" "$OLD_TOM"
)

OLD_GO=$TOOLS/go-client-$PREVIOUS_RELEASE

# Makes `chat` and `port` in $OLD_GO, the programs of the previous release's client in Go.
need_previous_go() (
  local source
  in_turn "$OLD_GO"
  if [ -x "$OLD_GO/chat" ] && [ -x "$OLD_GO/port" ]; then return; fi
  need_go
  source=$(previous_source)
  "$source/conformance/ports/go/build" "$OLD_GO"
)

need_go() {
  need_packages go golang-go
  [ -d /usr/share/gocode/src/golang.org/x/crypto ] || install_packages golang-golang-x-crypto-dev
}
