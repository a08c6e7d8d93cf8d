# shellcheck shell=bash
# Functions for the scripts that run in the container of boot.sh.

exec >>/root/said 2>&1
export HOME=/root

# Run one step. If its command fails, the whole test ends.
step() {
    local what=$1
    shift
    local said
    if said=$("$@" 2>&1); then echo "ok    $what"; else
        printf 'FAILED  %s: %s\n%s\n' "$what" "$*" "$said"
        journalctl --no-pager -o cat -u wizefs-node -u 'wizefs@*'
        exit 1
    fi
}
until_true() {
    for _ in $(seq 600); do
        "$@" && return 0
        sleep 0.2
    done
    return 1
}
is() { [ "$(systemctl show -p "$2" --value "$1")" = "$3" ]; }
unmounted() { ! findmnt -n -t fuse.wizefs "$1" >/dev/null; }
# The mount of a killed node stays in the table until it is replaced.
mounted() { ! unmounted "$1" && stat --file-system "$1" >/dev/null; }
pid() { systemctl show -p MainPID --value wizefs-node; }
