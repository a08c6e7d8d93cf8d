#!/usr/bin/env bash
# Builds the Debian package, and prints its path.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

prepare release
build
package=$(packaging/deb.sh "$wizefs" "$CARGO_TARGET_DIR")
say "package  $package"
