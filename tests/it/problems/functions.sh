# shellcheck shell=bash
# Functions for the scripts of `Office::shell`.

here=$PWD

wizefs() {
    LD_PRELOAD="$here/wrong_clock.so $here/failing_disk.so" CLOCK_FILE="$here/clock" FAILING="$here/failing" "$0" "$@"
}

other() { WIZEFS_ROOT="${other_root:?}" wizefs "$@"; }

get() { curl -fsS --unix-socket "$here/root/node.sock" "http://localhost$1"; }

# Print a text field of the JSON on standard input.
field() { sed "s/.*\"$1\":\"\\([^\"]*\\)\".*/\\1/"; }

pass_seconds() { truncate -s "+$1" "$here/clock"; }
pass_days() { pass_seconds $(($1 * 86400)); }

# Check that the remedy of the last problem has this text.
advises() { grep -F -- "$1" "$here/remedy"; }

# Run the command in that remedy that matches a pattern.
follow() {
    local command
    command=$(grep -oE -- "$1" "$here/remedy")
    eval "$command"
}

acknowledge() { follow 'wizefs problems --ack [^)]*'; }

# Run the line that another machine has printed, on the other root.
paste_on_other() { WIZEFS_ROOT="${other_root:?}" eval "$*"; }

join_other() { paste_on_other "$(wizefs invite --at 127.0.0.1:0 --as office)" --as lab "$@"; }

# serve wizefs|other starts that node with a public port, which is the same each time.
serve() {
    [ -e address ] || echo 127.0.0.1:0 >address
    "$1" node --json --site-listen "$(cat address)" >status
    field sites <status >address
}

vkey() { "$1" status --json | field vkey; }

# rot FILE OFFSET changes some bytes.
rot() { echo rot | dd of="$1" bs=1 seek="$2" conv=notrunc; }

add_store() {
    wizefs offsite add store --recovery rescue
    wizefs sync --offsite
}

# The bucket usb, whose files are in disk/usb.
adopt() {
    mkdir -p disk/usb
    cp a disk/usb
    wizefs create usb --from disk/usb
}

# write_files FOLDER TEXT [EXTENSION] writes enough files for a mass change.
write_files() {
    mkdir -p "$1"
    for number in {1..250}; do echo "$2 $number" >"$1/$number.${3:-txt}"; done 2>/dev/null
}

certify_for_days() {
    mkdir -p root/tls
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -days "$1" \
        -keyout root/tls/key.pem -out root/tls/cert.pem
}
