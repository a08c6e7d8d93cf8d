#!/usr/bin/env bash
# Compiles programs of tests with little optimisation: rustc.sh RUSTC ARGUMENT... build.sh makes it the RUSTC_WRAPPER of cargo.
# A profile of cargo cannot tell a package from its tests, so it would take a second build of each package.
set -euo pipefail

if [[ " $* " == *" --test "* ]]; then
    case "${CARGO_PKG_NAME:-}" in
    # Only these tests compute much themselves.
    wizefs-cluster | wizefs-fs | wizefs-ledger | wizefs-zip) level=1 ;;
    *) level=0 ;;
    esac
    set -- "$@" -C "opt-level=$level" -C codegen-units=16 -C debug-assertions=off
fi
exec ${WIZEFS_RUSTC_WRAPPER:+"$WIZEFS_RUSTC_WRAPPER"} "$@"
