#!/usr/bin/env bash
# Measures the ledger for docs/PERFORMANCE.md.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh

prepare build
step "the ledger alone, beside signing alone and RocksDB alone" cargo run -q --release --locked --workspace \
    --example throughput -- "${WIZEFS_BENCH_TRANSACTIONS:-1000000}" docs/throughput.svg
for copiers in 1 2 4; do
    step "through a mount, copies at once: $copiers" cargo bench --locked --workspace --bench recording -- \
        --files "${WIZEFS_BENCH_FILES:-100000}" --rounds "${WIZEFS_BENCH_ROUNDS:-1}" --copiers "$copiers"
done
report
