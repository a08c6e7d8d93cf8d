#!/usr/bin/env bash
# Runs a program of tests for root: run-test.sh PROGRAM [ARGUMENT...]. checks.sh makes it the runner of cargo.
# The tests of the real program run as an ordinary user, because most people are not root. Those with `as_root` in their names do not.
# WIZEFS_TEST_ACCOUNT=user or =root chooses one account for all.
set -euo pipefail

user=65534

[[ " $* " != *" --list "* ]] || exec "$@"
# A new mount namespace would keep the mounts of other tests alive. So every test gets its own, and none mounts outside.
# It also gets its own loopback, or another test could take the port of a node that is off for a moment.
if [ -z "${WIZEFS_TEST_NAMESPACE:-}" ]; then
    ! unshare --net ip link set lo up 2>/dev/null || WIZEFS_TEST_NAMESPACE=net exec unshare --mount --net "$0" "$@"
    WIZEFS_TEST_NAMESPACE=mount exec unshare --mount "$0" "$@"
fi
[ "$WIZEFS_TEST_NAMESPACE" != net ] || ip link set lo up

mounts() { awk '$3 == "fuse.wizefs" { print $2 }' /proc/self/mounts; }
mounts | while read -r place; do umount --lazy --no-canonicalize "$(printf '%b' "${place//\\/\\0}")" 2>/dev/null || true; done

is_open() { [[ "$(stat -Lc %A "$1")" == *[xt] ]]; }

# Print the folders above these paths that other users cannot enter, the highest first.
closed_above() {
    local folder folders=()
    for folder in "$@"; do
        while [[ "$folder" == /*/* ]] && folder="${folder%/*}"; do
            [ ! -d "$folder" ] || folders=("$folder" "${folders[@]}")
        done
    done
    find -H "${folders[@]}" -maxdepth 0 ! -perm -o=x
}

# Let everybody reach these files and folders, although they may be in the home of root. The rest of that home is hidden.
open_ways_to() {
    local path closed all_closed fd
    local -A fds=() hidden=()
    mapfile -t all_closed < <(closed_above "$@")
    for path in "$@"; do
        [[ -e "$path" && "$path" == /* && -z "${fds[$path]:-}" ]] || continue
        for closed in "${all_closed[@]}" ''; do [[ "$path" != "$closed"/* ]] || break; done
        [ -n "$closed" ] || continue
        exec {fd}<"$path"
        fds[$path]=$fd
        hidden[$closed]=1
    done
    for closed in "${!hidden[@]}"; do mount -t tmpfs -o mode=755 none "$closed"; done
    for path in "${!fds[@]}"; do
        fd=${fds[$path]}
        if [ -d "/proc/self/fd/$fd" ]; then mkdir -p "$path"; else mkdir -p "${path%/*}" && touch -a "$path"; fi
        mount --no-canonicalize --bind "/proc/self/fd/$fd" "$path"
        exec {fd}<&-
    done
}

# Most systems let everybody open /dev/fuse, but containers do not.
open_fuse() {
    local folder
    [ -c /dev/fuse ] || return 0
    folder=$(mktemp -d)
    mount -t tmpfs none "$folder"
    mknod -m 666 "$folder/fuse" c 10 229
    mount --bind "$folder/fuse" /dev/fuse
    umount "$folder"
    rmdir "$folder"
}

run_as_user() {
    local places=("${CARGO_TARGET_DIR:-}" "${CARGO_HOME:-}" "${RUSTUP_HOME:-}") entries entry
    local as_user=(setpriv --reuid "$user" --regid "$user" --clear-groups)
    umask 022
    if is_open "$PWD"; then places+=("$PWD"); else places+=("$PWD"/* "$PWD"/.[!.]*); fi
    IFS=: read -ra entries <<<"$PATH"
    # The programs in a folder such as ~/.pyenv/shims need what lies beside it.
    for entry in "${entries[@]}"; do places+=("${entry%/*}"); done
    open_fuse
    open_ways_to "${places[@]}"
    cd "$PWD"
    "${as_user[@]}" test -w "${TMPDIR:-/tmp}" || export TMPDIR=/tmp
    "${as_user[@]}" "$@"
    expect_no_mount
}

expect_no_mount() { ! mounts | sed 's/^/a mount was left behind: /' | grep .; }

as_root() {
    "$@"
    expect_no_mount
}

as_user() {
    output=$(mktemp)
    # The output goes to a file, because a process that a test leaves behind would keep a pipe open.
    trap 'cat "$output"; rm -f "$output"' EXIT
    export -f mounts is_open closed_above open_ways_to open_fuse run_as_user expect_no_mount
    user=$user unshare --mount bash -euo pipefail -c 'run_as_user "$@"' - "$@" >"$output" 2>&1
}

# cargo test runs all tests of a program in one process, so each account gets one.
as_each_account() {
    local names ignored=()
    [[ " $* " != *" --include-ignored "* ]] || ignored=(--include-ignored)
    (as_user "$@" --skip as_root)
    mapfile -t names < <("$@" --list | sed -n 's/^\(.*as_root.*\): test$/\1/p')
    [ "${#names[@]}" = 0 ] || as_root "$1" --show-output "${ignored[@]}" --exact "${names[@]}"
}

if [[ "${CARGO_PKG_NAME:-}" != wizefs || "${1##*/}" != program-* ]]; then
    as_root "$@"
elif [ -n "${WIZEFS_TEST_ACCOUNT:-}" ]; then
    "as_$WIZEFS_TEST_ACCOUNT" "$@"
elif [ -z "${NEXTEST:-}" ]; then
    as_each_account "$@"
elif [[ "${*:2}" == *as_root* ]]; then
    as_root "$@"
else
    as_user "$@"
    if [[ "${*:2}" != *as_both* ]] && grep -qa 'SKIPPED.*\broot\b' "$output"; then
        echo "This test never runs as root. Add as_root to its name, or as_both if a part of it works for a user."
        exit 1
    fi
fi
