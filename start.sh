#!/usr/bin/env bash
# Builds wizefs, and runs it, its tests or its benchmarks: ./start.sh [JOB]
#   ./start.sh          builds wizefs, creates and mounts the bucket `docs`, and prints where it is
#   ./start.sh cluster  three nodes with one history on this machine, and what to try
#   ./start.sh check    checks format and lints, and runs the tests that need neither a mount nor RocksDB
#   ./start.sh test     runs all checks, as CI does; with a word, only the tests whose names contain it
#   ./start.sh env      prints the settings for cargo by hand: eval "$(./start.sh env)"
#   ./start.sh ui       builds the interface from ui/src: run it after changes there, and after a merge; needs Node.js 20
#   ./start.sh ui-test  runs the journeys in a real browser, and saves pictures of each screen
#   ./start.sh desktop  builds the window for the interface and its Debian package, and tries it on a virtual screen
#   ./start.sh bench    runs a quick round of each benchmark
#   ./start.sh figures  measures the ledger for docs/PERFORMANCE.md: a million transactions, 100,000 mounted files; some minutes
#   ./start.sh soak     runs an hour of load, fsx and kills, and other tests at full size; WIZEFS_SOAK_MINUTES sets the time
#   ./start.sh deb      builds the Debian package, and prints its path
#   ./start.sh systemd  boots a Debian with the package in a container, and tests its units and fstab; some minutes
#   ./start.sh docker   builds the container and runs the node in it
# It can be run again at any time. It installs missing packages through apt if it may, and names them otherwise.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-${XDG_CACHE_HOME:-${HOME:?}/.cache}/wizefs-target}"
wizefs="$CARGO_TARGET_DIR/release/wizefs"
rust_needed=1.95

say() { printf '%s\n' "$*"; }
die() { printf 'start.sh: %s\n' "$*" >&2; exit 1; }
has() { command -v "$1" >/dev/null 2>&1; }

# RocksDB's bindings are generated with libclang, which has no program to look for.
has_libclang() {
    local found
    found=$(compgen -G "${LIBCLANG_PATH:-/usr/lib/llvm-*/lib}/libclang*.so*" || compgen -G '/usr/lib/*/libclang*.so*' || true)
    [ -n "$found" ] && has clang
}

# Print the missing packages that the given job needs.
missing_packages() {
    has fusermount3 || echo fuse3
    has g++ || echo g++
    has cc || echo gcc
    has make || echo make
    has_libclang || echo clang libclang-dev
    if [ "$1" = desktop ]; then
        pkg-config --exists webkit2gtk-4.1 2>/dev/null || echo libwebkit2gtk-4.1-dev
        has Xvfb && has wmctrl && has openbox && has dbus-daemon || echo xvfb wmctrl openbox dbus-daemon
        /usr/bin/python3 -c 'import dbus, gi' 2>/dev/null || echo python3-dbus python3-gi
    fi
    [ "$1" = test ] || return 0
    has git || echo git
    has python3 || echo python3
    python3 -c 'import cryptography' 2>/dev/null || /usr/bin/python3 -c 'import cryptography' 2>/dev/null || echo python3-cryptography
    python3 -c 'import venv, ensurepip' 2>/dev/null || echo python3-venv
    has age || echo age
    has cadaver || echo cadaver
    has curl || echo curl
    has openssl || echo openssl
    has rsync || echo rsync
    has bindfs || echo bindfs
    has gocryptfs || echo gocryptfs
    has sqlite3 || echo sqlite3
    has strace || echo strace
    has zip || echo zip
    has unzip || echo unzip
    has 7z || echo p7zip-full
    has bsdtar || echo libarchive-tools
    has umount || echo mount
    has setfacl || echo acl
    has mkfs.xfs || echo xfsprogs
    has mkfs.btrfs || echo btrfs-progs
    has node || echo nodejs npm
    has chromium || echo chromium
    # pjdfstest is linked with this library.
    [ -e /usr/include/sys/acl.h ] || echo libacl1-dev
    has findmnt || echo util-linux
}

