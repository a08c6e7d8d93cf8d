#!/usr/bin/env bash
# Boots a small Debian with the package in a container of systemd-nspawn, and runs inside.sh in it: packaging/systemd/boot.sh
# PACKAGE FOLDER. The Debian in FOLDER is created once, from the release of this machine. Needs root, debootstrap and
# systemd-container.
set -euo pipefail
package=$1 folder=$2
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
debian=$folder/debian
mkdir -p "$folder"
# The container has no network, so it needs the dependencies of the package in advance.
packages=systemd,systemd-sysv,dbus,curl,$(dpkg-deb --field "$package" Depends | sed -e 's/([^)]*)//g' -e 's/ //g')
if [ ! -e "$folder/made" ] || [ "$(cat "$folder/made")" != "$packages" ]; then
    rm -rf "$debian" "$folder/made"
    release=$(. /etc/os-release && echo "$VERSION_CODENAME")
    debootstrap --variant=minbase --include="$packages" "$release" "$debian" http://deb.debian.org/debian \
        >"$folder/debootstrap.log" 2>&1 || { tail -n 5 "$folder/debootstrap.log"; exit 1; }
    echo "$packages" >"$folder/made"
fi
rm -rf "$debian/var/lib/wizefs" "$debian/root/said"
install -m 644 "$package" "$debian/root/wizefs.deb"
install -m 755 "$here/inside.sh" "$debian/root/inside.sh"
# This runs when everything is started, and then the container stops.
cat >"$debian/etc/systemd/system/inside.service" <<'UNIT'
[Unit]
After=multi-user.target
[Service]
Type=oneshot
ExecStart=/root/inside.sh
ExecStopPost=/bin/systemctl --no-block poweroff
TimeoutStartSec=300
UNIT
mkdir -p "$debian/etc/systemd/system/default.target.wants"
ln -sf ../inside.service "$debian/etc/systemd/system/default.target.wants/inside.service"
timeout 400 systemd-nspawn -D "$debian" --register=no --keep-unit --bind=/dev/fuse --property='DeviceAllow=/dev/fuse rwm' \
    --private-network --boot </dev/null >"$folder/boot.log" 2>&1 || true
cat "$debian/root/said"
[ "$(tail -n 1 "$debian/root/said")" = "all as it should be" ]
