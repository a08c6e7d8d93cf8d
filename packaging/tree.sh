#!/usr/bin/env bash
# Lays out what is installed: packaging/tree.sh PROGRAM FOLDER PREFIX. The units expect FOLDER to become PREFIX.
set -euo pipefail
program=$(realpath "$1") tree=$(realpath -m "$2") prefix=$3
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022

install -D -m 755 "$program" "$tree/bin/wizefs"
strip --strip-unneeded "$tree/bin/wizefs"

install -D -m 755 -t "$tree/lib/wizefs" packaging/systemd/reconnect-samba
install -D -m 755 -t "$tree/lib/systemd/system-generators" packaging/systemd/wizefs-generator
mkdir -p "$tree/lib/systemd/system"
for unit in packaging/systemd/*.service; do
    text=$(<"$unit")
    printf '%s\n' "${text//\/usr\//"$prefix"/}" >"$tree/lib/systemd/system/${unit##*/}"
done

install -D -m 644 packaging/deb/wizefs.desktop "$tree/share/applications/wizefs.desktop"
install -D -m 644 ui/src/icon.svg "$tree/share/icons/hicolor/scalable/apps/wizefs.svg"
install -D -m 644 -t "$tree/share/doc/wizefs" packaging/deb/copyright README.md CHANGELOG.md docs/*.md

mkdir -p "$tree/share/man/man1"
"$program" man "$tree/share/man/man1" --quiet >/dev/null

# The scripts call the program by the name under which it was called, so call it without its temporary path.
write_completions() {
    mkdir -p "$(dirname "$tree/share/$2")"
    PATH="$tree/bin:$PATH" wizefs completions "$1" >"$tree/share/$2"
}
write_completions bash bash-completion/completions/wizefs
write_completions fish fish/vendor_completions.d/wizefs.fish
# Debian's zsh has a folder of its own for packages.
if [ "$prefix" = /usr ]; then for_zsh=zsh/vendor-completions/_wizefs; else for_zsh=zsh/site-functions/_wizefs; fi
write_completions zsh "$for_zsh"
# When Tab is pressed for the first time, zsh reads the file as the body of a function. That first Tab needs an answer too.
# shellcheck disable=SC2016 # zsh expands it
echo '[ "${funcstack[1]}" != _wizefs ] || _clap_dynamic_completer_wizefs "$@"' >>"$tree/share/$for_zsh"
