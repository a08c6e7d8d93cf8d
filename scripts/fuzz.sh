#!/usr/bin/env bash
# Runs cargo-fuzz on the targets of src/fuzzing.rs: ./start.sh fuzz [TARGET...]
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh

choose "$(sed -n 's/^    ("\([a-z0-9-]*\)", .*/\1/p' src/fuzzing.rs | xargs)" "$@"

# The parsers have no unsafe code, and a sanitizer would need a nightly Rust.
cargo_fuzz() {
    "$tools/bin/cargo-fuzz" "$1" --fuzz-dir tests/fuzz --target-dir "$CARGO_TARGET_DIR/fuzz" \
        --sanitizer none --codegen-units 16 parsers "${@:2}"
}

fuzz() {
    local folder="$CARGO_TARGET_DIR/fuzz/targets/$1"
    mkdir -p "$folder/corpus"
    WIZEFS_FUZZ="$1" WIZEFS_FUZZ_FOLDER="$folder" cargo_fuzz run "$folder/corpus" -- \
        -max_total_time=$((${WIZEFS_FUZZ_MINUTES:-10} * 60)) -timeout=60 -artifact_prefix="$folder/" -print_final_stats=1
}

prepare test
gate "install cargo-fuzz" install_crate cargo-fuzz 0.13.2
# Use the same versions of all crates as the program.
cp Cargo.lock tests/fuzz/
gate "build" cargo_fuzz build

for name in "${chosen[@]}"; do
    step "$name" fuzz "$name"
done
report
