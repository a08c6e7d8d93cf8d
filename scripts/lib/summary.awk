# Extracts results from the log of a step: awk -v want=counts|skips|failures|failed-names|times -v step=NAME -f summary.awk LOG
# It reads the output of nextest, `cargo test --show-output` and `node --test`. Of any other failure, it prints the end.

# Of a long output, print the beginning and the end.
function print_output(    i) {
    for (i = 1; i <= count; i++) {
        if (i <= 60 || i > count - 140) print output[i]
        else if (i == 61) print "[" count - 200 " more lines are in the log]"
    }
}

function print_time(seconds, name) { printf "%7.1f s  %s\n", seconds, name }

# End the output of one test, and begin that of the next. Between tests, the name is empty.
function begin_test(name, has_failed) {
    if (failed && want == "failures") {
        print "\n--- " test
        print_output()
        delete unexplained[test]
        explained++
    }
    test = name
    failed = has_failed
    count = 0
}

{
    if (length($0) > 1000) $0 = substr($0, 1, 1000) " [...]"
    last[NR] = $0
    delete last[NR - 60]
}

# nextest: "FAIL [ 0.1s] (1/9) PROGRAM TEST", and then the output. It repeats these lines after its summary.
/^ +Summary \[/ { begin_test("", 0); nextest_ended = 1 }
/^ *[A-Z][A-Z +-]* \[[ >0-9.]*s\] / && !nextest_ended {
    is_fine = $1 ~ /^(PASS|LEAK|SLOW|TERMINATING)$/
    begin_test($(NF - 1) " " $NF (is_fine ? "" : " (" $1 ")"), !is_fine)
    if (want == "failed-names" && !is_fine) print $NF
    if (want == "times" && match($0, /\[ *[0-9.]+s\]/)) print_time(substr($0, RSTART + 1, RLENGTH - 3), test)
    next
}
/^────/ || /^  (stdout|stderr|output) (─|-)/ || /^    (running 1 test|failures:|test result: .*)$/ { next }

# cargo test: the outputs follow when all tests of a program have ended. They are lost if the program is killed.
/^test .* has been running for over / { unexplained[$2] = "did not end" }
/^test .* \.\.\. ok$/ { delete unexplained[$2] }
/^test [^ ]* \.\.\. FAILED$/ {
    unexplained[$2] = "failed"
    if (want == "failed-names") print $2
}
/^(successes:$|failures:$|test result: )/ { begin_test("", 0); section = $1 }
/^---- .* stdout ----$/ { begin_test(substr($0, 6, length($0) - 17), section == "failures:"); next }
/^  process didn't exit successfully/ && want == "failures" { print "\n---" substr($0, 2) }

# node --test: the failures are at the end.
want == "times" && !node_ended && /^ *(✔|✖) / && match($0, / \([0-9.]+ms\)$/) {
    name = substr($0, 1, RSTART - 1)
    sub(/^ *[^ ]+/, "ui:", name)
    print_time(substr($0, RSTART + 2, RLENGTH - 5) / 1000, name)
}
/^✖ failing tests:/ { node_ended = 1; next }
node_ended && /^test at / { next }
node_ended && sub(/^✖ /, "") { begin_test($0, 1); next }

/SKIPPED/ && !nextest_ended {
    reason = $0
    skipper = test == "" ? step : test
    # cargo test does not capture the lines of tests/it/skip.rs, which name their test.
    if (test == "" && match(reason, /SKIPPED in [^ ]+: /)) skipper = substr(reason, RSTART + 11, RLENGTH - 13)
    sub(/^ *(﹣ )?/, "", reason)
    sub(/SKIPPED( in [^ ]+)?[,:]? */, "", reason)
    is_explained = reason ~ /^the rest, from / && skipper in skippers
    if (want == "skips" && !is_explained && !seen[skipper, reason]++) print skipper ": " reason
    if (!(skipper in skippers)) skipped_count++
    skippers[skipper] = 1
}

function number_before(word) { return match($0, "[0-9]+ " word) ? substr($0, RSTART, RLENGTH) + 0 : 0 }

/^(test result: | +Summary \[)/ {
    passed_count += number_before("passed")
    failed_count += number_before("failed") + number_before("timed out")
}
/^ℹ pass / { passed_count += $NF }
/^ℹ (fail|cancelled) / { failed_count += $NF }

# Of a backtrace, keep only the places in our code.
/^ *stack backtrace:$/ { in_backtrace = 1; next }
in_backtrace && !/^ +([0-9]+:|at) / { in_backtrace = 0 }
in_backtrace && !/^ +at [^\/]/ { next }

failed && NF { output[++count] = $0 }

END {
    begin_test("", 0)
    if (want == "counts") print (passed_count > skipped_count ? passed_count - skipped_count : 0), failed_count + 0, skipped_count + 0
    if (want != "failures") exit
    if (!explained) for (line = NR - 59; line <= NR; line++) if (line in last) print last[line]
    for (name in unexplained) print "\n--- " name ": " unexplained[name]
}
