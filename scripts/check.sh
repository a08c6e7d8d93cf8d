#!/usr/bin/env bash
# Runs the structure checks, the lints, the tests near a change, and one journey: ./start.sh check [COMMIT]
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh
source scripts/lib/interface.sh
source scripts/lib/changes.sh

find_changes "${1:-}"
use_seed 1

gate "structure and manual" check_structure
prepare all_tests
lint
if has_changed '^ui/'; then gate "interface made from ui/src" check_ui; fi
if has_changed '^desktop/'; then gate "desktop build" build_desktop; fi
if has_changed '^proto/|^crates/server/src/grpc/'; then gate "code made from proto/wizefs.proto" check_generated; fi
if has_changed '^\.github/|^compose'; then gate "workflow and compose files" check_deployment; fi
if has_changed '^Cargo\.lock$|^deny\.toml$'; then gate "dependencies" check_dependencies; fi

install_test_tools
use_quick_build
gate "build the tests" build_tests --tests
step "tests near the change" test_changes
remember_failed_tests
if has_changed '^(fs|ledger|crates/(zip|cluster))/src/'; then step "tests in the documentation" doc_tests; fi

mapfile -t journeys < <(changed_browser_tests)
if [ "${#journeys[@]}" -gt 0 ]; then step "interface in a browser" test_ui "${journeys[@]}"; fi

report
remember_pass
