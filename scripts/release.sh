#!/usr/bin/env bash
# Builds the archive, the Debian package and their checksums: ./start.sh release [FOLDER]
set -euo pipefail
out=${1:+$(realpath -m "$1")}
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

prepare release
build
foreign=$(objdump -p "$wizefs" | awk '$1 == "NEEDED" && $2 !~ /^(lib[cm]\.so|ld-linux)/ { print $2 }')
[ -z "$foreign" ] || die "the program needs more than glibc: $foreign. Is ROCKSDB_LIB_DIR your own?"

out=${out:-$CARGO_TARGET_DIR/dist}
mkdir -p "$out"
archive=$(packaging/archive.sh "$wizefs" "$out")
package=$(packaging/deb.sh "$wizefs" "$out")
(cd "$out" && sha256sum "${archive##*/}" "${package##*/}" >SHA256SUMS)

say "archive    $archive"
say "package    $package"
say "checksums  $out/SHA256SUMS"
say "needs      glibc $(objdump -p "$wizefs" | grep -o 'GLIBC_[0-9][0-9.]*' | cut -d_ -f2 | sort -V | tail -n 1) and fuse3"
