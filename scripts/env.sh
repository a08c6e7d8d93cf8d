#!/usr/bin/env bash
# Prints the settings for calling cargo by hand. Without them, cargo would build RocksDB again, in the slow way.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh

prepare build >&2
printf 'export %s=%q\n' CARGO_TARGET_DIR "$CARGO_TARGET_DIR" ROCKSDB_LIB_DIR "$ROCKSDB_LIB_DIR" ROCKSDB_STATIC 1
