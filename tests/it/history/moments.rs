//! Paths and times as people type them, and as the commands print them.

use super::*;

// docs: VERSIONS#paths
#[test]
fn commands_take_real_paths_inside_a_mount() {
    run_plain_and_encrypted(
        r#"mkdir m/d; echo 1 > m/d/report; first=$(take); word m/d/report 2; top=$PWD; ln -s m/d link; cd m/d
        wizefs versions ./report | says present; wizefs log $top/link/report | says put; wizefs diff . $first | says report
        wizefs get ./report --at $first $top/got; has $top/got 1
        wizefs restore ./report --at $first; has report 1
        rm report; wizefs list .. --deleted | says d/report; wizefs restore ../d/report; has report 1
        wizefs sync ..; wizefs search report .. | says d/report; wizefs bucket versions $top/m | says 'at least'
        echo put | wizefs put - ./new; has new put; never 2 wizefs bucket versions . off -y 2> $top/said; grep 'whole bucket' $top/said
        never 6 wizefs versions $top/pass 2> $top/said; grep -i 'mount' $top/said"#,
    );
}

// docs: VERSIONS#naming-a-moment
#[test]
fn each_printed_moment_reads_back_as_itself() {
    run(
        PLAIN,
        r#"export TZ=Europe/Berlin
        for number in 1 2 3 4 5 6; do echo $number > m/f; wizefs sync; done
        for version in $(wizefs versions s/f --json | field txid); do
            wizefs get f s wanted --at $version --force 2> said; printed=$(sed -n 's/.*(\(2[^)]*\)).*/\1/p' said | head -1)
            wizefs get f s - --at "$printed" | cmp - wanted
        done
        TZ=Europe/Berlim never 2 wizefs list s --at today 2> said; grep Berlim said"#,
    );
}
