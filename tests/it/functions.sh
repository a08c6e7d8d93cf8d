# shellcheck shell=bash
# Functions for the scripts of `TestRoot::shell`.

wizefs() { "$0" "$@"; }

# A script that succeeds before its end has not checked everything. `TestRoot` reports the lines that begin with SKIPPED.
exit() {
    local code="${1:-$?}"
    if [ "$code" = 0 ] && [ "$BASHPID" = $$ ]; then echo "SKIPPED ${skip_reason:-the rest of a script}" >&2; fi
    builtin exit "$code"
}

# skip REASON ends the script.
skip() { skip_reason="$1" exit 0; }

command_not_found_handle() {
    echo "MISSING $1" >&2
    return 127
}

# never CODE COMMAND... expects this exit code. `set -e` ignores `! COMMAND`, and a typo would be a failure too.
never() {
    local expected="$1" code=0
    shift
    "$@" || code=$?
    [ "$code" -ne 0 ] && [ "$code" = "$expected" ]
}

# noise SIZE [LABEL] prints incompressible bytes, which depend only on the arguments and the seed of the run.
noise() {
    head -c "$1" /dev/zero | openssl enc -aes-128-ctr -nosalt -iter 1 -k "${noise_seed:?} $*"
}

# eventually COMMAND... repeats the command until it succeeds, and fails if it never does.
eventually() {
    for _ in $(seq 600); do
        if "$@"; then return 0; fi
        sleep 0.1
    done
    return 1
}

# advance NUMBER seconds|days lets time pass for a root with a clock. It returns when the node has done the work that is due then.
advance() {
    local -A lengths=([seconds]=1 [days]=86400)
    truncate -s "+$(($1 * ${lengths[$2]}))" "${CLOCK_FILE:?}"
    curl -fsS -X POST --unix-socket "${WIZEFS_ROOT:?}/node.sock" http://localhost/test/run-due
}

# has_ended PID succeeds when all threads are gone. The last one holds the sockets and locks of the process.
has_ended() { ! grep -qs '^State:.[^Z]' "/proc/$1"/task/*/status; }

is_mounted() { findmnt --types fuse.wizefs --mountpoint "$PWD/$1"; }
