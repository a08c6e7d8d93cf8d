#!/usr/bin/env bash
# Builds wizefs, and runs it, its tests or its benchmarks: ./start.sh [JOB]
#   ./start.sh          builds wizefs, creates and mounts the bucket `docs`, and prints where it is
#   ./start.sh install  builds wizefs, and installs it in /usr/local, or in the folder that follows
#   ./start.sh cluster  three nodes with one history on this machine, and what to try; with --stake, four that vote by stake;
#                       with --shards, a main chain and two shards
#   ./start.sh check    runs the structure checks, the lints, the tests near your change, and one journey
#   ./start.sh test     runs the tests of the libraries and the program's main journeys; with --all, the other tests too;
#                       with a word, only those whose names contain it
#   ./start.sh lint     checks format, lints, generated files and dependencies
#   ./start.sh campaigns  runs the long tests; with subjects, only those. .ci/run leaves out `browser`
#   ./start.sh env      prints the settings for cargo by hand: eval "$(./start.sh env)"
#   ./start.sh ui       builds the interface from ui/src: run it after changes there, and after a merge; needs Node.js 26
#   ./start.sh ui-test  runs the journeys in a real browser, and saves pictures of each screen
#   ./start.sh desktop  builds the window for the interface and its Debian package, and tries it on a virtual screen
#   ./start.sh bench    runs a quick round of each benchmark
#   ./start.sh figures  measures the ledger for docs/PERFORMANCE.md: a million transactions, 100,000 mounted files; some minutes
#   ./start.sh soak     runs the campaigns at full size, for many hours; with names, only those parts
#   ./start.sh fuzz     runs cargo-fuzz on the parsers, ten minutes for each target; with names, only those targets
#   ./start.sh release  builds the archive, the Debian package and their checksums
#   ./start.sh deb      builds the Debian package, and prints its path
#   ./start.sh systemd  boots a Debian with the package in a container, and tests its units and fstab; some minutes
#   ./start.sh docker   builds the container and runs the node in it; with --cluster, three nodes
# It can be run again at any time. It installs missing packages through apt if it may, and names them otherwise.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

job="scripts/${1:-up}.sh"
[ ! -x "$job" ] || exec "$job" "${@:2}"
sed -n '2,$s/^# //p' start.sh
[ "$1" = help ] || exit 2
