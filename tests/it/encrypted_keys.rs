//! New passphrases are never weak without a word, and the recovery key can be printed and typed back.

use crate::root::TestRoot;
use std::fs;
use wizefs_ledger::BucketKey;

#[test]
#[ignore = "long"]
fn campaign_a_doubtful_new_passphrase_is_refused_or_named_by_each_command() {
    let root = TestRoot::new();
    let save = |name: &str, bytes: &[u8]| fs::write(root.outside().join(name), bytes).unwrap();
    save("good", b"correct horse\r\n\r\n");
    save("short", b"a\n");
    save("notes", b"correct horse\nuser: me\n");
    save("pem", b"-----BEGIN KEY-----\nc2VjcmV0\n-----END KEY-----\n");
    save("random", b"\x91\xf3\n\x80\x81\x82\x83\x84\x85\x86\x87\x88\x89\x8a\x8b\x8c");
    save("return", b"ab\r\x80\x81\x82\x83\x84\x85\x86\x87\x88\x89\x8a\x8b\x8c");
    assert_eq!(root.run("create safe --encrypt --passfile good --recovery key --quiet").expect(0).stderr, "");
    let cases = [
        ("short", 0, "weak"),
        ("notes", 0, "first line"),
        ("pem", 12, "heading"),
        ("random", 12, "first line"),
        ("return", 12, "first line"),
    ];
    for (file, code, word) in cases {
        let create = format!("create {file} --encrypt --passfile");
        for command in
            [&create, &format!("wallet new {file} --passfile"), "bucket passwd safe --recovery key --new-passfile"]
        {
            let ran = root.run(&format!("{command} {file} --quiet")).expect(code);
            assert!(ran.stderr.contains(word), "{command} {file}: {ran:?}");
        }
    }
    for (command, code) in
        [("echo $SECRET", 12), ("echo `cat good`", 12), ("cat 'my file'", 12), ("echo 'correct horse'", 0)]
    {
        let ran = root.run_args(&["create", "by-program", "--encrypt", "--extpass", command]).expect(code);
        assert!(ran.stderr.contains("no shell"), "{command}: {ran:?}");
    }
}

#[test]
fn what_an_earlier_version_has_protected_opens_as_before() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        r#"echo '$SECRET' > literal; wizefs create safe --encrypt --passfile literal; echo rest >> literal
        wizefs mount safe --extpass 'echo $SECRET' --quiet 2> said; wizefs unmount safe
        wizefs mount safe --passfile literal --quiet 2>> said; wizefs unmount safe; [ -z "$(grep -v '^+' said)" ]"#,
    );
}

#[test]
fn the_recovery_key_is_printed_and_typed_back() {
    let root = TestRoot::new();
    root.shell(
        r#"echo "correct horse" > pass; echo "battery staple" > new; wizefs create safe --encrypt --passfile pass --recovery key
        wizefs bucket recovery safe --passfile pass | cmp - key; grep -Ex 'WIZE1(-[A-Z0-9]{3,5}){12}' key
        tr 'A-Z-' 'a-z ' < key | sed 's/$/\r/' | wizefs bucket passwd safe --recovery - --new-passfile new
        wizefs bucket recovery safe --passfile new --json | grep -F "$(cat key)"
        sed 's/-Q/-P/; t; s/-./-Q/' key > mistyped"#,
    );
    root.run("bucket recovery safe --passfile pass").expect(12);
    let ran = root.run("bucket passwd safe --recovery mistyped --new-passfile pass").expect(12);
    assert!(ran.stderr.contains("typing error"), "{ran:?}");

    // The binary file of earlier versions.
    let text = fs::read_to_string(root.outside().join("key")).unwrap();
    let (_, secret) = bech32::decode(&text.trim().replace('-', "")).unwrap();
    BucketKey::from_secret(secret[..].try_into().unwrap()).save(&root.outside().join("binary")).unwrap();
    root.run("bucket passwd safe --recovery binary --new-passfile pass").expect(0);
    assert_eq!(root.run("bucket recovery safe --passfile pass").expect(0).stdout, text);
}
