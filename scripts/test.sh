#!/usr/bin/env bash
# Runs the tests of the libraries and modules, and the main journeys of the program: ./start.sh test [--all | --rest | WORD...]
# --all adds the other tests, and --rest runs only those. With words, it runs the Rust tests whose names contain one, on the quick build.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh
source scripts/lib/interface.sh
source scripts/lib/changes.sh

mapfile -t main_journeys < <(grep -v '^#\|^$' tests/it/main_journeys.txt)
# These tests of a library need a Python package.
second_implementation=sealed::format::

library_tests() {
    local file targets=(--lib --bins)
    for file in */tests/*.rs */tests/*/main.rs; do
        targets+=(--test "$(basename "${file%/main.rs}" .rs)")
    done
    rust_tests "${targets[@]}" -- --skip "$second_implementation"
}

run_main_tests() {
    step "libraries and modules" library_tests
    step "main journeys" rust_tests --test program -- "${main_journeys[@]}"
    step "tests in the documentation" doc_tests
    step "examples" run_examples
}

run_other_tests() {
    local name without_journeys=()
    for name in "${main_journeys[@]}"; do without_journeys+=(--skip "$name"); done
    step "other tests of the program" rust_tests --test program -- "${without_journeys[@]}"
    step "second implementation of encryption" rust_tests --test it -- "$second_implementation"
    step "interface in a browser" test_ui 'test/*.test.mjs'
}

run_named_tests() {
    # nextest knows only some of the options of `cargo test`.
    [[ " $*" != *" -"* ]] || WIZEFS_NEXTEST=0
    prepare all_tests
    use_quick_build
    step "tests" rust_tests --workspace --tests -- --include-ignored "$@"
    report
}

use_seed 1
case "$*" in
'') parts=(main) ;;
--all) parts=(main other) ;;
--rest) parts=(other) ;;
*)
    run_named_tests "$@"
    exit
    ;;
esac

gate "structure and manual" check_structure
if [ $# = 0 ]; then
    prepare test
    closing_hint="./start.sh test --all adds the other tests of the program and those in a browser; it installs Chromium, servers and Python packages"
else
    prepare all_tests
    install_test_tools
    closing_hint="./start.sh campaigns runs the long tests"
fi
expect_fuse
before=$(left_behind)

use_release_build
gate "build the program and the tests" build_tests
for part in "${parts[@]}"; do
    "run_${part}_tests"
done
remember_failed_tests
step "nothing left behind" nothing_left_behind "$before"
report
