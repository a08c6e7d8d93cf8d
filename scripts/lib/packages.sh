# shellcheck shell=bash
# Installs the Debian packages that a job needs.

# RocksDB's bindings are generated with libclang, which has no program to look for.
has_libclang() {
    local found
    found=$(compgen -G "${LIBCLANG_PATH:-/usr/lib/llvm-*/lib}/libclang*.so*" || compgen -G '/usr/lib/*/libclang*.so*' || true)
    [ -n "$found" ] && has clang
}

# Each of these functions prints the missing packages for one job.

missing_for_linker() { has cc || echo gcc libc6-dev; }

missing_for_build() {
    missing_for_linker
    has fusermount3 || echo fuse3
    has g++ || echo g++
    has make || echo make
    has_libclang || echo clang libclang-dev
}

missing_for_release() {
    missing_for_build
    has dpkg-shlibdeps || echo dpkg-dev
}

missing_for_desktop() {
    missing_for_build
    pkg-config --exists webkit2gtk-4.1 2>/dev/null || echo libwebkit2gtk-4.1-dev
    has Xvfb && has wmctrl && has openbox && has dbus-daemon || echo xvfb wmctrl openbox dbus-daemon
    /usr/bin/python3 -c 'import dbus, gi' 2>/dev/null || echo python3-dbus python3-gi
    has ss || echo iproute2
    has ps || echo procps
    has xdotool || echo xdotool
    has curl || echo curl
}

missing_for_lint() {
    missing_for_build
    has git || echo git
    has python3 || echo python3
    python3 -c 'import venv, ensurepip' 2>/dev/null || echo python3-venv
    has shellcheck || echo shellcheck
}

# No browser, server or Python package belongs here.
missing_for_test() {
    missing_for_build
    has python3 || echo python3
    has curl || echo curl
    has openssl || echo openssl
    has sqlite3 || echo sqlite3
    has zip || echo zip
    has unzip || echo unzip
    has 7z || echo p7zip-full
    has bsdtar || echo libarchive-tools
    has zstd || echo zstd
    has umount || echo mount
    has findmnt || echo util-linux
    has ip || echo iproute2
    has setfacl || echo acl
    has setfattr || echo attr
    has mkfs.ext4 || echo e2fsprogs
    has mkfs.xfs || echo xfsprogs
    has mkfs.btrfs || echo btrfs-progs
}

missing_for_all_tests() {
    missing_for_test
    missing_for_lint
    python3 -c 'import cryptography' 2>/dev/null || /usr/bin/python3 -c 'import cryptography' 2>/dev/null || echo python3-cryptography
    has age || echo age
    has cadaver || echo cadaver
    has nginx || echo nginx-light
    has ssh-keygen || echo openssh-client
    has rsync || echo rsync
    has bindfs || echo bindfs
    has gocryptfs || echo gocryptfs
    has strace || echo strace
    has mkfs.exfat && has mount.exfat-fuse || echo exfatprogs exfat-fuse
    has chromium || echo chromium
    has lowntfs-3g || echo ntfs-3g
    has systemd-analyze || echo systemd
    has man || echo man-db
}

missing_for_campaigns() {
    missing_for_all_tests
    has smbd && has smbclient || echo samba smbclient
    compgen -G '/usr/lib/*/samba/vfs/fruit.so' >/dev/null || echo samba-vfs-modules
    has soffice || echo libreoffice-writer-nogui
    compgen -G '/usr/lib/postgresql/*/bin/pg_amcheck' >/dev/null || echo postgresql
    has nft || echo nftables
    has turnserver || echo coturn
    # pjdfstest is linked with this library.
    [ -e /usr/include/sys/acl.h ] || echo libacl1-dev
    has dpkg-shlibdeps || echo dpkg-dev
}

install_missing() {
    local packages as_root
    packages=$(PATH="$PATH:/usr/sbin:/sbin" "missing_for_$1" | tr '\n' ' ')
    [ -z "$packages" ] && return 0
    has apt-get || die "these are missing, and there is no apt-get to install them: $packages"
    if [ "$(id -u)" = 0 ]; then
        as_root=()
    elif has sudo && { sudo -n true 2>/dev/null || [ -t 0 ]; }; then
        as_root=(sudo)
    else
        die "these are missing; as root: apt-get install -y $packages"
    fi
    say "installing: $packages"
    "${as_root[@]}" apt-get update -q
    # shellcheck disable=SC2086 # one word for each package
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends $packages
}
