# shellcheck shell=bash
# Builds wizefs. Every job loads this file first.

source scripts/lib/packages.sh

export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-${XDG_CACHE_HOME:-${HOME:?}/.cache}/wizefs-target}"
wizefs="$CARGO_TARGET_DIR/release/wizefs"
rust_needed=1.100
own_packages=(wizefs wizefs-{fs,ledger})
for manifest in crates/*/Cargo.toml; do
    [ "$manifest" = crates/tidy/Cargo.toml ] || own_packages+=("wizefs-$(basename "${manifest%/*}")")
done

say() { printf '%s\n' "$*"; }
die() { printf 'start.sh: %s\n' "$*" >&2; exit 1; }
has() { command -v "$1" >/dev/null 2>&1; }
has_fuse() { [ -r /dev/fuse ] && [ -w /dev/fuse ]; }

# For `wizefs --version`. Without git, the caller may name the commit.
if [ -z "${WIZEFS_COMMIT:-}" ] && [ -e .git ]; then
    WIZEFS_COMMIT=$(git describe --always --dirty --abbrev=8 --exclude '*' 2>/dev/null) || true
fi
export WIZEFS_COMMIT="${WIZEFS_COMMIT:-}"

# Prepare a build. The argument is `build`, or the job whose packages are needed as well: `release`, `lint`, `test`, `all_tests`
# or `campaigns`.
prepare() {
    install_missing "$1"
    find_rust
    use_rocksdb
    claim_target_folder
    [ "$1" = build ] || skip_python_shim
    # For jemalloc's Makefile, which otherwise builds a second library and debug information that wizefs does not use.
    export MAKEFLAGS="${MAKEFLAGS:-} C_OBJS= EXTRA_CFLAGS=-g0"
}

# cargo compares only file times. So it would reuse whatever another checkout has built into the same folder, also from other code.
claim_target_folder() {
    local note="$CARGO_TARGET_DIR/checkout"
    if [ -e "$note" ] && [ "$(cat "$note")" != "$(pwd -P)" ]; then
        take_file_times_of "$(cat "$note")" ||
            die "another checkout has built into $CARGO_TARGET_DIR: set CARGO_TARGET_DIR to a new folder"
    fi
    mkdir -p "$CARGO_TARGET_DIR"
    pwd -P >"$note"
}

# A file that is the same in the other checkout gets its time, so cargo judges it as it would there. Every other file counts as new,
# and so does one that compiles the path of its checkout into a test.
take_file_times_of() {
    local file
    while IFS= read -r -d '' file; do
        if cmp -s "$file" "$1/$file"; then touch -r "$1/$file" "$file"; else touch "$file"; fi || return 1
    done < <(find_sources -print0)
    find_sources -name '*.rs' -exec grep -lZF CARGO_MANIFEST_DIR {} + | xargs -0 -r touch
}

find_sources() {
    find . \( -name .git -o -name node_modules -o -name target -o -path "./${CARGO_TARGET_DIR#"$PWD"/}" \) -prune -o -type f "$@"
}

find_rust() {
    has cargo || PATH="${CARGO_HOME:-$HOME/.cargo}/bin:$PATH"
    has cargo || die "Rust $rust_needed or newer is missing: see https://rustup.rs"
    local version
    version=$(rustc --version | cut -d' ' -f2)
    [ "$(printf '%s\n' "$rust_needed" "$version" | sort -V | head -n 1)" = "$rust_needed" ] ||
        die "Rust $version is too old, $rust_needed or newer is needed: rustup update stable"
}

# The tests start Python thousands of times, and pyenv's shim takes five times as long as Python itself.
skip_python_shim() {
    [[ "$(command -v python3)" == */shims/* ]] || return 0
    PATH="$(python3 -c 'import os, sys; print(os.path.dirname(sys.executable))'):$PATH"
}

# Build RocksDB once, apart from cargo, because the crate's own build takes several times as long.
use_rocksdb() {
    [ -z "${ROCKSDB_LIB_DIR:-}" ] || return 0
    compgen -G "$CARGO_TARGET_DIR/rocksdb/*/librocksdb.a" >/dev/null ||
        say "building RocksDB and wizefs; the first time this takes 12 to 25 minutes on two cores"
    ROCKSDB_LIB_DIR=$(packaging/rocksdb.sh "$CARGO_TARGET_DIR/rocksdb") || die "RocksDB cannot be built"
    export ROCKSDB_LIB_DIR ROCKSDB_STATIC=1
    link_runtimes_statically
}

# The program then needs only glibc. The crate and Rust ask for the shared libraries of C++ and of unwinding, but the linker looks
# into the folder of RocksDB first.
link_runtimes_statically() {
    [ ! -e "$ROCKSDB_LIB_DIR/libgcc_s.so" ] || return 0
    local library
    library=$(g++ -print-file-name=libstdc++.a)
    [ -e "$library" ] || return 0
    ln -sf "$library" "$ROCKSDB_LIB_DIR/libstdc++.a"
    echo 'INPUT(-lgcc_eh -lgcc)' >"$ROCKSDB_LIB_DIR/libgcc_s.so"
}

build() { cargo build --release --locked; }

# The options of cargo for lints and tests.
cargo_options=(--release --locked)

# From here on, tests use the program and the libraries of `build`, and only their own code is compiled with less optimisation.
use_release_build() {
    export WIZEFS_RUSTC_WRAPPER="${RUSTC_WRAPPER:-}" RUSTC_WRAPPER="$PWD/scripts/lib/rustc.sh"
}

# From here on, leave our own packages unoptimised, and compile only what has changed. The other crates are those of the
# ordinary build. The unoptimised program goes into a separate folder, so that nobody uses it by mistake.
use_quick_build() {
    local package setting
    for package in "${own_packages[@]}"; do
        for setting in opt-level=0 incremental=true codegen-units=256; do
            cargo_options+=(--config "profile.release.package.$package.$setting")
        done
    done
    cargo_options+=(--target-dir "$CARGO_TARGET_DIR/quick")
    export CARGO_BUILD_BUILD_DIR="$CARGO_TARGET_DIR"
    wizefs="${WIZEFS_BIN:-$CARGO_TARGET_DIR/quick/release/wizefs}"
}

# Print a value of `wizefs status --json`, which is one line without spaces between its tokens.
status_field() { "$wizefs" status --json "${@:2}" | sed -n "s/.*\"$1\":\"\\([^\"]*\\)\".*/\\1/p"; }

# Set $root to an empty folder. When this shell ends, the node is stopped and the folder is removed.
temporary_root() {
    root=$(mktemp -d "${TMPDIR:-/tmp}/wizefs-root-XXXXXX")
    trap '[ ! -S "$root/node.sock" ] || "$wizefs" --root "$root" stop --quiet; rm -rf "$root"' EXIT
}
