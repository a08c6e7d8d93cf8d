//! Moving and deleting many entries in one request.

use crate::root::TestRoot;

/// `seen` saves the listing. `batch ACTION FILTER` sends the entries that jq makes of it, and prints those that are left.
const TOOLS: &str = r#"
    at=http://$(wizefs status --json | jq -r .node.rest); m=root/mnt/$b
    seen() { wizefs sync -q; curl -sf $at/v1/buckets/$b/entries > seen; }
    batch() {
        jq "{action: \"$1\", seen_ms: ${at_ms:-null}, entries: [.entries[] | $2 | {path, kind, size, modified, blake3, to}]}" seen | curl -sf --json @- $at/v1/buckets/$b/batch |
            jq -r '[.left[] | .path + ":" + .error.kind] | sort | join(" ") + "."'
    }"#;

#[test]
fn only_entries_that_are_as_seen_and_not_locked_are_changed() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "wizefs node --listen 127.0.0.1:0; echo long-passphrase-1 > pass
        wizefs create docs --mount; wizefs create a.zip --mount; wizefs create safe --encrypt --passfile pass --mount",
    );
    let script = r#"
        mkdir -p $m/old/deep $m/busy; for f in a.txt b old/a.txt old/b edited locked; do echo $f > $m/$f; done; ln -s b $m/link; seen
        into='.to = {path: ("old/" + .path)}'
        test "$(batch move "select(.path | IN(\"a.txt\", \"link\", \"old\")) | $into")" = "a.txt:file-exists old:bad-path."
        test "$(batch keep-both "select(.path == \"a.txt\") | $into")" = .
        test "$(batch replace "select(.path == \"b\") | $into")" = .
        test "$(cat $m/old/{a.txt,'a (2).txt',link} | xargs)" = "old/a.txt a.txt b"

        seen; echo new > $m/old/deep/new
        test "$(at_ms=1 batch delete 'select(.path == "old")')" = old:precondition.
        exec 7>> $m/old/b; test "$(batch delete 'select(.path == "old")')" = old:busy.
        never 22 curl -sf -T seen "$at/v1/buckets/$b/files/old/b?seen_ms=$(date +%s%3N)"; exec 7>&-
        never 22 curl -sf -T seen "$at/v1/buckets/$b/files/old/gone/new?existing=2"; test ! -e $m/old/gone
        curl -sf -T seen "$at/v1/buckets/$b/files/old/made/new?existing=1"

        # The pipe and the socket hold less than this, so the upload has begun before the save.
        url="$at/v1/buckets/$b/files/old/b?seen_ms=$(date +%s%3N)"
        { head -c 20M /dev/zero; echo colleague > $m/old/b; } | never 22 curl -sf -T - "$url"; grep colleague $m/old/b
        url="$at/v1/buckets/$b/files/old/b"; before=$(date +%s%3N)
        curl -sf -T seen "$url?modified=1000"; never 22 curl -sf -T seen "$url?seen_ms=$before"

        touch -d 2020-01-01 $m/busy; seen; echo EDITED > $m/edited; echo new > $m/busy/new
        curl -sf -X LOCK $at/dav/$b/locked -d '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>'
        test "$(batch delete .)" = "busy:precondition edited:precondition locked:busy."
        test "$(ls $m | xargs)" = "busy edited locked"; wizefs sync; wizefs verify $b"#;

    for bucket in ["docs", "a.zip", "safe"] {
        root.shell(&format!("b={bucket}{TOOLS}{script}"));
    }
}
