#!/usr/bin/env bash
# Makes the Debian package of the window and prints its path: desktop/deb.sh PROGRAM FOLDER. The entry in the menu and the icon
# are in the package wizefs.
set -euo pipefail
program=$(realpath "$1") out=$(realpath "$2")
cd "$(dirname "${BASH_SOURCE[0]}")"
version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
install -d -m 755 "$tree" "$tree/DEBIAN"
install -D -m 755 "$program" "$tree/usr/bin/wizefs-desktop"
install -D -m 644 -t "$tree/etc/xdg/autostart" wizefs-login.desktop
install -D -m 644 -t "$tree/usr/share/doc/wizefs-desktop" ../packaging/deb/copyright
echo /etc/xdg/autostart/wizefs-login.desktop >"$tree/DEBIAN/conffiles"
# The page uses light-dark(), which older versions of WebKitGTK do not have.
cat >"$tree/DEBIAN/control" <<END
Package: wizefs-desktop
Version: $version
Architecture: $(dpkg --print-architecture)
$(grep '^Maintainer:' ../packaging/deb/control)
Depends: wizefs (>= $version), libwebkit2gtk-4.1-0 (>= 2.46), xdg-utils
Section: utils
Priority: optional
Description: the interface of wizefs in its own window
 With notifications, and an icon in the tray on desktops that have one.
END
package="$out/wizefs-desktop_${version}_$(dpkg --print-architecture).deb"
dpkg-deb --root-owner-group -Zxz -z2 --build "$tree" "$package" >/dev/null
printf '%s\n' "$package"
