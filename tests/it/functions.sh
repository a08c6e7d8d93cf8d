# shellcheck shell=bash
# Functions for the scripts of `TestRoot::shell`.

wizefs() { "$0" "$@"; }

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
