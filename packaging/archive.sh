#!/usr/bin/env bash
# Makes the archive of a release from a built program, and prints its path: packaging/archive.sh PROGRAM FOLDER
set -euo pipefail
program=$(realpath "$1") out=$(realpath "$2")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -n 1)
name=wizefs-$version-linux-$(uname -m)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tree=$work/$name

packaging/tree.sh "$program" "$tree" /usr/local
install -m 644 -t "$tree" LICENSE-APACHE LICENSE-MIT compose.yaml compose.cluster.yaml
install -m 755 -t "$tree/lib/wizefs" packaging/container/*
sed -e '1,/^# The archive of a release/d' -e 's|--from=build ||' -e 's|/out/||g' Dockerfile >"$tree/Dockerfile"

tar --create --gzip --file "$out/$name.tar.gz" --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX -C "$work" "$name"
printf '%s\n' "$out/$name.tar.gz"