install_missing() {
    local packages as_root
    packages=$(missing_packages "$1" | tr '\n' ' ')
    [ -z "$packages" ] && return 0
    has apt-get || die "these are missing, and there is no apt-get to install them: $packages"
    if [ "$(id -u)" = 0 ]; then
        as_root=()
    elif has sudo && { sudo -n true 2>/dev/null || [ -t 0 ]; }; then
        as_root=(sudo)
    else
        die "these are missing; as root: apt-get install -y $packages"
    fi
    say "installing: $packages"
    "${as_root[@]}" apt-get update -q
    # shellcheck disable=SC2086 # one word for each package
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends $packages
}

# Prepare a build. The argument is `build`, or `test` to prepare what the tests need as well.
prepare() {
    install_missing "$1"
    find_rust
    use_rocksdb
    # For jemalloc's Makefile, which otherwise builds a second library and debug information that wizefs does not use.
    export MAKEFLAGS="${MAKEFLAGS:-} C_OBJS= EXTRA_CFLAGS=-g0"
}

find_rust() {
    has cargo || PATH="${CARGO_HOME:-$HOME/.cargo}/bin:$PATH"
    has cargo || die "Rust $rust_needed or newer is missing: see https://rustup.rs"
    local version
    version=$(rustc --version | cut -d' ' -f2)
    [ "$(printf '%s\n' "$rust_needed" "$version" | sort -V | head -n 1)" = "$rust_needed" ] ||
        die "Rust $version is too old, $rust_needed or newer is needed: rustup update stable"
}

# Build RocksDB once, apart from cargo, because the crate's own build takes several times as long.
use_rocksdb() {
    [ -z "${ROCKSDB_LIB_DIR:-}" ] || return 0
    compgen -G "$CARGO_TARGET_DIR/rocksdb/*/librocksdb.a" >/dev/null ||
        say "building RocksDB and wizefs; the first time this takes about 11 minutes on two cores"
    ROCKSDB_LIB_DIR=$(packaging/rocksdb.sh "$CARGO_TARGET_DIR/rocksdb") || die "RocksDB cannot be built"
    export ROCKSDB_LIB_DIR ROCKSDB_STATIC=1
}

build() { cargo build --release --locked; }

# Run a job of cargo with our own packages unoptimised, so that it compiles only what has changed. The other crates are those of
# the ordinary build. The unoptimised program goes into a separate folder, so that nobody uses it by mistake.
quickly() {
    local package setting settings=()
    for package in wizefs wizefs-{cluster,fs,ledger,zip}; do
        for setting in opt-level=0 incremental=true codegen-units=256; do
            settings+=(--config "profile.release.package.$package.$setting")
        done
    done
    CARGO_BUILD_BUILD_DIR="$CARGO_TARGET_DIR" \
        cargo "$1" "${settings[@]}" --release --locked --target-dir "$CARGO_TARGET_DIR/quick" "${@:2}"
}

# Print the settings for calling cargo by hand. Without them, cargo would build RocksDB again, in the slow way.
print_env() {
    prepare build >&2
    printf 'export %s=%q\n' CARGO_TARGET_DIR "$CARGO_TARGET_DIR" ROCKSDB_LIB_DIR "$ROCKSDB_LIB_DIR" ROCKSDB_STATIC 1
}

# Print a value of `wizefs status --json`, which is one line without spaces between its tokens.
status_field() { "$wizefs" status --json "${@:2}" | sed -n "s/.*\"$1\":\"\\([^\"]*\\)\".*/\\1/p"; }

answers() {
    local host="${1%:*}" port="${1##*:}" line
    exec 3<>"/dev/tcp/$host/$port" || return 1
    printf 'GET /healthz HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$1" >&3
    IFS= read -r line <&3
    exec 3>&-
    case "$line" in *" 200 "*) return 0 ;; *) return 1 ;; esac
}

