#!/usr/bin/env bash
# Checks format and lints, and runs the tests that need neither a mount nor RocksDB.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh

prepare test
use_quick_build
lint
step "tests without a mount" rust_tests -p wizefs-zip -p wizefs-fs --
step "tests in the documentation" doc_tests -p wizefs-zip -p wizefs-fs
report
