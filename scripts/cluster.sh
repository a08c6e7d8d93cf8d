#!/usr/bin/env bash
# Starts three nodes that reach one another on loopback, with --stake four that vote by stake, or with --shards a main chain
# and two shards.
# Their roots are below $WIZEFS_CLUSTER. Each kind has its own default folder and ports, so all can run at once.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

# on NAME ARGUMENT... runs a command in the root of a node.
on() { "$wizefs" --root "$top/$1" "${@:2}"; }

# wait_until COMPLAINT COMMAND...
wait_until() {
    local deadline=$((SECONDS + 60))
    until "${@:2}"; do
        [ $SECONDS -lt $deadline ] || die "$1: see $top/office/node.log"
        sleep 0.2
    done
}

# Only a cluster with stake has the root `court`, and only shards have the root `archive`.
refuse_other_kind() {
    local found=raft
    [ -d "$top/office" ] || return 0
    [ ! -d "$top/court" ] || found=stake
    [ ! -d "$top/archive" ] || found=shards
    [ $found = "$kind" ] || die "$top has a cluster of another kind: set WIZEFS_CLUSTER to another folder"
}

# The addresses are in node.conf, so that a node has them again when a later command starts it.
create_roots() {
    local name port=$first_port
    (umask 077 && mkdir -p "${names[@]/#/"$top/"}")
    for name in "${names[@]}"; do
        [ -e "$top/$name/node.conf" ] ||
            printf '{"listen": "off", "grpc-listen": "off", "key-listen": "127.0.0.1:%s"}\n' "$port" >"$top/$name/node.conf"
        port=$((port + 1))
    done
}

start_nodes() {
    local name line
    for name in "${names[@]}"; do
        if grep -q peer-listen "$top/$name/node.conf"; then
            # In the root of a cluster, any command starts the node.
            on "$name" status --json >/dev/null
        elif [ "$name" != office ]; then
            line=$(on office invite --as office --at 127.0.0.1:0 --quiet)
            on "$name" join "${line#wizefs join }" --as "$name" --quiet
        fi
    done
}

# A node can be lost only when all three have a vote.
three_vote() { [ "$(on office nodes | grep -cE '(master|voter) +(this one|reachable)')" = 3 ]; }

four_answer() { [ "$(on office nodes --json | grep -o '"reachable":true' | wc -l)" = 4 ]; }

# stake_matches NAME PATTERN looks at `wizefs stake --json`, which is one line without spaces between its tokens.
stake_matches() { [[ "$(on "$1" stake --json)" =~ $2 ]]; }

is_staked() { stake_matches "$1" '"is_staked":true'; }

# Print the id of the request to switch. It fails if this node does not have that request yet.
switch_id() { on "$1" agree --json | grep -oP '"id":"\K[^"]*(?=","short_id":"[^"]*","kind":"switch")'; }

# A step that an interrupted run has taken is not repeated, so that the weights stay equal.
switch_to_stake() {
    local name
    for name in "${names[@]}"; do
        stake_matches "$name" '"own":true[^}]*"locked":0' || continue
        [ "$name" = office ] || on office send default "$name" 1000 --minenow --quiet >/dev/null
        on "$name" stake 1000 --quiet >/dev/null
    done
    for name in "${names[@]}"; do
        ! is_staked "$name" || continue
        wait_until "$name has no request to switch" switch_id "$name" >/dev/null
        on "$name" agree "$(switch_id "$name")" -y --quiet >/dev/null
    done
}

start_stake() {
    local name
    wait_until "the nodes do not find one another" four_answer
    is_staked office || switch_to_stake
    for name in "${names[@]}"; do
        wait_until "$name has not switched to stake" is_staked "$name"
    done
}

start_shards() {
    local name line
    for name in "${names[@]:1}"; do
        line=$(on office invite --shard --as office --at 127.0.0.1:0 --quiet)
        on "$name" join "${line#wizefs join }" --as "$name" --quiet
    done
}

try_shards() {
    say "         lab create docs; lab put README.md docs; lab proof docs/README.md -o $top/proof"
    say "         archive shards --policy > $top/keys; archive verify README.md --proof $top/proof --policy $top/keys"
    say "         office send default lab 10; lab send default archive 5 --main; archive wallet list --main"
    say "         office stop; lab put Cargo.toml docs; lab status; office log; lab sync --main"
}

try_raft() {
    say "         office create docs; office put README.md docs; lab log"
    say "         curl -XPOST localhost:11000/key -d '{\"user1\": \"batman\"}'; curl 'localhost:11001/key/user1?level=linearizable'"
    say "         kill -9 \$(cat $top/office/node.lock); lab create notes; lab nodes; office nodes"
}

try_stake() {
    say "         office create docs; office put README.md docs; office bucket readers docs lab; lab log"
    say "         office proof docs/README.md -o $top/proof; court nodes --policy > $top/keys"
    say "         court verify README.md --proof $top/proof --policy $top/keys"
    say "         curl -XPOST localhost:11010/key -d '{\"office/user1\": \"batman\"}'; curl 'localhost:11011/key/office%2Fuser1?level=linearizable'"
    say "         lab agree --allowance 2G; vault agree; vault stake"
    say "         kill -9 \$(cat $top/office/node.lock); lab create notes; lab nodes; office nodes"
}

print_what_to_try() {
    local name aliases='' stops=''
    for name in "${names[@]}"; do
        aliases+=" $name='$wizefs --root $top/$name'"
        stops+="$name stop; "
    done
    say ""
    if [ "$kind" = shards ]; then on office shards; else on office nodes; fi
    say ""
    say "try:     alias$aliases"
    "try_$kind"
    say "to end:  ${stops}rm -r $top"
}

case "$*" in
"") kind=raft folder=cluster first_port=11000 names=(office lab vault) ;;
--stake) kind=stake folder=cluster-stake first_port=11010 names=(office lab vault court) ;;
--shards) kind=shards folder=shards first_port=11020 names=(office lab archive) ;;
*) die "usage: ./start.sh cluster [--stake | --shards]" ;;
esac
top="${WIZEFS_CLUSTER:-$HOME/.local/share/wize/$folder}"
refuse_other_kind
prepare build
build
create_roots
case $kind in
raft) start_nodes; wait_until "the nodes do not find one another" three_vote ;;
stake) start_nodes; start_stake ;;
shards) start_shards ;;
esac
print_what_to_try