up() {
    prepare build
    [ -r /dev/fuse ] && [ -w /dev/fuse ] || die "/dev/fuse is missing or closed to $(id -un): modprobe fuse, or in a container --device /dev/fuse"
    build
    local root folder rest grpc
    root="${WIZEFS_ROOT:-$HOME/.local/share/wize/fs}"
    folder="$root/mnt/docs"
    [ -e "$root/buckets/docs/wizefs.conf" ] || "$wizefs" create docs --quiet
    mountpoint -q "$folder" 2>/dev/null || "$wizefs" mount docs --quiet
    rest=$(status_field rest)
    grpc=$(status_field grpc)
    say ""
    say "folder   $folder"
    if [ -n "$rest" ] && answers "$rest"; then
        say "REST     http://$rest/healthz answers"
    else
        say "REST     off"
    fi
    say "gRPC     ${grpc:-off}"
    say "program  $wizefs"
    say ""
    say "try:     cp README.md $folder/"
    say "         $wizefs sync && $wizefs log docs"
    say "         $wizefs verify docs"
    say "to end:  $wizefs unmount docs"
}

# Three nodes, each with a root of its own below $WIZEFS_CLUSTER, that reach one another on loopback.
run_cluster() {
    prepare build
    build
    local top="${WIZEFS_CLUSTER:-$HOME/.local/share/wize/cluster}" port=11000 name line
    for name in office lab vault; do
        # The addresses are in node.conf, so that a node has them again when a later command starts it.
        (umask 077 && mkdir -p "$top/$name")
        [ -e "$top/$name/node.conf" ] ||
            printf '{"listen": "off", "grpc-listen": "off", "key-listen": "127.0.0.1:%s"}\n' "$port" >"$top/$name/node.conf"
        port=$((port + 1))
        if [ "$name" = office ] || grep -q peer-listen "$top/$name/node.conf"; then
            # In the root of a cluster, any command starts the node.
            "$wizefs" --root "$top/$name" status --json >/dev/null
        else
            line=$("$wizefs" --root "$top/office" invite --as office --at 127.0.0.1:0 --quiet)
            "$wizefs" --root "$top/$name" join "${line#wizefs join }" --as "$name" --quiet
        fi
    done
    # A node can be lost only when all three have a vote.
    local deadline=$((SECONDS + 60))
    until [ "$("$wizefs" --root "$top/office" nodes | grep -cE '(master|voter) +(this one|reachable)')" = 3 ]; do
        [ $SECONDS -lt $deadline ] || die "the nodes do not find one another: see $top/office/node.log"
        sleep 0.2
    done
    say ""
    "$wizefs" --root "$top/office" nodes
    say ""
    say "try:     alias office='$wizefs --root $top/office' lab='$wizefs --root $top/lab' vault='$wizefs --root $top/vault'"
    say "         office create docs; office put README.md docs; lab log"
    say "         curl -XPOST localhost:11000/key -d '{\"user1\": \"batman\"}'; curl 'localhost:11001/key/user1?level=linearizable'"
    say "         kill -9 \$(cat $top/office/node.lock); lab create notes; lab nodes; office nodes"
    say "to end:  office stop; lab stop; vault stop; rm -r $top"
}

failed=()
step() {
    local name="$1"
    shift
    printf '\n== %s\n' "$name"
    local start=$SECONDS
    if "$@"; then
        say "== $name: ok, $((SECONDS - start)) s"
    else
        say "== $name: FAILED, $((SECONDS - start)) s"
        failed+=("$name")
    fi
}

