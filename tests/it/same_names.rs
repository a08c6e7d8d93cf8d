//! Two machines create a bucket of the same name at the same time. One of them gets the name, and the other one is told.

use crate::agreement::{Finals, expect_agreement, put_finally};
use crate::cluster::{expect_votes, machines};
use crate::root::{TestRoot, finish};

#[test]
fn of_two_machines_that_want_one_name_at_once_one_gets_it() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    for name in ["one", "two", "three", "four"] {
        let asked: Vec<_> = roots.iter().map(|root| root.start(&format!("create {name} --json"))).collect();
        let done: Vec<_> = asked.into_iter().map(finish).collect();
        let homes: Vec<&TestRoot> = roots.iter().zip(&done).filter(|(_, ran)| ran.code == 0).map(|(r, _)| r).collect();
        assert_eq!(homes.len(), 1, "{done:#?}");
        for refused in done.iter().filter(|ran| ran.code != 0) {
            assert_eq!(refused.error(), (6, "bucket-exists".to_owned()));
        }
        put_finally(homes[0], name, "file");
    }
    expect_agreement(&roots.iter().collect::<Vec<_>>(), &Finals::default());
}
