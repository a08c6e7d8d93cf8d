#!/usr/bin/env bash
# Makes the Debian package from a built program and prints its path: packaging/deb.sh PROGRAM FOLDER. ./start.sh deb builds the
# program first.
set -euo pipefail
program=$(realpath "$1")
out=$(realpath "$2")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -n 1)
architecture=$(dpkg --print-architecture)
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
chmod 755 "$tree"
doc="$tree/usr/share/doc/wizefs"

packaging/tree.sh "$program" "$tree/usr" /usr
mkdir -p "$tree/usr/sbin" "$tree/DEBIAN"
# mount(8) searches /sbin, which is /usr/sbin.
ln -s ../bin/wizefs "$tree/usr/sbin/mount.wizefs"
ln -s ../bin/wizefs "$tree/usr/sbin/mount.fuse.wizefs"
printf 'wizefs (%s) unstable; urgency=medium\n\n  * CHANGELOG.md says what is in it.\n\n -- The wizefs authors <wizefs@wizefs.invalid>  %s\n' \
    "$version" "$(date -R)" | gzip -9 -n >"$doc/changelog.gz"
chmod 644 "$doc/changelog.gz"

install -D -m 644 packaging/deb/mount.wizefs.8 "$tree/usr/share/man/man8/mount.wizefs.8"
ln -s mount.wizefs.8.gz "$tree/usr/share/man/man8/mount.fuse.wizefs.8.gz"
find "$tree/usr/share/man" -type f -exec gzip -9 -n {} +

# The libraries that the program needs, with the versions of the machine on which it was built.
depends=$(cd "$tree" && mkdir debian && printf 'Source: wizefs\n\nPackage: wizefs\nArchitecture: any\n' >debian/control &&
    dpkg-shlibdeps -O --ignore-missing-info usr/bin/wizefs 2>/dev/null | sed -n 's/^shlibs:Depends=//p')
rm -rf "$tree/debian"
size=$(du -sk --exclude=DEBIAN "$tree" | cut -f1)
sed -e "s/@VERSION@/$version/" -e "s/@ARCHITECTURE@/$architecture/" -e "s/@SIZE@/$size/" -e "s/@DEPENDS@/$depends/" \
    packaging/deb/control >"$tree/DEBIAN/control"
install -m 755 packaging/deb/postinst packaging/deb/prerm packaging/deb/postrm "$tree/DEBIAN"
(cd "$tree" && find usr -type f -exec md5sum {} + >DEBIAN/md5sums && chmod 644 DEBIAN/md5sums DEBIAN/control)
package="$out/wizefs_${version}_$architecture.deb"
dpkg-deb --root-owner-group -Zxz -z2 --build "$tree" "$package" >/dev/null
printf '%s\n' "$package"