# Print the processes of this build and the mounts of wizefs, one per line.
left_behind() {
    local exe
    for exe in /proc/[0-9]*/exe; do
        case "$(readlink "$exe" 2>/dev/null)" in
        "$CARGO_TARGET_DIR"/*) echo "process ${exe//[!0-9]/}" ;;
        esac
    done
    awk '$3 == "fuse.wizefs" { print "mount", $2 }' /proc/self/mounts
}

nothing_left_behind() {
    local new
    new=$(comm -13 <(sort <<<"$1") <(left_behind | sort))
    [ -z "$new" ] || { say "left behind:" "$new"; return 1; }
}

# Install test suites for file systems that others wrote. The versions are fixed, so that the tests do not change by themselves.
install_suites() {
    local suite
    for suite in pjdfstest@0.2.2 fsx@0.3.2; do
        [ -x "$CARGO_TARGET_DIR/tools/bin/${suite%@*}" ] ||
            cargo install --quiet --locked --root "$CARGO_TARGET_DIR/tools" --target-dir "$CARGO_TARGET_DIR/tools/build" "$suite" ||
            return 1
    done
}

# Install schemathesis, which tests every route in the node's OpenAPI document.
install_schemathesis() {
    local folder="$CARGO_TARGET_DIR/tools/schemathesis"
    [ ! -x "$folder/bin/schemathesis" ] || return 0
    if ! python3 -m venv "$folder" || ! "$folder/bin/pip" install -q schemathesis==4.32.5; then
        say "SKIPPED: schemathesis cannot be installed: python3-venv or the package registry is missing"
        rm -rf "$folder"
    fi
}

# Install gRPC clients that others wrote, in a separate Python environment. The versions are fixed.
install_clients() {
    local python="$CARGO_TARGET_DIR/tools/python"
    "$python/bin/python3" -c 'import grpc_reflection' 2>/dev/null && return 0
    # Debian has the module venv in a separate package. Without it, Python cannot create an environment.
    rm -rf "$python"
    if ! { python3 -m venv "$python" || /usr/bin/python3 -m venv "$python"; } 2>/dev/null; then
        say "SKIPPED: no Python with venv (apt-get install python3-venv)"
        rm -rf "$python"
    elif ! "$python/bin/pip" install -q --disable-pip-version-check \
        grpcio==1.85.3 grpcio-reflection==1.85.1 grpcio-health-checking==1.85.1 protobuf==7.36.2; then
        say "SKIPPED: grpcio cannot be installed from PyPI"
        rm -rf "$python"
    fi
}

# src/grpc contains the code that is generated from proto/, so that a build does not need the compiler.
check_generated() {
    cargo run -q --locked --manifest-path proto/Cargo.toml --target-dir "$CARGO_TARGET_DIR/tools/proto" -- --check
}

# Why the interface cannot be built or tested here; nothing if it can.
ui_lacks() {
    if ! has node || ! has npm; then
        echo "Node.js and npm are missing (apt-get install nodejs npm)"
    elif [ "$(node -p 'process.versions.node.split(".")[0]')" -lt 20 ]; then
        echo "Node.js is older than 20"
    elif [ ui/node_modules/.package-lock.json -nt ui/package-lock.json ]; then
        return 0
    elif ! { cd ui && npm ci --ignore-scripts --no-audit --no-fund --silent; } >&2; then
        echo "the npm registry does not answer"
    fi
}

# ui/dist holds what ui/src makes, so that nobody who builds needs Node.js. It is built into an empty folder, because files that
# are left over would not be noticed.
check_ui() {
    local reason built="$CARGO_TARGET_DIR/ui-dist"
    reason=$(ui_lacks)
    [ -z "$reason" ] || { say "SKIPPED: $reason"; return 0; }
    rm -rf "$built"
    (cd ui && npx tsc && npx oxlint && node build.mjs "$built" && node --test test/unit/*.test.mjs) &&
        diff -r "$built" ui/dist || { say "ui/dist differs from what ui/src makes: ./start.sh ui"; return 1; }
}

build_ui() {
    local reason address dir
    reason=$(ui_lacks)
    [ -z "$reason" ] || die "$reason"
    prepare build
    build
    # The types of requests and replies come from the node itself.
    dir=$(mktemp -d "${TMPDIR:-/tmp}/wizefs-ui-XXXXXX")
    "$wizefs" --root "$dir" node --listen 127.0.0.1:0 --grpc-listen off --quiet
    address=$(status_field rest --root "$dir")
    (cd ui && node build.mjs --types "http://$address/openapi.json") || die "the interface cannot be built"
    "$wizefs" --root "$dir" stop --quiet
    rm -rf "$dir"
    build
}

# People's ways through the interface, in a real browser and against a real node.
test_ui() {
    local reason
    reason=$(ui_lacks)
    has chromium || reason="chromium is missing (apt-get install chromium)"
    [ -z "$reason" ] || { say "SKIPPED: $reason"; return 0; }
    (cd ui && WIZEFS="$wizefs" WIZEFS_PICTURES="$CARGO_TARGET_DIR/ui" node --test test/*.test.mjs) &&
        say "pictures of each screen: $CARGO_TARGET_DIR/ui"
}

# The window is not in the workspace, because it needs WebKitGTK. Clippy runs as its compiler, so its dependencies are compiled once.
test_desktop() {
    local target="$CARGO_TARGET_DIR/tools/desktop" job
    (install_missing desktop) && cargo fmt --check --manifest-path desktop/Cargo.toml || return 1
    for job in test build; do
        RUSTC_WORKSPACE_WRAPPER=clippy-driver CLIPPY_ARGS=-Dwarnings \
            cargo "$job" -q --release --locked --manifest-path desktop/Cargo.toml --target-dir "$target" || return 1
    done
    desktop/test.py "$wizefs" "$target/release/wizefs-desktop" "$CARGO_TARGET_DIR/ui" || return 1
    say "program  $target/release/wizefs-desktop"
    ! has dpkg-deb || { printf 'package  ' && desktop/deb.sh "$target/release/wizefs-desktop" "$CARGO_TARGET_DIR"; }
}

check_docs() { RUSTDOCFLAGS="-D warnings" cargo doc --release --locked --workspace --no-deps; }

check_dependencies() {
    if ! cargo deny --version >/dev/null 2>&1; then
        say "SKIPPED: cargo-deny is not installed (cargo install --locked cargo-deny)"
        return 0
    fi
    cargo deny --all-features --offline check bans licenses sources || return 1
    if cargo deny fetch db >/dev/null 2>&1; then
        cargo deny --all-features --offline check advisories
    else
        say "SKIPPED: the database of advisories cannot be fetched"
    fi
}

# Run the programs of examples/ on a separate root.
run_examples() {
    local dir
    dir=$(mktemp -d "${TMPDIR:-/tmp}/wizefs-examples-XXXXXX")
    local status=0
    {
        cargo run -q --release --locked --example ledger_only &&
        cargo run -q --release --locked --example mount_and_record &&
        "$wizefs" --root "$dir" create docs && "$wizefs" --root "$dir" put README.md docs &&
        cargo run -q --release --locked --example read_the_log -- "$dir" docs &&
        "$wizefs" --root "$dir" node --listen off --grpc-listen 127.0.0.1:0 &&
        cargo run -q --release --locked --example grpc_client -- "http://$(status_field grpc --root "$dir")" &&
        "$wizefs" --root "$dir" stop
    } || status=1
    rm -rf "$dir"
    return $status
}

report() {
    say ""
    if [ ${#failed[@]} -gt 0 ]; then
        say "FAILED:$(printf ' %s;' "${failed[@]}")"
        exit 1
    fi
    say "everything passed in $SECONDS s"
}

run_check() {
    prepare test
    step "format" cargo fmt --all --check
    step "clippy" quickly clippy --workspace --all-targets -- -D warnings
    step "tests without a mount" quickly test -p wizefs-zip -p wizefs-fs
    report
}

# Run the tests whose names contain a word.
run_some_tests() {
    prepare test
    quickly test --workspace --tests --no-fail-fast -- "$@"
}

run_tests() {
    prepare test
    if [ ! -r /dev/fuse ] || [ ! -w /dev/fuse ]; then
        [ "${WIZEFS_REQUIRE_FUSE:-0}" != 1 ] || die "/dev/fuse is required and cannot be opened"
        say "NO /dev/fuse: every test with a mount is skipped"
    fi
    # Tests with random input get the same input every time, so that a failure comes from the change. `soak` tries new input.
    export PROPTEST_RNG_SEED="${PROPTEST_RNG_SEED:-1}"
    local before
    before=$(left_behind)
    step "format" cargo fmt --all --check
    step "clippy" cargo clippy --release --locked --workspace --all-targets -- -D warnings
    step "documentation" check_docs
    step "suites of others" install_suites
    step "clients of others" install_clients
    step "schemathesis" install_schemathesis
    step "code made from proto/wizefs.proto" check_generated
    step "interface made from ui/src" check_ui
    step "tests" cargo test --release --locked --workspace --no-fail-fast
    step "build" cargo build --release --locked
    step "interface in a browser" test_ui
    step "interface in its window" test_desktop
    step "examples" run_examples
    step "dependencies" check_dependencies
    step "nothing left behind" nothing_left_behind "$before"
    report
}

load_quickly() {
    if ! has wrk || ! has nginx; then
        say "SKIPPED: wrk and nginx are missing (apt-get install wrk nginx-light)"
        return 0
    fi
    cargo build --release --locked &&
        WIZEFS_LOAD_SECONDS=1 WIZEFS_LOAD_ROUNDS=1 WIZEFS_LOAD_MIB=64 benches/rest/run.sh "$wizefs"
}

run_bench() {
    prepare test
    step "benchmark, a quick round" cargo bench --locked --bench against_native -- --quick
    step "benchmark of recording, a quick round" cargo bench --locked --bench recording -- --files 2000
    step "benchmark of the ledger, a quick round" \
        cargo run -q --release --locked -p wizefs-ledger --example throughput -- 5000
    step "benchmark of archives, a quick round" env WIZEFS_BENCH_MEMBERS=1000 WIZEFS_BENCH_MIB=16 \
        WIZEFS_BENCH_FILES=300 WIZEFS_BENCH_ADD_MIB=16 \
        cargo bench --locked -p wizefs-fs --bench archives
    step "REST beside nginx, a quick round" load_quickly
    report
}

run_figures() {
    prepare build
    step "the ledger alone, beside signing alone and RocksDB alone" cargo run -q --release --locked --workspace \
        --example throughput -- "${WIZEFS_BENCH_TRANSACTIONS:-1000000}" docs/throughput.svg
    local copiers
    for copiers in 1 2 4; do
        step "through a mount, copies at once: $copiers" cargo bench --locked --workspace --bench recording -- \
            --files "${WIZEFS_BENCH_FILES:-100000}" --rounds "${WIZEFS_BENCH_ROUNDS:-1}" --copiers "$copiers"
    done
    report
}

run_soak() {
    prepare test
    install_suites
    install_schemathesis
    export WIZEFS_REQUIRE_FUSE=1 WIZEFS_SOAK_MINUTES="${WIZEFS_SOAK_MINUTES:-60}"
    export WIZEFS_TEST_FSX="${WIZEFS_TEST_FSX:-1000000}" WIZEFS_TEST_ENTRIES="${WIZEFS_TEST_ENTRIES:-1000000}"
    export WIZEFS_TEST_EXAMPLES="${WIZEFS_TEST_EXAMPLES:-200}" WIZEFS_TEST_ROUNDS="${WIZEFS_TEST_ROUNDS:-200}"
    export WIZEFS_TEST_FROZEN_SECONDS="${WIZEFS_TEST_FROZEN_SECONDS:-60}" WIZEFS_SEEDS="${WIZEFS_SEEDS:-1000}"
    export WIZEFS_TEST_KILLS="${WIZEFS_TEST_KILLS:-1000}"
    cargo test --release --locked --test it -- --nocapture \
        soak suites listing openapi encrypted cluster_kills key_history faulty &&
        cargo test --release --locked --workspace --exclude wizefs
}

build_deb() {
    prepare build
    build
    has dpkg-shlibdeps || die "dpkg-shlibdeps is missing; as root: apt-get install -y dpkg-dev"
    say "package  $(packaging/deb.sh "$wizefs" "$CARGO_TARGET_DIR")"
}

try_systemd() {
    local package
    has debootstrap && has systemd-nspawn ||
        die "debootstrap or systemd-nspawn is missing; as root: apt-get install -y debootstrap systemd-container"
    [ "$(id -u)" = 0 ] || die "only root can boot a container"
    build_deb
    package=$(find "$CARGO_TARGET_DIR" -maxdepth 1 -name 'wizefs_*.deb' -newer "$wizefs" | head -n 1)
    packaging/systemd/boot.sh "$package" "$CARGO_TARGET_DIR/tmp/systemd"
}

docker_up() {
    has docker || die "docker is missing; on Debian, as root: apt-get install -y docker.io"
    docker info >/dev/null 2>&1 || die "the docker daemon does not answer: is it running, and may $(id -un) use it?"
    export WIZEFS_DATA="${WIZEFS_DATA:-/var/lib/wizefs-docker}"
    mkdir -p "$WIZEFS_DATA"
    # Where systemd runs, every mount is shared. Elsewhere, the mounts of the container would be visible only inside it.
    case "$(findmnt -n -o PROPAGATION -T "$WIZEFS_DATA")" in
    *shared*) ;;
    *) die "the mount of $WIZEFS_DATA is not shared; as root: mount --bind $WIZEFS_DATA $WIZEFS_DATA && mount --make-shared $WIZEFS_DATA" ;;
    esac
    # The node runs as root, and lets nobody else use its ports unless told.
    export WIZEFS_USERS="${WIZEFS_USERS:-${SUDO_UID:-$(id -u)}}"
    if docker compose version >/dev/null 2>&1; then
        docker compose up --build --detach
    else
        # The same as compose.yaml.
        docker build -t wizefs .
        docker rm -f wizefs >/dev/null 2>&1 || true
        docker run -d --name wizefs --init --network host --device /dev/fuse --cap-add SYS_ADMIN \
            --env WIZEFS_USERS --security-opt apparmor=unconfined --restart unless-stopped --stop-timeout 60 \
            --mount "type=bind,source=$WIZEFS_DATA,target=/wizefs,bind-propagation=rshared" wizefs
    fi
    say "the node runs in the container wizefs: REST on 127.0.0.1:13000, gRPC on 127.0.0.1:10000, root folder $WIZEFS_DATA; try:"
    say "  docker exec wizefs wizefs status"
    say "  docker exec wizefs wizefs create docs --mount"
    say "  docker exec wizefs wizefs log"
}

case "${1:-up}" in
up) up ;;
cluster) run_cluster ;;
check) run_check ;;
test)
    if [ $# -gt 1 ]; then run_some_tests "${@:2}"; else run_tests; fi
    ;;
env) print_env ;;
ui) build_ui ;;
ui-test)
    prepare test
    build
    test_ui
    ;;
desktop)
    prepare build
    build
    test_desktop
    ;;
bench) run_bench ;;
figures) run_figures ;;
soak) run_soak ;;
deb) build_deb ;;
systemd) try_systemd ;;
docker) docker_up ;;
*) sed -n '2,18s/^# \{0,1\}//p' start.sh; exit 2 ;;
esac
