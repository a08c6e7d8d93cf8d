#!/usr/bin/env bash
# Builds the Debian package, and prints its path.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

prepare build
build
has dpkg-shlibdeps || die "dpkg-shlibdeps is missing; as root: apt-get install -y dpkg-dev"
package=$(packaging/deb.sh "$wizefs" "$CARGO_TARGET_DIR")
say "package  $package"
