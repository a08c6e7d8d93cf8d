//! The lines by which a stranger checks sites and tokens, typed into a shell with all defaults.
//!
//! The shell has a network of its own, so that port 13000 is free. Only `/tmp/b` is replaced, by a folder of the test.

use crate::partitions::Network;
use crate::readme::Reader;
use crate::root::TestRoot;

const SCRIPT: &str = r#"
unset WIZEFS_LISTEN WIZEFS_GRPC_LISTEN
PATH=~/.cache/wizefs-target/release:$PATH
trap 'wizefs stop' EXIT
echo plan > plan.pdf && wizefs create docs && wizefs put plan.pdf docs

wizefs publish ./public blog && curl -s http://blog.localhost:13000/ | cmp - public/index.html
echo "= published $?"
printf '= no API '
curl -s -o /dev/null -w '%{http_code}\n' http://blog.localhost:13000/v1/status
wizefs mount blog && (cd ~/.local/share/wize/fs/mnt/blog && sha256sum -c --quiet SHA256SUMS)
echo "= sums $?"

wizefs --root /tmp/b follow http://blog.localhost:13000/ copy && wizefs --root /tmp/b verify copy
echo "= followed $?"
printf X | dd of=$HOME/.local/share/wize/fs/mnt/blog/index.html conv=notrunc status=none
wizefs --root /tmp/b follow http://blog.localhost:13000/ copy && wizefs --root /tmp/b verify copy
echo "= changed $?"
wizefs --root /tmp/b verify copy && wizefs --root /tmp/b get index.html copy - | cmp - public/index.html
echo "= kept $?"

wizefs token mint docs/plan.pdf --seats 1 && wizefs token show plan.pdf && printf x >> plan.pdf && ! wizefs token show plan.pdf
echo "= token $?"
"#;

#[test]
fn sites_and_tokens_pass_the_checks_of_a_stranger_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    let network = match Network::new() {
        Ok(network) => network,
        Err(e) => return skipped!("this test needs a network namespace: {e}"),
    };
    network.ip("link set lo up");
    let script = SCRIPT.replace("/tmp/b", root.outside().join("b").to_str().unwrap());
    let script = format!("cp -r '{}/tests/data/sites/hugo' public{script}", env!("CARGO_MANIFEST_DIR"));
    let reader = Reader::new(root);
    let ran = network.within(|| reader.shell(&script));
    let results: Vec<&str> = ran.stdout.lines().filter_map(|line| line.strip_prefix("= ")).collect();
    assert_eq!(
        results,
        ["published 0", "no API 404", "sums 0", "followed 0", "changed 26", "kept 0", "token 0"],
        "{ran:#?}"
    );
}
