#!/usr/bin/env bash
# Boots a Debian with the package in a container, and tests its units and fstab.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

{ has debootstrap && has systemd-nspawn; } ||
    die "debootstrap or systemd-nspawn is missing; as root: apt-get install -y debootstrap systemd-container"
[ "$(id -u)" = 0 ] || die "only root can boot a container"
scripts/deb.sh
package=$(find "$CARGO_TARGET_DIR" -maxdepth 1 -name 'wizefs_*.deb' -newer "$wizefs" | head -n 1)
packaging/systemd/boot.sh "$package" "$CARGO_TARGET_DIR/tmp/systemd"
