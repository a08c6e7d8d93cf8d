# shellcheck shell=bash
# Finds the tests near a change, for `./start.sh check`.

# shellcheck disable=SC2154 # build.sh and steps.sh set the variables

last_pass="$CARGO_TARGET_DIR/last-passed-commit"
last_failures="$CARGO_TARGET_DIR/last-failed-tests"
journey=journey::mount::own_folder_as_root

remember_pass() { say "${WIZEFS_COMMIT%-dirty}" >"$last_pass"; }

# Save the names of the Rust tests that have failed so far.
remember_failed_tests() { extract_from_all failed-names >"$last_failures"; }

# find_changes [COMMIT] sets $changes to the files that differ from COMMIT, or else from the last commit that has passed.
find_changes() {
    local base="$1"
    if [ ! -e .git ]; then
        say "this is not a git checkout, so every package counts as changed"
        changes=Cargo.toml
        return
    fi

    if [ -z "$base" ]; then
        [ ! -e "$last_pass" ] || base=$(cat "$last_pass")
        # The commit may belong to another clone.
        git cat-file -e "$base" 2>/dev/null || base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
    fi
    changes=$(git diff --name-only --no-renames "$base" -- && git ls-files --others --exclude-standard) || die "$base is not a commit"
    say "files changed since $base: $(grep -c . <<<"$changes")"
}

has_changed() { grep -qE "$1" <<<"$changes"; }

# Print the module of tests/it that is named like this file, or else like the nearest folder above it.
module_named_like() {
    local path="${1%.rs}"
    while [[ "$path" == */* ]]; do
        if grep -qsF '#[test]' "tests/it/${path##*/}.rs"; then
            say "module ${path##*/}"
            return
        fi
        path="${path%/*}"
    done
}

# Print the tests near one file, as lines `package NAME` and `module NAME`.
tests_near() {
    case "$1" in
    Cargo.toml | Cargo.lock) printf 'package %s\n' "${own_packages[@]}" ;;
    fs/* | ledger/*) say "package wizefs-${1%%/*}" ;;
    crates/tidy/*) ;;
    crates/*)
        say "package wizefs-$(cut -d/ -f2 <<<"$1")"
        module_named_like "$1"
        ;;
    src/*)
        say "package wizefs"
        module_named_like "$1"
        ;;
    tests/it/*/* | tests/it/*.rs) sed -E 's|tests/it/([^/.]*).*|module \1|' <<<"$1" ;;
    packaging/*) say "module packaging" ;;
    README.md | docs/* | examples/* | tests/*)
        # These are read by the tests that have their name in a string.
        { grep -rlF --include='*.rs' "${1##*/}\"" tests/it || true; } | sed -E 's|tests/it/([^/.]*).*|module \1|'
        ;;
    esac
}

# Print what `check` runs: the lines of tests_near, and `test NAME` for the journey and the last failures.
selected_tests() {
    local file
    while IFS= read -r file; do tests_near "$file"; done <<<"$changes"
    say "test $journey"
    [ ! -e "$last_failures" ] || sed 's/^/test /' "$last_failures"
}

test_changes() {
    local kind name filter='none()' words=() unit_tests=()
    while read -r kind name; do
        say "selected: $kind $name"
        case "$kind" in
        package) filter+=" | (package(=$name) - binary_id(=wizefs::program))" unit_tests+=("$name") ;;
        module) filter+=" | (binary_id(=wizefs::program) & test(/^(as_both::)?$name::/))" words+=("$name::") ;;
        test) filter+=" | test(=$name)" words+=("$name") ;;
        esac
    done < <(selected_tests | sort -u)

    if has_nextest; then
        rust_tests --tests --filterset "$filter" --
        return
    fi

    rust_tests --tests -- "${words[@]}"
    for name in "${unit_tests[@]}"; do
        case "$name" in
        wizefs) rust_tests --package wizefs --lib --bins -- ;;
        *) rust_tests --package "$name" --tests -- ;;
        esac
    done
}

# Print the browser tests that are named like a changed file of ui/, relative to ui/.
changed_browser_tests() {
    local name tier
    sed -nE 's#^ui/(src|test)/(.*/)?([^/.]*)\..*#\3#p' <<<"$changes" | sort -u | while read -r name; do
        for tier in test campaign; do
            [ ! -e "ui/test/$name.$tier.mjs" ] || say "test/$name.$tier.mjs"
        done
    done
}
