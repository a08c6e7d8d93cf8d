#!/usr/bin/env bash
# Builds the container, and runs the node in it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

has docker || die "docker is missing; on Debian, as root: apt-get install -y docker.io"
docker info >/dev/null 2>&1 || die "the docker daemon does not answer: is it running, and may $(id -un) use it?"
export WIZEFS_DATA="${WIZEFS_DATA:-/var/lib/wizefs-docker}"
mkdir -p "$WIZEFS_DATA"
# Where systemd runs, every mount is shared. Elsewhere, the mounts of the container would be visible only inside it.
case "$(findmnt -n -o PROPAGATION -T "$WIZEFS_DATA")" in
*shared*) ;;
*) die "the mount of $WIZEFS_DATA is not shared; as root: mount --bind $WIZEFS_DATA $WIZEFS_DATA && mount --make-shared $WIZEFS_DATA" ;;
esac
# The node runs as root, and lets nobody else use its ports unless told.
export WIZEFS_USERS="${WIZEFS_USERS:-${SUDO_UID:-$(id -u)}}"
if docker compose version >/dev/null 2>&1; then
    docker compose up --build --detach
else
    # The same as compose.yaml.
    docker build --build-arg WIZEFS_COMMIT -t wizefs .
    docker rm -f wizefs >/dev/null 2>&1 || true
    docker run -d --name wizefs --init --network host --device /dev/fuse --cap-add SYS_ADMIN \
        --env WIZEFS_USERS --security-opt apparmor=unconfined --restart unless-stopped --stop-timeout 60 \
        --mount "type=bind,source=$WIZEFS_DATA,target=/wizefs,bind-propagation=rshared" wizefs
fi
say "the node runs in the container wizefs: REST on 127.0.0.1:13000, gRPC on 127.0.0.1:10000, root folder $WIZEFS_DATA; try:"
say "  docker exec wizefs wizefs status"
say "  docker exec wizefs wizefs create docs --mount"
say "  docker exec wizefs wizefs log"
