#!/usr/bin/env bash
# Starts three nodes that reach one another on loopback. Their roots are below $WIZEFS_CLUSTER.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

prepare build
build
top="${WIZEFS_CLUSTER:-$HOME/.local/share/wize/cluster}"
port=11000
for name in office lab vault; do
    # The addresses are in node.conf, so that a node has them again when a later command starts it.
    (umask 077 && mkdir -p "$top/$name")
    [ -e "$top/$name/node.conf" ] ||
        printf '{"listen": "off", "grpc-listen": "off", "key-listen": "127.0.0.1:%s"}\n' "$port" >"$top/$name/node.conf"
    port=$((port + 1))
    if [ "$name" = office ] || grep -q peer-listen "$top/$name/node.conf"; then
        # In the root of a cluster, any command starts the node.
        "$wizefs" --root "$top/$name" status --json >/dev/null
    else
        line=$("$wizefs" --root "$top/office" invite --as office --at 127.0.0.1:0 --quiet)
        "$wizefs" --root "$top/$name" join "${line#wizefs join }" --as "$name" --quiet
    fi
done
# A node can be lost only when all three have a vote.
deadline=$((SECONDS + 60))
until [ "$("$wizefs" --root "$top/office" nodes | grep -cE '(master|voter) +(this one|reachable)')" = 3 ]; do
    [ $SECONDS -lt $deadline ] || die "the nodes do not find one another: see $top/office/node.log"
    sleep 0.2
done
say ""
"$wizefs" --root "$top/office" nodes
say ""
say "try:     alias office='$wizefs --root $top/office' lab='$wizefs --root $top/lab' vault='$wizefs --root $top/vault'"
say "         office create docs; office put README.md docs; lab log"
say "         curl -XPOST localhost:11000/key -d '{\"user1\": \"batman\"}'; curl 'localhost:11001/key/user1?level=linearizable'"
say "         kill -9 \$(cat $top/office/node.lock); lab create notes; lab nodes; office nodes"
say "to end:  office stop; lab stop; vault stop; rm -r $top"
