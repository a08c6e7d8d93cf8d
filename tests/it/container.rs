//! The first processes of `packaging/container/`, in the containers of `container.sh`.

use crate::places::top;
use crate::root::TestRoot;

/// The root of the test is another machine.
fn with_containers(script: &str) {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test needs root, to make namespaces");
    }
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&format!("top='{}'; chmod 755 .\n{}\n{script}", top().display(), include_str!("container.sh")));
}

#[test]
fn mounts_serve_the_accounts_of_the_host_and_always_return_as_root() {
    with_containers(
        r#"
        as_ann() { setpriv --reuid 4711 --regid 4711 --clear-groups sh -c "$1"; }
        start_container box
        inside box wizefs create docs --mount; inside box chown ann /wizefs/mnt/docs
        as_ann 'echo first >box/wizefs/mnt/docs/a'

        : the end of the container records that
        stop_container box; start_container box
        inside box wizefs log docs | grep 'ann.* put '
        inside box wizefs problems --json | never 1 grep unclean-stop
        eventually as_ann 'grep first box/wizefs/mnt/docs/a'

        : a crashed node is replaced
        crashed=$(cat box/wizefs/node.lock); inside box kill -KILL "$crashed"
        eventually as_ann 'echo second >box/wizefs/mnt/docs/b'
        inside box wizefs verify docs; stop_container box"#,
    );
}

#[test]
fn a_backup_outlives_its_container_as_root() {
    with_containers(
        r#"
        start_container box
        inside box wizefs create docs --mount; echo text >box/wizefs/mnt/docs/a
        never 2 inside box wizefs offsite add /mnt/usb/office --recovery office.rescue
        never 2 inside box wizefs offsite add /backup/office --recovery /root/office.rescue
        inside box wizefs offsite add /backup/office --recovery office.rescue; inside box wizefs sync --offsite
        stop_container box

        : another machine, with an empty volume
        start_container new
        inside new wizefs offsite rescue office.rescue
        eventually grep text new/wizefs/mnt/docs/a
        stop_container new; [ ! -e new/wizefs/node.sock ]"#,
    );
}

#[test]
fn a_container_joins_and_rebuilds_its_ledger_as_root() {
    with_containers(
        r#"
        line=$(wizefs invite --at 127.0.0.1:0 --quiet)
        start_container box
        inside box wizefs join "${line#wizefs join }" --as lab 2>&1 | never 1 grep crontab
        has_joined() { wizefs nodes | grep '^lab .*reachable'; }
        eventually has_joined

        inside box wizefs integrity --rebuild; eventually is_healthy box
        inside box wizefs stop; inside box wizefs integrity --rebuild; eventually is_healthy box
        eventually has_joined; stop_container box; wizefs stop"#,
    );
}

#[test]
fn no_node_starts_while_a_command_needs_the_root_as_root() {
    with_containers(
        r#"
        start_container box
        exec {pause}<box/wizefs; flock --shared $pause
        inside box wizefs stop
        # The container looks once in a second.
        sleep 4; [ ! -e box/wizefs/node.sock ]
        flock --unlock $pause; eventually is_healthy box; stop_container box"#,
    );
}

#[test]
fn the_three_nodes_of_compose_find_one_another_as_root() {
    with_containers(
        r#"
        start_service() {
            local service; service=$(sed -n "/^  $1:/,/volumes:/p" "$top/compose.cluster.yaml")
            variables[$1]=$(grep -o 'WIZEFS_[A-Z_]*=.*' <<<"$service" | xargs)
            start_container "$1" $(sed -n 's/.*entrypoint: \[\(.*\)\]/\1/p' <<<"$service" | tr -d ',"')
        }
        three_vote() { [ "$(inside lab wizefs nodes | grep -cE '(master|voter) +(this one|reachable)')" = 3 ]; }
        for name in office lab vault; do start_service $name; done
        eventually three_vote

        curl -fsS -XPOST localhost:11001/key -d '{"user1": "batman"}'
        for name in office lab vault; do stop_container $name; done
        for name in office lab vault; do start_service $name; done
        eventually three_vote
        for port in 11001 11002 11003; do curl -fsS "localhost:$port/key/user1?level=linearizable" | grep batman; done
        for port in 4000 4001 4002; do curl -fsS localhost:$port/blockchain/print | grep chainlist >/dev/null; done
        for name in office lab vault; do stop_container $name; done"#,
    );
}

#[test]
fn docker_run_gets_what_compose_gives() {
    let read = |file: &str| std::fs::read_to_string(top().join(file)).unwrap();
    let (compose, script) = (read("compose.yaml"), read("scripts/docker.sh"));

    let items: Vec<&str> = compose.lines().filter_map(|line| line.trim().strip_prefix("- ")).collect();
    assert!(items.contains(&"LEASE"), "{items:?}");
    for item in items {
        // The script has set the defaults of these variables before.
        let wanted = item.rsplit('}').next().unwrap();
        assert!(script.split_once("docker run").unwrap().1.contains(wanted), "{item}");
    }
}
