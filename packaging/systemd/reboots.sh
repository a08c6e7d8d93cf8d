#!/usr/bin/env bash
# Runs in the container of boot.sh after each boot. A program saves into four shares from early in the boot until it is killed. Each save
# must either fail, or be in its bucket.
set -uo pipefail
# shellcheck source=packaging/systemd/steps.sh
source /root/steps.sh
shares=(at-start unit fstab early-fstab)

set_up() {
    dpkg -i /root/wizefs.deb
    systemctl enable --now wizefs-node
    for share in "${shares[@]}"; do
        wizefs create "$share"
        mkdir -m 777 "/srv/$share"
    done

    mkdir /etc/systemd/system/wizefs@unit.service.d
    printf '[Service]\nEnvironment="WIZEFS_MOUNT=/srv/unit --allow-other"\n' >/etc/systemd/system/wizefs@unit.service.d/where.conf
    echo 'fstab /srv/fstab wizefs root=/var/lib/wizefs,allow_other,nofail,_netdev 0 0' >/etc/fstab
    echo 'early-fstab /srv/early-fstab wizefs allow_other 0 0' >>/etc/fstab

    install -o nobody /dev/null /var/saved
    cat >/usr/local/bin/load <<'LOAD'
while sleep 0.01; do
    for share in /srv/*; do
        file=$share/$EPOCHREALTIME
        echo "$file" >"$file" && echo "$file" >>/var/saved
    done
done 2>/dev/null
LOAD
    printf '[Unit]\nDefaultDependencies=no\n[Service]\nUser=nobody\nExecStart=/bin/bash /usr/local/bin/load\n[Install]\nWantedBy=sysinit.target\n' \
        >/etc/systemd/system/load.service

    systemctl daemon-reload
    wizefs mount at-start /srv/at-start --allow-other --at-start && systemctl enable --now wizefs@unit && mount -a &&
        chmod 777 /srv/* && systemctl enable --now load
}

has_new_save() { tail -n "+$2" /var/saved | grep "^/srv/$1/" >/dev/null; }

accept_saves() {
    local next=$(($(wc -l </var/saved) + 2))
    for share in "${shares[@]}"; do
        until_true mounted "/srv/$share" && until_true has_new_save "$share" "$next" || return
    done
}

has_all_saves() { xargs -a /var/saved cat | cmp - /var/saved; }

echo >>/root/boots
boot=$(wc -l </root/boots)
[ "$boot" -gt 1 ] || step "four shares are set up" set_up

step "all shares accept saves" accept_saves
step "the node is the unit's" test "$(pid)" = "$(cat /var/lib/wizefs/node.lock)"
step "it stops after the users of fstab's mount" sh -c "systemctl show -p After srv-fstab.mount | grep wizefs-node"
step "it is ready" until_true curl -sS --fail http://127.0.0.1:13000/readyz
if [ "$boot" = 2 ]; then
    step "the node is restarted under load" systemctl restart wizefs-node
    step "with all shares" accept_saves
    step "the node is killed under load" kill -9 "$(pid)"
    step "and returns with all shares" accept_saves
fi

step "the load is paused" systemctl stop load
step "no accepted save is missing" has_all_saves
step "no save went into a bare mountpoint" test "$(find /srv -mindepth 1 -maxdepth 1 | wc -l)" = "${#shares[@]}"
step "all are recorded" sh -c "wizefs sync --strict && wizefs verify && wizefs integrity"
if [ "$boot" = 5 ]; then
    echo "all as it should be"
    exit
fi

step "the load continues" systemctl start load
step "in all shares" accept_saves
echo again
# This ends all processes at once.
[ "$boot" != 3 ] || systemctl --force --force reboot >/dev/null 2>&1
