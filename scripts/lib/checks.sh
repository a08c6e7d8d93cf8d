# shellcheck shell=bash
# The checks of the Rust code and of the scripts.

# shellcheck disable=SC2154 # build.sh and tools.sh set the variables

# Check every file that is named or begins like a shell script. A self-extracting archive begins like one, too.
check_shell() {
    # shellcheck disable=SC2038 # xargs splits only at the ends of lines
    find . \( -name .git -o -name target -o -name node_modules \) -prune -o -type f ! -name '*.zip' -exec \
        awk 'FILENAME ~ /\.sh$/ || /^#!.*[\/ ](ba)?sh( |$)/ { print FILENAME } { nextfile }' {} + |
        xargs -d '\n' shellcheck --external-sources
}

# Lint every Python file, and check the types of those that have annotations.
check_python() {
    local mypy=("$tools/lint/bin/mypy" --strict --no-error-summary --cache-dir "$tools/lint/cache")
    install_python lint ruff==0.17.8 mypy==2.5.0
    "$tools/lint/bin/ruff" check --quiet --no-cache .
    "${mypy[@]}" benches/versions tests/it/authority.py
    "${mypy[@]}" benches/evidence/run.py
    "${mypy[@]}" benches/offsite tests/it/s3_server.py tests/it/year
    "${mypy[@]}" benches/snapshots
    "${mypy[@]}" benches/sustained
    "${mypy[@]}" benches/cluster
}

# This needs neither RocksDB nor the tools of the tests, so it can run before `prepare`.
check_structure() {
    install_missing linker
    find_rust
    claim_target_folder
    RUST_BACKTRACE=0 cargo test --quiet --locked --package wizefs-tidy --target-dir "$CARGO_TARGET_DIR/tidy"
}

# The quick build is incremental, and all jobs share its results.
check_clippy() {
    use_quick_build
    cargo clippy "${cargo_options[@]}" --workspace --all-targets -- -D warnings
}

lint() {
    gate "format" cargo fmt --all --check
    gate "clippy" check_clippy
    gate "shellcheck" check_shell
    gate "ruff and mypy" check_python
}

# use_seed DEFAULT gives all random tests one seed. With a fixed one, a failure comes from the change and not from new input.
use_seed() {
    export WIZEFS_TEST_SEED="${WIZEFS_TEST_SEED:-$1}"
    [[ "$WIZEFS_TEST_SEED" =~ ^[1-9][0-9]{0,8}$ ]] || die "WIZEFS_TEST_SEED must be a number from 1 to 999999999"
    export PROPTEST_RNG_SEED="${PROPTEST_RNG_SEED:-$WIZEFS_TEST_SEED}"
    say "WIZEFS_TEST_SEED=$WIZEFS_TEST_SEED"
}

expect_fuse() {
    ! has_fuse || return 0
    [ "${WIZEFS_REQUIRE_FUSE:-0}" != 1 ] || die "/dev/fuse is required and cannot be opened"
    say "NO /dev/fuse: every test with a mount is skipped"
}

build_tests() { cargo test "${cargo_options[@]}" --no-run "$@"; }

has_nextest() { [ "${WIZEFS_NEXTEST:-1}" = 1 ] && cargo nextest --version >/dev/null 2>&1; }

# rust_tests CARGO-OPTION... -- [WORD...] runs the tests that the options choose, such as --tests.
rust_tests() {
    local runner=env
    if [ "$(id -u)" = 0 ] && unshare --mount true; then
        runner="$PWD/scripts/lib/run-test.sh"
    elif [ "$(id -u)" = 0 ]; then
        [ "${WIZEFS_REQUIRE_FUSE:-0}" != 1 ] || die "the tests of an ordinary user need a mount namespace"
        say "SKIPPED: no test runs as an ordinary user, because no mount namespace can be made"
    fi
    if has_nextest; then
        cargo nextest run "${cargo_options[@]}" --config "target.'cfg(unix)'.runner = ['$runner']" "$@"
    else
        # cargo has no time limit for one test, so each program of tests gets one.
        RUST_TEST_THREADS="${RUST_TEST_THREADS:-6}" cargo test "${cargo_options[@]}" --no-fail-fast \
            --config "target.'cfg(unix)'.runner = ['timeout', '--foreground', '--verbose', '1h', '$runner']" "$@" --show-output
    fi
}

doc_tests() { cargo test "${cargo_options[@]}" --doc --no-fail-fast; }

check_docs() {
    use_quick_build
    RUSTDOCFLAGS="-D warnings" cargo doc "${cargo_options[@]}" --no-deps
}

# crates/server/src/grpc contains the code that is generated from proto/, so that a build does not need the compiler.
check_generated() {
    CARGO_PROFILE_DEV_DEBUG=false cargo run -q --locked --manifest-path proto/Cargo.toml --target-dir "$tools/proto" -- --check
}

# The workflow and the compose files, which nothing here can run.
check_deployment() {
    local file
    install_conda actionlint 1.7.12
    install_conda docker-compose 5.5.1
    "$tools/actionlint/bin/actionlint" .github/workflows/*.yml
    for file in compose.yaml compose.cluster.yaml; do
        "$tools/docker-compose/bin/docker-compose" --file "$file" config --quiet
    done
}

check_dependencies() {
    local deny=("$tools/bin/cargo-deny" --all-features --locked --workspace)
    install_crate cargo-deny 0.22.3
    "${deny[@]}" check bans licenses sources
    if timeout --foreground 120 "${deny[@]}" fetch db; then
        "${deny[@]}" check advisories
    else
        say "SKIPPED: the database of advisories cannot be fetched"
    fi
}

# Run the programs of examples/, which are built with the tests.
run_examples() {
    local examples="$CARGO_TARGET_DIR/release/examples"
    temporary_root
    "$examples/ledger_only"
    "$examples/mount_and_record"
    "$wizefs" --root "$root" create docs
    "$wizefs" --root "$root" put README.md docs
    "$examples/read_the_log" "$root" docs
    "$wizefs" --root "$root" node --listen off --grpc-listen 127.0.0.1:0
    "$examples/grpc_client" "http://$(status_field grpc --root "$root")"
    "$wizefs" --root "$root" stop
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
