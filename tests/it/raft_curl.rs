//! The curl lines from the original description's chapter on Raft, exactly as they were written, and what it promises around them.

use crate::agreement::{Finals, eventually, expect_agreement, master};
use crate::cluster::{expect_votes, machines};
use crate::curl::curl;
use crate::pairs::keys;
use crate::rest::Service;
use crate::root::TestRoot;

const SET: &str = r#"curl -XPOST localhost:11000/key -d '{"user1": "batman"}'"#;
const GET: &str = "curl -XGET localhost:11000/key/user1";
const SET_MORE: &str = r#"curl -XPOST localhost:11000/key -d '{"user2": "robin"}'"#;
const GET_ON_ALL: [&str; 3] = [
    "curl -XGET localhost:11000/key/user1",
    "curl -XGET localhost:11001/key/user1",
    "curl -XGET localhost:11002/key/user1",
];
const GET_MORE_ON_ALL: [&str; 3] = [
    "curl -XGET localhost:11000/key/user2",
    "curl -XGET localhost:11001/key/user2",
    "curl -XGET localhost:11002/key/user2",
];

#[test]
fn the_lines_about_raft_work_as_written() {
    let roots = machines(&["node0", "node1", "node2"]);
    expect_votes(&roots[0], 3);
    let start = |root: TestRoot| {
        root.run_long("stop").expect(0);
        keys(root)
    };
    let services: Vec<Service> = roots.into_iter().map(start).collect();
    let addresses: Vec<(u16, &str)> = (11_000..).zip(services.iter().map(|service| &*service.address)).collect();
    let run = |line: &str| curl(services[0].root.outside(), &addresses, line);
    let all: Vec<&TestRoot> = services.iter().map(|service| &service.root).collect();
    master(&all);
    assert_eq!((run(SET), run(GET)), (String::new(), r#"{"user1":"batman"}"#.to_owned()));
    for line in GET_ON_ALL {
        eventually(line, || run(line) == r#"{"user1":"batman"}"#);
    }
    assert_eq!(run(SET_MORE), "");
    for line in GET_MORE_ON_ALL {
        eventually(line, || run(line) == r#"{"user2":"robin"}"#);
    }
    // "Kill the leader process and watch one of the other nodes be elected leader."
    let killed = master(&all);
    all[killed].kill_node();
    let port = 11_000 + (killed + 1) % 3;
    let (set, get) = (SET.replace("11000", &port.to_string()), GET.replace("11000", &port.to_string()));
    assert_eq!(run(&get), r#"{"user1":"batman"}"#);
    let set = set.replace("batman", "joker");
    eventually("another leader", || run(&set).is_empty());
    assert_eq!(run(&get), r#"{"user1":"joker"}"#);
    // "When the first node is restarted, it will rejoin the cluster and learn about any updates."
    all[killed].run(&format!("node --key-listen {}", services[killed].address)).expect(0);
    eventually("the update", || run(GET_ON_ALL[killed]) == r#"{"user1":"joker"}"#);
    expect_agreement(&all, &Finals::default());
}
