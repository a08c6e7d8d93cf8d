#!/usr/bin/env bash
# Runs a quick round of each benchmark.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/interface.sh

load_quickly() {
    { has wrk && has nginx; } || tool_is_missing "wrk and nginx are missing (apt-get install wrk nginx-light)"
    build
    WIZEFS_LOAD_SECONDS=1 WIZEFS_LOAD_ROUNDS=1 WIZEFS_LOAD_MIB=64 benches/rest/run.sh "$wizefs"
}

compare_sustained() {
    { has restic && has bindfs && has gocryptfs; } || tool_is_missing "restic, bindfs and gocryptfs are missing (apt-get install restic bindfs gocryptfs)"
    build
    WIZEFS_FILES=500 WIZEFS_LOAD_MIB=64 WIZEFS_LOAD_ROUNDS=1 benches/sustained/run.py "$wizefs"
}

compare_versions() {
    { has restic && has borg; } || tool_is_missing "restic and borg are missing (apt-get install restic borgbackup)"
    build
    WIZEFS_FILES=200 WIZEFS_LOAD_MIB=16 WIZEFS_TRANSACTIONS=2000 WIZEFS_LOAD_ROUNDS=1 benches/versions/run.py "$wizefs"
}

compare_snapshots() {
    build
    WIZEFS_FILES=400 WIZEFS_LOAD_ROUNDS=1 benches/snapshots/run.py "$wizefs"
}

compare_packages() {
    has bagit.py || tool_is_missing "bagit.py is missing (pip install bagit)"
    build
    WIZEFS_FILES=1000 WIZEFS_LOAD_MIB=16 WIZEFS_LOAD_ROUNDS=1 benches/evidence/run.py "$wizefs"
}

compare_offsite() {
    has restic || tool_is_missing "restic is missing (apt-get install restic)"
    install_conda seaweedfs 4.18
    build
    WIZEFS_FILES=200 WIZEFS_LOAD_MIB=16 WIZEFS_LOAD_ROUNDS=1 benches/offsite/run.py "$wizefs" "$tools/seaweedfs/bin/weed"
    WIZEFS_FILES=200 WIZEFS_DAYS=1 WIZEFS_LOAD_ROUNDS=1 benches/offsite/month.py "$wizefs" "$tools/seaweedfs/bin/weed"
    WIZEFS_FILES=200 WIZEFS_LOAD_MIB=32 WIZEFS_LOAD_ROUNDS=1 benches/offsite/stores.py "$wizefs" "$tools/seaweedfs/bin/weed"
}

compare_stake() {
    { has wrk && has etcd && has strace; } || tool_is_missing "wrk, etcd and strace are missing (apt-get install wrk etcd-server strace)"
    build
    WIZEFS_LOAD_SECONDS=1 WIZEFS_LOAD_ROUNDS=1 WIZEFS_PAUSE_SECONDS=1 WIZEFS_IDLE_SECONDS=1 benches/cluster/run.py "$wizefs" stake
}

compare_shards() {
    { has wrk && has etcd; } || tool_is_missing "wrk and etcd are missing (apt-get install wrk etcd-server)"
    build
    WIZEFS_CHANGES=400 WIZEFS_TRANSACTIONS=2000 benches/cluster/run.py "$wizefs" shards
}

time_calls() {
    [ "$(id -u)" = 0 ] || tool_is_missing "calls need root, for their network namespaces"
    build
    (enter_ui)
    WIZEFS="$wizefs" node benches/calls/run.mjs 1
}

prepare campaigns
step "benchmark, a quick round" cargo bench --locked --bench against_native -- --quick
step "verify and log, a quick round" cargo bench --locked --bench against_native -- --quick --checks
step "benchmark of recording, a quick round" cargo bench --locked --bench recording -- --files 2000
step "benchmark of the ledger, a quick round" \
    cargo run -q --release --locked -p wizefs-ledger --example throughput -- 5000
step "benchmark of archives, a quick round" env WIZEFS_BENCH_MEMBERS=1000 WIZEFS_BENCH_MIB=16 \
    WIZEFS_BENCH_FILES=300 WIZEFS_BENCH_ADD_MIB=16 \
    cargo bench --locked -p wizefs-fs --bench archives
step "sustained work beside restic, git, bindfs and gocryptfs, a quick round" compare_sustained
step "REST beside nginx, a quick round" load_quickly
step "versions beside restic and borg, a quick round" compare_versions
step "snapshots beside bindfs, a quick round" compare_snapshots
step "packages beside bagit-python, a quick round" compare_packages
step "the offsite store beside restic, a quick round" compare_offsite
step "stake beside Raft and etcd, a quick round" compare_stake
step "shards beside a node alone, a quick round" compare_shards
step "scripted shards, a quick round" cargo bench --locked --bench shards -- 20 2
step "calls, a quick round" time_calls
report
