#!/usr/bin/env bash
# Runs the tests, without the campaigns. With words, it runs only the Rust tests whose names contain one of them, on the quick build.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh
source scripts/lib/interface.sh
source scripts/lib/changes.sh

use_seed 1

if [ $# -gt 0 ]; then
    # nextest knows only some of the options of `cargo test`.
    [[ " $*" != *" -"* ]] || WIZEFS_NEXTEST=0
    prepare test
    use_quick_build
    step "tests" rust_tests --workspace --tests -- "$@"
    report
    exit
fi

gate "structure and manual" check_structure
prepare test
expect_fuse
before=$(left_behind)

install_test_tools
use_release_build
gate "build the program and the tests" build_tests
step "tests" rust_tests --tests -- --skip campaign --skip soak
remember_failed_tests
step "tests in the documentation" doc_tests
step "examples" run_examples
step "interface in a browser" test_ui 'test/*.test.mjs'
step "nothing left behind" nothing_left_behind "$before"
report
