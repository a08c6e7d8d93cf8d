#!/usr/bin/env bash
# Formats ui/, builds ui/dist from ui/src, and then builds the program, which contains it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/interface.sh

(WIZEFS_REQUIRE_TOOLS=1 enter_ui && npx prettier --write --log-level warn .)
prepare build
build
# The types of requests and replies come from the node itself.
(
    temporary_root
    "$wizefs" --root "$root" node --listen 127.0.0.1:0 --grpc-listen off --quiet
    node ui/build.mjs --types "http://$(status_field rest --root "$root")/openapi.json"
)
build
