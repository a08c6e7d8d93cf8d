# shellcheck shell=bash
# Runs the steps of a job, saves their logs, and ends with what failed and what was skipped.

kept_runs=5
logs=
# What the summary says before its counts.
closing_hint=
step_names=()
step_logs=()
step_statuses=()
step_seconds=()

# choose "KNOWN..." [NAME...] sets the array `chosen` to the names, or to all known ones.
choose() {
    local name
    read -ra chosen <<<"$1"
    for name in "${@:2}"; do
        [[ "$name" != *" "* && " $1 " == *" $name "* ]] || die "$name is not one of: ${chosen[*]}"
    done
    [ $# = 1 ] || chosen=("${@:2}")
}

create_logs() {
    logs="$CARGO_TARGET_DIR/logs/$(date -u +%Y%m%d-%H%M%S)-$(basename "$0" .sh)-$$"
    mkdir -p "$logs"
    printf '%s\0' "$CARGO_TARGET_DIR"/logs/[0-9]* | head -z -n "-$kept_runs" | xargs -0 rm -rf
}

# step NAME COMMAND... runs the command in a subshell, which ends at the first error. The job continues.
# Do not use it in a condition, because bash ignores `set -e` there.
step() {
    local name="$1" start=$SECONDS log pid status
    shift
    [ -n "$logs" ] || create_logs
    printf -v log '%s/%02d-%s.log' "$logs" $((${#step_names[@]} + 1)) "${name//[^a-zA-Z0-9]/-}"
    printf '\n== %s\n' "$name"
    : >"$log"
    # The command writes to the file, because a process that it leaves behind would keep a pipe open for ever.
    set +e
    (
        set -e
        say "$BASHPID"
        exec >>"$log" 2>&1
        # summary.awk reads plain text.
        export CARGO_TERM_COLOR=never
        "$@"
    ) | { read -r pid && tail -n +1 -f -s 0.1 --pid "$pid" "$log"; } | hide_captured_output
    status=${PIPESTATUS[0]}
    set -e
    step_names+=("$name")
    step_logs+=("$log")
    step_statuses+=("$status")
    step_seconds+=($((SECONDS - start)))
    say "== $name: $(verdict "$status"), ${step_seconds[-1]} s"
}

verdict() { if [ "$1" = 0 ]; then say ok; else say FAILED; fi; }

# Leave out what Rust tests have printed. The log has all of it, and the summary has that of the failed tests.
hide_captured_output() {
    local result='^ *[A-Z][A-Za-z +-]* \[[ >0-9.]*s\] '
    LC_ALL=C sed -u -E -e '/^successes:$/,/^test result: /{/^test result: /!d}' \
        -e "/^  (stdout|stderr|output) (─|-)/,/$result/{/$result/!d}"
}

# End the step: as failed where tools are required, as skipped elsewhere.
tool_is_missing() {
    [ "${WIZEFS_REQUIRE_TOOLS:-0}" != 1 ] || die "$1"
    say "SKIPPED: $1"
    exit 0
}

# Print the `counts`, `skips`, `failures`, `failed-names` or `times` of the step with this index.
extract() { LC_ALL=C awk -v want="$1" -v step="${step_names[$2]}" -f scripts/lib/summary.awk "${step_logs[$2]}"; }

extract_from_all() {
    local i
    for i in "${!step_names[@]}"; do extract "$1" "$i"; done
}

# A test that has left out a part counts as skipped. A step that fails outside its tests counts as one failure.
print_counts() {
    local i passed failed skipped all_passed=0 all_failed=0 all_skipped=0
    for i in "${!step_names[@]}"; do
        read -r passed failed skipped < <(extract counts "$i")
        if [ "${step_statuses[i]}" != 0 ] && [ "$failed" = 0 ]; then failed=1; fi
        all_passed=$((all_passed + passed))
        all_failed=$((all_failed + failed))
        all_skipped=$((all_skipped + skipped))
    done
    [ $((all_passed + all_failed)) = 0 ] || say "$all_passed passed, $all_failed failed, $all_skipped skipped"
}

summary() {
    local i skips slowest failed=
    printf '\n== summary; the logs are in %s\n' "$logs"
    for i in "${!step_names[@]}"; do
        printf '%-6s %5d s  %s\n' "$(verdict "${step_statuses[i]}")" "${step_seconds[i]}" "${step_names[i]}"
        grep -aE '^(test result: | +Summary \[|ℹ (pass|fail) )' "${step_logs[i]}" | sed 's/^ */                  /' || true
    done
    extract_from_all times | LC_ALL=C sort -rn >"$logs/times.log"
    slowest=$(head -n 20 "$logs/times.log")
    [ -z "$slowest" ] || printf '\n== slowest tests; times.log has all\n%s\n' "$slowest"
    skips=$(extract_from_all skips)
    printf '\n== skipped\n%s\n' "${skips:-nothing}"
    for i in "${!step_names[@]}"; do
        [ "${step_statuses[i]}" != 0 ] || continue
        failed+=" ${step_names[i]};"
        printf '\n== FAILED: %s (%s)\n' "${step_names[i]}" "${step_logs[i]}"
        extract failures "$i"
    done
    say ""
    [ -z "${WIZEFS_TEST_SEED:-}" ] || say "WIZEFS_TEST_SEED=$WIZEFS_TEST_SEED"
    if [ -z "$failed" ]; then say "everything ${skips:+that ran }passed in $SECONDS s"; else say "FAILED:$failed"; fi
    [ -z "$closing_hint" ] || say "$closing_hint"
    print_counts
    [ -z "$failed" ]
}

# Print and save the summary. It fails if a step has failed.
report() { summary | tee "$logs/summary.log"; }

# gate NAME COMMAND... is a step whose failure ends the job.
gate() {
    step "$@"
    [ "${step_statuses[-1]}" = 0 ] || report
}
