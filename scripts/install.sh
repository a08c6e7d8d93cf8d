#!/usr/bin/env bash
# Builds wizefs, and installs it with its manual pages, completions and units: ./start.sh install [PREFIX]
set -euo pipefail
prefix=$(realpath -ms "${1:-/usr/local}")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

existing=$prefix
until [ -e "$existing" ]; do existing=$(dirname "$existing"); done
as_owner=()
if [ ! -w "$existing" ]; then
    has sudo || die "$(id -un) cannot write to $prefix: run this as root, or ./start.sh install ~/.local"
    as_owner=(sudo)
fi

prepare build
build
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
packaging/tree.sh "$wizefs" "$tree" "$prefix"
# A running node keeps its old program, because each file is replaced and not overwritten.
(umask 022 && "${as_owner[@]}" mkdir -p "$prefix" && "${as_owner[@]}" cp -R --remove-destination "$tree"/* "$prefix/")

say "installed  $prefix/bin/wizefs"
[ "$(command -v wizefs)" -ef "$prefix/bin/wizefs" ] || say "put $prefix/bin first in PATH, to call it by its name"
