#!/usr/bin/env bash
# Boots a small Debian with the package in a container of systemd-nspawn, and tests it there: packaging/systemd/boot.sh
# PACKAGE FOLDER. The Debian in FOLDER is created once, from the release of this machine. Needs root, debootstrap and
# systemd-container.
set -euo pipefail
package=$1 folder=$2
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
debian=$folder/debian
mkdir -p "$folder"
# The container has no network, so it needs the dependencies of the package in advance.
packages=systemd,systemd-sysv,dbus,curl,$(dpkg-deb --field "$package" Depends | sed -e 's/([^)]*)//g' -e 's/ //g')
if [ ! -e "$folder/made" ] || [ -e "$debian/root/said" ] || [ "$(cat "$folder/made")" != "$packages" ]; then
    rm -rf "$debian" "$folder/made"
    release=$(. /etc/os-release && echo "$VERSION_CODENAME")
    debootstrap --variant=minbase --include="$packages" "$release" "$debian" http://deb.debian.org/debian \
        >"$folder/debootstrap.log" 2>&1 || { tail -n 5 "$folder/debootstrap.log"; exit 1; }
    echo "$packages" >"$folder/made"
fi

# run SCRIPT boots a fresh copy, and runs the script after each boot until it has finished or failed.
run() {
    local box=$folder/box
    rm -rf "$box"
    cp -a "$debian" "$box"
    install -m 644 "$package" "$box/root/wizefs.deb"
    install -m 755 "$here/$1" "$here/steps.sh" "$box/root/"
    cat >"$box/etc/systemd/system/inside.service" <<UNIT
[Unit]
After=multi-user.target
[Service]
Type=oneshot
ExecStart=/root/$1
ExecStopPost=/bin/systemctl --no-block poweroff
TimeoutStartSec=300
UNIT
    mkdir -p "$box/etc/systemd/system/default.target.wants"
    ln -sf ../inside.service "$box/etc/systemd/system/default.target.wants/inside.service"

    local last="again"
    while [ "$last" = again ]; do
        echo "boot" >"$box/root/said"
        timeout 400 systemd-nspawn -D "$box" --register=no --keep-unit --bind=/dev/fuse --property='DeviceAllow=/dev/fuse rwm' \
            --private-network --boot </dev/null >"$folder/boot.log" 2>&1 || true
        cat "$box/root/said"
        last=$(tail -n 1 "$box/root/said")
    done
    [ "$last" = "all as it should be" ]
}

run inside.sh
run reboots.sh
