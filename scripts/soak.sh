#!/usr/bin/env bash
# Runs an hour of load, fsx and kills, a simulated year in an office, and other tests at full size.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh
source scripts/lib/interface.sh

use_seed $((SRANDOM % 999999999 + 1))
prepare test
install_test_tools
step "install the packages of ui/" enter_ui
export WIZEFS_REQUIRE_FUSE=1 WIZEFS_TEST_EXHAUSTIVE=1 WIZEFS_SOAK_MINUTES="${WIZEFS_SOAK_MINUTES:-60}"
export WIZEFS_TEST_FSX="${WIZEFS_TEST_FSX:-1000000}" WIZEFS_TEST_ENTRIES="${WIZEFS_TEST_ENTRIES:-1000000}"
export WIZEFS_TEST_EXAMPLES="${WIZEFS_TEST_EXAMPLES:-200}" WIZEFS_TEST_ROUNDS="${WIZEFS_TEST_ROUNDS:-200}"
export WIZEFS_TEST_FROZEN_SECONDS="${WIZEFS_TEST_FROZEN_SECONDS:-60}" WIZEFS_SEEDS="${WIZEFS_SEEDS:-1000}"
export WIZEFS_TEST_KILLS="${WIZEFS_TEST_KILLS:-1000}" WIZEFS_TEST_LOAD_KILLS="${WIZEFS_TEST_LOAD_KILLS:-50}"
export WIZEFS_TEST_FILES="${WIZEFS_TEST_FILES:-20000}" WIZEFS_TEST_LOSSES="${WIZEFS_TEST_LOSSES:-50}"
# Build releases from the history, unoptimised, for the tests that update a cluster.
export WIZEFS_TEST_RELEASED="$CARGO_TARGET_DIR/released"
build_release() {
    local folder="$WIZEFS_TEST_RELEASED/$1"
    [ ! -x "$folder/wizefs" ] || return 0
    mkdir -p "$folder/source"
    git archive "$1" | tar -x -C "$folder/source" &&
        (cd "$folder/source" && CARGO_TARGET_DIR="$folder/target" cargo build --locked --bin wizefs) &&
        cp "$folder/target/debug/wizefs" "$folder/wizefs"
}
for release in 078c19e e8cf72c; do
    step "build $release" build_release "$release"
done
# These tests take longer than the time limits of `./start.sh test` allow.
step "the program" cargo test --release --locked --test it -- --nocapture \
    soak suites listing openapi encrypted cluster_kills copy_model role_model key_history faulty kills_under_load large_tree updates:: \
    box_kills versions_kills versions_space stake_kills shards::kills offsite:: ledger_damage
WIZEFS_TEST_DAYS="${WIZEFS_TEST_DAYS:-365}" step "a year in an office" \
    cargo test --release --locked --test it -- --nocapture year::a_year
WIZEFS_TEST_SNAPSHOTS="${WIZEFS_TEST_SNAPSHOTS:-100}" step "snapshots of busy programs" \
    cargo test --release --locked --test it -- snapshots::busy
WIZEFS_TEST_DAMAGE="${WIZEFS_TEST_DAMAGE:-50}" step "damage and outside edits" \
    cargo test --release --locked --test it -- damage::model
step "the journey in every combination" rust_tests --package wizefs --tests -- journey::
WIZEFS_TEST_FSX=20000 WIZEFS_TEST_KILLS=5 WIZEFS_TEST_LOAD_KILLS=15 step "the other long tests with both accounts" \
    rust_tests --package wizefs --tests -- snapshots:: crash:: external_changes:: kills_under_load encrypted::fsx
WIZEFS_UI_FILES=100000 step "a large folder in a browser" test_ui test/large.test.mjs
step "the libraries" cargo test --release --locked --workspace --exclude wizefs --no-fail-fast -- --show-output
report
