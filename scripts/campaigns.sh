#!/usr/bin/env bash
# Runs the long tests: ./start.sh campaigns [SUBJECT... | --without SUBJECT]
# A subject is `rust`, `root`, `browser`, `window`, or a word in the names of Rust campaigns, such as `offsite`.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh
source scripts/lib/interface.sh

rust_campaigns() { rust_tests --tests --filterset 'test(campaign)' -- --include-ignored "$@"; }

# The kernel serves the mounts of root in another way, so these tests run with both accounts.
second_account() {
    [ "$(id -u)" = 0 ] || { say "SKIPPED: the tests as root"; return; }
    WIZEFS_TEST_ACCOUNT=root rust_tests --tests --filterset 'test(as_both) - test(as_root) - test(soak)' -- --include-ignored
}

window() {
    build_desktop
    test_desktop
}

run_subject() {
    case "$1" in
    rust) step "campaigns" rust_campaigns ;;
    root) step "tests of mounts as root" second_account ;;
    browser) step "campaigns in a browser" test_ui 'test/*.campaign.mjs' ;;
    window) step "interface in its window" window ;;
    *) step "campaigns: $1" rust_campaigns "$1" ;;
    esac
}

all=(rust root browser window)
subjects=("$@")
if [ $# = 0 ]; then
    subjects=("${all[@]}")
elif [ "$1" = --without ]; then
    mapfile -t subjects < <(printf '%s\n' "${all[@]}" | grep -vxF -- "${2:-}")
    [[ $# = 2 && ${#subjects[@]} -lt ${#all[@]} ]] || die "--without takes one of: ${all[*]}"
fi

use_seed 1
prepare campaigns
has_nextest || die "the campaigns need cargo-nextest: see https://nexte.st"
expect_fuse
before=$(left_behind)

install_campaign_tools
use_release_build
gate "build the program and the tests" build_tests

for subject in "${subjects[@]}"; do
    run_subject "$subject"
done
step "nothing left behind" nothing_left_behind "$before"
report
