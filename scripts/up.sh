#!/usr/bin/env bash
# Builds wizefs, creates and mounts the bucket `docs`, and prints where it is.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

answers() {
    local host="${1%:*}" port="${1##*:}" line
    exec 3<>"/dev/tcp/$host/$port" || return 1
    printf 'GET /healthz HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$1" >&3
    IFS= read -r line <&3
    exec 3>&-
    case "$line" in *" 200 "*) return 0 ;; *) return 1 ;; esac
}

prepare build
has_fuse || die "/dev/fuse is missing or closed to $(id -un): modprobe fuse, or in a container --device /dev/fuse"
build
root="${WIZEFS_ROOT:-$HOME/.local/share/wize/fs}"
folder="$root/mnt/docs"
[ -e "$root/buckets/docs/wizefs.conf" ] || "$wizefs" create docs --quiet
mountpoint -q "$folder" 2>/dev/null || "$wizefs" mount docs --quiet
rest=$(status_field rest)
grpc=$(status_field grpc)
say ""
say "folder   $folder"
if [ -n "$rest" ] && answers "$rest"; then
    say "REST     http://$rest/healthz answers"
else
    say "REST     off"
fi
say "gRPC     ${grpc:-off}"
say "program  $wizefs"
say ""
say "try:     cp README.md $folder/"
say "         $wizefs sync && $wizefs log docs"
say "         $wizefs verify docs"
say "to end:  $wizefs unmount docs"
