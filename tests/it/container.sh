# shellcheck shell=bash
# Containers without an engine, for container.rs. Each has its own processes, a root in memory with the /usr of this machine, and the
# capabilities of Docker and compose.yaml. Its volumes are NAME/wizefs, backup and invitations. $top is the source tree.

declare -A inits=() variables=()
of_docker=(chown dac_override fowner fsetid kill setgid setuid setpcap net_bind_service net_raw sys_chroot mknod audit_write setfcap)
added=$(sed -n '/cap_add:/,/security_opt:/s/^ *- \([A-Z_]*\)$/,+\L\1/p' "${top:?}/compose.yaml" | tr -d '\n')
capabilities=-all$(printf ',+%s' "${of_docker[@]}")$added
printf 'root:x:0:0::/root:/bin/sh\nann:x:4711:4711::/:/bin/sh\n' >passwd
mkdir backup invitations

# confined NAME prints the words that come before a command of that container.
confined() {
    echo setpriv --bounding-set "$capabilities" env -i -C /backup PATH=/opt:/usr/bin:/usr/sbin HOME=/root WIZEFS_ROOT=/wizefs \
        "${variables[$1]:-WIZEFS_LISTEN=off WIZEFS_GRPC_LISTEN=off}"
}

# In the new namespaces: make the root, and become the first process.
enter_image() {
    local name=$1 program=$2
    mount -t tmpfs -o mode=755 image "$name/image"
    cd "$name/image" || exit
    mkdir usr etc opt proc dev tmp root wizefs backup invitations old
    ln -s usr/{bin,sbin,lib,lib64} .
    ln -s /proc/self/fd dev/fd
    mknod -m 666 dev/null c 1 3
    mknod -m 666 dev/urandom c 1 9
    mknod -m 666 dev/fuse c 10 229
    cp "$top"/packaging/container/* opt
    cp ../../passwd etc
    touch opt/wizefs
    mount --bind -o ro "$program" opt/wizefs
    mount --bind -o ro /usr usr
    mount -t proc proc proc
    mount --rbind ../wizefs wizefs
    mount --bind ../../backup backup
    mount --bind ../../invitations invitations
    pivot_root . old
    mount --make-rprivate /old
    umount --lazy /old
    exec "${@:3}"
}

# start_container NAME [ENTRYPOINT...]
start_container() {
    local name=$1 entrypoint=("${@:2}")
    if ! mountpoint -q "$name/wizefs"; then
        mkdir -p "$name"/{wizefs,image}
        mount --bind "$name/wizefs" "$name/wizefs"
        mount --make-shared "$name/wizefs"
    fi
    # shellcheck disable=SC2046 # one word for each
    top=$top unshare --mount --pid --fork --kill-child --propagation unchanged \
        bash -ec "$(declare -f enter_image); enter_image \"\$@\"" - "$name" "$0" $(confined "$name") "${entrypoint[@]:-wizefs-container}" \
        >>"$name/log" 2>&1 &
    inits[$name]=$!
    eventually is_healthy "$name"
}

first_process() { pgrep --parent "${inits[$1]}"; }

# inside NAME COMMAND... is `docker exec`.
inside() {
    # shellcheck disable=SC2046 # one word for each
    nsenter --target "$(first_process "$1")" --mount --pid --root --wd $(confined "$1") "${@:2}"
}

is_healthy() { [ -S "$1/wizefs/node.sock" ] && inside "$1" wizefs status --json | grep '"running":true' >/dev/null; }

# It must end well.
stop_container() {
    kill "$(first_process "$1")"
    wait "${inits[$1]}"
    unset "inits[$1]"
}

remove_containers() {
    local name
    for name in "${!inits[@]}"; do
        kill -KILL "${inits[$name]}"
        wait "${inits[$name]}" || :
    done
    tail -n 30 ./*/log >&2
    umount --lazy ./*/wizefs
}
trap remove_containers EXIT
