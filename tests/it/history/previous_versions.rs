//! `mount --history`: the snapshots as folders by date.

use super::*;

/// `dated` takes a snapshot in a second of its own, and prints its folder.
const HISTORY: &str = r#"mkdir h
    dated() {
        next_second >&2; wizefs sync >&2; echo h/$(ls h | tail -1); next_second >&2
    }
    next_second() { local second=$(date +%s); is_later() { [ $(date +%s) -gt $second ]; }; eventually is_later; }
"#;

#[test]
fn new_snapshots_appear_and_erased_contents_go_while_it_stays_mounted() {
    let script = r#"wizefs mount s --history h; never 7 wizefs mount s --history h; mkdir m/d
        never 7 wizefs mount s --history m/d
        echo one > m/d/a; echo other > m/b; first=$(dated); echo two > m/d/a; second=$(dated)
        has $first/d/a one; has $second/d/a two; never 1 touch $first/d/new; never 2 ls h/@GMT-2001.01.01-00.00.00

        exec 7< $first/d/a; wizefs forget --content s/d/a -y
        never 1 cat <&7; never 1 cat $first/d/a; has $first/b other; has $second/d/a two; exec 7<&-
        wizefs unmount s@history; [ -z "$(ls h)" ]; never 1 grep " $PWD/h " /proc/self/mounts"#;
    run_plain_and_encrypted(&format!("{HISTORY}{script}"));
}

#[test]
fn it_returns_at_each_start_and_ends_with_the_lock() {
    let script = r#"is_mounted() { grep " $PWD/h " /proc/self/mounts; }
        wizefs mount s --history h --at-start; echo one > m/a; first=$(dated)
        wizefs unmount s; never 1 is_mounted; never 1 cat $first/a

        wizefs stop; wizefs node; never 1 is_mounted; up m; eventually is_mounted; has $first/a one
        kill_node; wizefs node; up m; eventually grep one $first/a
        wizefs unmount s@history --not-at-start; never 1 is_mounted; [ ! -e root/buckets/s/history.json ]"#;
    run(ENCRYPTED, &format!("{HISTORY}{script}"));
}

#[test]
fn an_account_must_pass_the_old_and_the_present_permissions_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test needs root");
    }
    let script = r#"wizefs mount s --history h --allow-other; chmod 755 m
        bob() { setpriv --reuid 1234 --regid 1234 --groups 77 "$@"; }
        mkdir m/{open,hr,closing,team}; chmod 700 m/hr; chgrp 77 m/team; chmod 750 m/team
        for name in open/{same,opened,acl,revoked,moved,gone,hidden,trashed} closing/{a,gone} team/a; do echo $name > m/$name; done
        chmod 600 m/open/opened; setfacl -m u:1234:- m/open/acl; old=$(dated)
        for name in open/{same,revoked,moved,gone,hidden} closing/{a,gone} team/a; do bob cat $old/$name; done

        chmod 644 m/open/opened; setfacl -b m/open/acl; setfacl -m g:77:- m/open/revoked; mv m/open/{moved,hidden} m/hr
        rm m/open/gone m/hr/hidden m/closing/gone; chmod 700 m/closing; trash m/open/trashed; chmod 700 m/.Trash-1000
        for name in open/{same,gone,trashed} team/a; do bob cat $old/$name; done
        for name in open/{opened,acl,revoked,moved,hidden} closing/{a,gone}; do cat $old/$name; never 1 bob cat $old/$name; done
        never 2 bob ls $old/closing; never 1 bob stat $old/closing/a

        rm -r m/closing; dated; never 1 bob cat $old/closing/a
        chmod 700 m; never 2 bob ls h; never 1 bob cat $old/open/same"#;
    run_plain_and_encrypted(&format!("{HISTORY}{script}"));
}
