# shellcheck shell=bash
# Functions for snapshots of busy programs in the bucket s, which is mounted at m.

read -ra names <<<"${programs:?}"
worker=
trap '[ -z "$worker" ] || { kill "$worker"; wait "$worker"; } || true' EXIT

program() { python3 programs.py "$1" "$2" "${names[@]}"; }

has_progress() {
    for name in "${names[@]}"; do [ -e "progress/$name" ] || return 1; done
}

# Waits until each program has committed again.
progress() {
    rm -f progress/*
    eventually has_progress
}

start() {
    mkdir -p progress expected
    python3 programs.py work "${1:-m}" "${names[@]}" &
    worker=$!
}

stop() {
    kill "$worker" || true
    wait "$worker" || true
    worker=
}

# Takes a snapshot that must have all commits so far, and sets `at`.
snapshot() {
    progress
    for name in "${names[@]}"; do cat "progress/$name" >"expected/$name"; done
    wizefs sync s --json "$@" >synced
    grep -F '"unsure":[]' synced
    at=$(field at <synced)
}

check_restore() {
    rm -rf out
    wizefs restore s --at "${1:-$at}" --to out
    # A decrypted copy is private, and PostgreSQL runs as another user.
    chmod a+x out
    program check out
}

# Waits until the log has changes after the last snapshot.
go_on() {
    echo "$at" >"${1:-m}/later"
    progress
    wizefs put pass s
}
