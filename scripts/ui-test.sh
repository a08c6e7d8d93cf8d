#!/usr/bin/env bash
# Runs the journeys in a real browser, and saves pictures of each screen.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/interface.sh

prepare campaigns
build
export WIZEFS_PICTURES="$CARGO_TARGET_DIR/ui"
say "pictures of each screen: $WIZEFS_PICTURES"
step "interface in a browser" test_ui 'test/*.test.mjs' 'test/*.campaign.mjs'
report
