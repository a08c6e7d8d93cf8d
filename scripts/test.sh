#!/usr/bin/env bash
# Runs all checks. With words, it runs only the Rust tests whose names contain one of them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh
source scripts/lib/interface.sh

prepare test

if [ $# -gt 0 ]; then
    # nextest knows only some of the options of `cargo test`.
    [[ " $*" != *" -"* ]] || WIZEFS_NEXTEST=0
    use_quick_build
    step "tests" rust_tests --workspace -- "$@"
    report
    exit
fi

if ! has_fuse; then
    [ "${WIZEFS_REQUIRE_FUSE:-0}" != 1 ] || die "/dev/fuse is required and cannot be opened"
    say "NO /dev/fuse: every test with a mount is skipped"
fi
# Tests with random input get the same input every time, so that a failure comes from the change. `soak` tries new input.
export PROPTEST_RNG_SEED="${PROPTEST_RNG_SEED:-1}"
before=$(left_behind)

lint
step "documentation" check_docs
step "code made from proto/wizefs.proto" check_generated
step "interface made from ui/src" check_ui
step "dependencies" check_dependencies
install_test_tools
step "build" cargo test "${cargo_options[@]}" --workspace --no-run
stop_if_failed
step "tests" rust_tests --workspace --
step "tests in the documentation" doc_tests --workspace
step "build without the tests" build
step "interface in a browser" test_ui
step "interface in its window" test_desktop
step "examples" run_examples
step "nothing left behind" nothing_left_behind "$before"
report
