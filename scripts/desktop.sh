#!/usr/bin/env bash
# Builds the window and its Debian package, and tries it on a virtual screen.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/interface.sh

prepare build
build
gate "desktop build" build_desktop
step "interface in its window" test_desktop
report
