#!/usr/bin/env bash
# Builds the image, and runs a node in a container, or with --cluster three.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

has_compose() { docker compose version >/dev/null 2>&1; }

# Where systemd runs, every mount is shared. Elsewhere, mounts would not pass between the host and the container.
expect_shared() {
    mkdir -p "$1"
    [[ "$(findmnt -n -o PROPAGATION -T "$1")" == *shared* ]] ||
        die "the mount of $1 is not shared; as root: mount --bind $1 $1 && mount --make-shared $1"
}

# The same as compose.yaml.
run_without_compose() {
    docker build --build-arg WIZEFS_COMMIT -t wizefs .
    if docker container inspect wizefs >/dev/null 2>&1; then
        docker stop wizefs
        docker rm wizefs
    fi
    docker run --detach --name wizefs --init --network host --device /dev/fuse --cap-add SYS_ADMIN --cap-add LEASE \
        --security-opt apparmor=unconfined --restart unless-stopped --stop-timeout 60 --env WIZEFS_OWNERS \
        --volume "$WIZEFS_DATA:/wizefs:rshared" --volume "$WIZEFS_BACKUP:/backup:rslave" \
        --volume /etc/passwd:/etc/passwd:ro --volume /etc/group:/etc/group:ro wizefs
}

start_node() {
    export WIZEFS_DATA="${WIZEFS_DATA:-/var/lib/wizefs-docker}" WIZEFS_BACKUP="${WIZEFS_BACKUP:-/var/lib/wizefs-backup}"
    expect_shared "$WIZEFS_DATA"
    expect_shared "$WIZEFS_BACKUP"
    if has_compose; then docker compose up --build --detach; else run_without_compose; fi

    say "the node runs in the container wizefs: REST on 127.0.0.1:13000, gRPC on 127.0.0.1:10000, root folder $WIZEFS_DATA; try:"
    say "  docker exec wizefs wizefs create docs --mount"
    say "  docker exec wizefs chown ${SUDO_USER:-$(id -un)} /wizefs/mnt/docs"
    say "  cp README.md $WIZEFS_DATA/mnt/docs/"
    say "  docker exec wizefs wizefs log docs"
}

start_cluster() {
    has_compose || die "docker compose is missing: see https://docs.docker.com/compose/install/"
    docker compose --file compose.cluster.yaml up --build --detach --wait

    say "the nodes office, lab and vault serve the ledger on 127.0.0.1:4000 to 4002, and keys on 11001 to 11003; try:"
    say "  docker exec wizefs-office wizefs nodes"
    say "  curl -XPOST localhost:11001/key -d '{\"user1\": \"batman\"}'; curl 'localhost:11002/key/user1?level=linearizable'"
    say "to end:  docker compose --file compose.cluster.yaml down --volumes"
}

[[ "$*" == '' || "$*" == --cluster ]] || die "usage: ./start.sh docker [--cluster]"
has docker || die "docker is missing; on Debian, as root: apt-get install -y docker.io"
docker info >/dev/null 2>&1 || die "the docker daemon does not answer: is it running, and may $(id -un) use it?"
# The node runs as root, and lets nobody else use its ports unless told.
export WIZEFS_OWNERS="${WIZEFS_OWNERS:-${SUDO_UID:-$(id -u)}}"
if [ $# = 0 ]; then start_node; else start_cluster; fi
