# shellcheck shell=bash
# The checks of the interface: its sources, in a browser, and in its window.

# shellcheck disable=SC2154 # build.sh sets the variables

# Change to ui/, and install its packages.
enter_ui() {
    cd ui || exit
    { has node && has npm; } || tool_is_missing "Node.js and npm are missing: see https://nodejs.org"
    [ "$(node -p 'process.versions.node.split(".")[0]')" -ge 26 ] || tool_is_missing "Node.js is older than 26: see https://nodejs.org"
    [ node_modules/.package-lock.json -nt package-lock.json ] ||
        npm ci --ignore-scripts --no-audit --no-fund || tool_is_missing "the packages of ui/ cannot be installed"
}

# ui/dist holds what ui/src makes, so that nobody who builds needs Node.js. It is built into an empty folder, because files that
# are left over would not be noticed.
check_ui() {
    local built="$CARGO_TARGET_DIR/ui-dist"
    enter_ui
    npx prettier --check . || die "ui/ is not formatted: ./start.sh ui"
    npx tsc
    npx oxlint
    rm -rf "$built"
    node build.mjs "$built"
    diff -rq "$built" dist || die "ui/dist differs from what ui/src makes: ./start.sh ui"
    node --test --test-reporter=spec test/unit/*.test.mjs
}

# People's ways through the interface, in a real browser and against a real node: test_ui PATTERN...
test_ui() {
    enter_ui
    has "${CHROMIUM:-chromium}" || tool_is_missing "chromium is missing (apt-get install chromium)"
    # shellcheck disable=SC2068 # the patterns are expanded here, below ui/
    WIZEFS="$wizefs" node --test --test-reporter=spec --test-concurrency="$(nproc)" $@
}

# The window is not in the workspace, because it needs WebKitGTK. Clippy runs as its compiler, so its dependencies are compiled once.
build_desktop() {
    local job
    install_missing desktop
    cargo fmt --check --manifest-path desktop/Cargo.toml
    for job in test build; do
        RUSTC_WORKSPACE_WRAPPER=clippy-driver CLIPPY_ARGS=-Dwarnings cargo "$job" -q --release --locked \
            --manifest-path desktop/Cargo.toml --target-dir "$CARGO_TARGET_DIR/tools/desktop"
    done
}

test_desktop() {
    local program="$CARGO_TARGET_DIR/tools/desktop/release/wizefs-desktop"
    mkdir -p "$CARGO_TARGET_DIR/ui"
    desktop/test.py "$wizefs" "$program" "$CARGO_TARGET_DIR/ui"
    say "program  $program"
    has dpkg-deb || tool_is_missing "dpkg-deb is missing, so the window has no package"
    printf 'package  '
    desktop/deb.sh "$program" "$CARGO_TARGET_DIR"
}
