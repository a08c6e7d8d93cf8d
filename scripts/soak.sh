#!/usr/bin/env bash
# Runs the campaigns at full size, and the tests that are too long for CI: ./start.sh soak [PART...]
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh
source scripts/lib/interface.sh

choose "load kills cluster offsite damage snapshots updates year journeys accounts interface libraries" "$@"

export WIZEFS_REQUIRE_FUSE=1 WIZEFS_TEST_EXHAUSTIVE=1 WIZEFS_SOAK_MINUTES="${WIZEFS_SOAK_MINUTES:-60}"
export WIZEFS_TEST_FSX="${WIZEFS_TEST_FSX:-1000000}" WIZEFS_TEST_ENTRIES="${WIZEFS_TEST_ENTRIES:-1000000}"
export WIZEFS_TEST_EXAMPLES="${WIZEFS_TEST_EXAMPLES:-200}" WIZEFS_TEST_ROUNDS="${WIZEFS_TEST_ROUNDS:-200}"
export WIZEFS_TEST_FROZEN_SECONDS="${WIZEFS_TEST_FROZEN_SECONDS:-60}" WIZEFS_SEEDS="${WIZEFS_SEEDS:-1000}"
export WIZEFS_TEST_KILLS="${WIZEFS_TEST_KILLS:-1000}" WIZEFS_TEST_LOAD_KILLS="${WIZEFS_TEST_LOAD_KILLS:-50}"
export WIZEFS_TEST_FILES="${WIZEFS_TEST_FILES:-20000}" WIZEFS_TEST_LOSSES="${WIZEFS_TEST_LOSSES:-50}"
export WIZEFS_TEST_RELEASED="$CARGO_TARGET_DIR/released" NEXTEST_PROFILE=soak

# Build a release from the history, unoptimised. It may share the target folder with another one, so cargo must see new file times.
build_release() {
    local folder="$WIZEFS_TEST_RELEASED/$1" target="$WIZEFS_TEST_RELEASED/target"
    [ ! -x "$folder/wizefs" ] || return 0

    mkdir -p "$folder/source"
    git archive "$1" | tar -x --touch -C "$folder/source"
    (cd "$folder/source" && CARGO_PROFILE_DEV_DEBUG=false cargo build --locked --bin wizefs --target-dir "$target")
    cp "$target/debug/wizefs" "$folder/wizefs"
}

program_tests() { rust_tests --test program -- --include-ignored "$@"; }

campaign() { WIZEFS_TEST_ACCOUNT=root program_tests "$@"; }

with_both_accounts() {
    WIZEFS_TEST_ACCOUNT=user program_tests "$@"
    campaign "$@"
}

run_part() {
    case "$1" in
    load) campaign soak:: suites listing large_tree openapi versions_space ;;
    kills) campaign kills_under_load encrypted box_kills versions_kills migrating:: ;;
    cluster) campaign cluster_kills copy_model role_model laptops::month key_history faulty stake_kills shards::kills ;;
    offsite) campaign offsite:: ;;
    damage) WIZEFS_TEST_DAMAGE="${WIZEFS_TEST_DAMAGE:-50}" campaign damage::model ledger_damage ;;
    # The number of restores in each test. There are a tenth as many rescues and takeovers.
    snapshots) WIZEFS_TEST_SNAPSHOTS="${WIZEFS_TEST_SNAPSHOTS:-20}" campaign snapshots::busy ;;
    updates)
        build_release 709ec9ff
        campaign updates::
        ;;
    year) WIZEFS_TEST_DAYS="${WIZEFS_TEST_DAYS:-365}" campaign year::soak ;;
    journeys) with_both_accounts journey:: ;;
    accounts)
        WIZEFS_TEST_FSX=20000 WIZEFS_TEST_KILLS=5 WIZEFS_TEST_LOAD_KILLS=15 \
            with_both_accounts snapshots:: crash:: external_changes:: kills_under_load encrypted::campaign_fsx
        ;;
    interface) WIZEFS_UI_FILES=100000 test_ui test/large.campaign.mjs ;;
    libraries) rust_tests --tests --filterset 'not package(wizefs)' -- --include-ignored ;;
    esac
}

use_seed $((SRANDOM % 999999999 + 1))
prepare campaigns
has_nextest || die "the long tests need cargo-nextest: see https://nexte.st"
install_campaign_tools
use_release_build
gate "build the program and the tests" build_tests

for part in "${chosen[@]}"; do
    step "$part" run_part "$part"
done
report
