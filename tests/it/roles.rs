//! Tokens with roles: what each can do over REST, WebDAV and gRPC, and how clients log in.

mod accounts;
mod logins;
mod routes;

use crate::cluster::machines;
use crate::grpc::python;
use crate::rest::Service;
use crate::root::TestRoot;

/// A node with docs/a.txt and payroll/salary.txt, which have the same content.
fn office() -> Service {
    let root = TestRoot::new();
    root.shell(
        "echo text > a.txt; wizefs create docs; wizefs create payroll; wizefs put a.txt docs; wizefs put a.txt payroll/salary.txt",
    );
    Service::start_with(root, "--grpc-listen 127.0.0.1:0")
}

/// Add a user, and return the header line with its token.
fn user(root: &TestRoot, arguments: &str) -> String {
    format!("Authorization: Bearer {}\r\n", root.run(&format!("user add {arguments}")).expect(0).stdout.trim())
}

#[test]
fn each_webdav_method_needs_its_role_in_each_bucket() {
    let rest = office();
    let monitor = user(&rest.root, "monitor --role monitor");
    let reader = user(&rest.root, "reader --role read --bucket docs");
    let writer = user(&rest.root, "writer --role write --bucket docs");
    let is_refused = |who: &str, method: &str, from: &str, to: &str| {
        rest.ask(method, &format!("/dav/{from}"), &format!("{who}Depth: 0\r\nDestination: /dav/{to}\r\n"), "").0 == 403
    };

    for (at, method) in
        "GET HEAD OPTIONS PROPFIND PUT COPY MOVE PROPPATCH LOCK UNLOCK MKCOL DELETE".split(' ').enumerate()
    {
        assert!(is_refused(&monitor, method, "docs/a.txt", "docs/b"), "{method}");
        assert_eq!(is_refused(&reader, method, "docs/a.txt", "docs/b"), at >= 4, "{method}");
        assert!(!is_refused(&writer, method, "docs/a.txt", "docs/b"), "{method}");
        assert!(is_refused(&writer, method, "%70ayroll/salary.txt", "docs/b"), "{method}");
    }
    assert!(is_refused(&writer, "COPY", "docs/b", "payroll/b"));
    assert_eq!(rest.ask("GET", "/dav/docs/%2e%2e/payroll/salary.txt", &writer, "").0, 400);

    let listed = rest.ask("PROPFIND", "/dav/", &format!("{reader}Depth: 1\r\n"), "").1;
    assert!(listed.contains("docs") && !listed.contains("payroll"), "{listed}");
}

#[test]
#[ignore = "long"]
fn campaign_each_rpc_needs_its_role_in_each_bucket() {
    let python = or_skip!(python());
    let rest = office();
    let address = rest.root.run("status --json").json()["node"]["grpc"].clone();
    let allowed = |arguments: &str| {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/roles/allowed_rpcs.py");
        rest.root
            .shell(&format!("'{}' '{script}' {address} docs $(wizefs user add {arguments})", python.display()))
            .stdout
    };

    assert_eq!(allowed("monitor --role monitor").trim(), "");
    assert_eq!(allowed("other --role write --bucket payroll").trim(), "");
    assert_eq!(allowed("reader --role read").trim(), "Get GetStream");
    assert_eq!(allowed("writer --role write --bucket docs").trim(), "Get GetStream Put PutStream Remove");
    assert_eq!(allowed("owner --role owner").trim(), "Create Delete Get GetStream Mount Put PutStream Remove Unmount");
}

#[test]
fn a_request_for_another_home_keeps_its_limits() {
    let mut roots = machines(&["home", "desk"]);
    roots[0].shell("wizefs create docs; wizefs create payroll; chmod 777 root/buckets/docs/data");
    let desk = roots.pop().unwrap();
    desk.wait_for("the copies", || desk.run("list").stdout.contains("payroll"));
    desk.run("stop").expect(0);
    let rest = Service::start(desk);
    let account =
        if rustix::process::geteuid().is_root() { "daemon".to_owned() } else { roots[0].shell("id -un").stdout };
    let ann = user(&rest.root, &format!("ann --role write --bucket docs --as {}", account.trim()));

    rest.root.wait_for("the home", || rest.ask("PUT", "/dav/docs/a", &ann, "x").0 < 300);
    assert_eq!(roots[0].shell("stat -c %U root/buckets/docs/data/a").stdout.trim(), account.trim());
    assert!(!roots[0].run("log docs/a --json").stdout.contains("limits"));

    roots[0].shell("chmod 444 root/buckets/docs/data/a");
    let refused = rest.ask("PUT", "/v1/buckets/docs/files/a", &ann, "y");
    assert!(refused.0 == 403 && refused.1.contains("permission denied"), "{refused:?}");

    roots[0].shell("wizefs bucket versions docs off --yes; wizefs bucket hold docs audit");
    assert!(rest.ask("DELETE", "/v1/buckets/docs/files/a", &ann, "").1.contains("audit"));

    assert_eq!(rest.ask("PUT", "/v1/buckets/payroll/files/a", &ann, "x").0, 403);
    assert_eq!(rest.ask("COPY", "/dav/docs/a", &format!("{ann}Destination: /dav/payroll/a\r\n"), "").0, 403);
    assert_eq!(rest.ask("PUT", "/v1/buckets/docs/hold", &ann, r#"{"reason":"x"}"#).0, 403);
}

#[test]
fn uploads_belong_to_their_account_and_follow_the_default_acl_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root can give files away");
    }
    let root = or_skip!(TestRoot::with_fuse());
    let rest = Service::start(root);

    for (bucket, flags) in [("plain", ""), ("safe", "--encrypt --passfile pass")] {
        rest.root.shell(&format!(
            "echo 'a long passphrase' > pass; wizefs create {bucket} {flags} --mount; cd root/mnt/{bucket}
            chown daemon .; install -d -o daemon -g 61001 -m 2770 inbox; setfacl -d -m g::rwx,o::- inbox"
        ));
        let scanner = user(&rest.root, &format!("{bucket}-scanner --role write --bucket {bucket} --as daemon"));
        assert_eq!(rest.ask("PUT", &format!("/dav/{bucket}/top"), &scanner, "x").0, 201);
        assert_eq!(rest.ask("MKCOL", &format!("/dav/{bucket}/inbox/made"), &scanner, "").0, 201);
        assert_eq!(rest.ask("PUT", &format!("/v1/buckets/{bucket}/files/inbox/implied/scan"), &scanner, "x").0, 200);

        let found = rest.root.shell(&format!("cd root/mnt/{bucket}; stat -c %U:%g:%a top inbox/* inbox/*/* | xargs"));
        assert_eq!(found.stdout, "daemon:1:644 daemon:61001:2770 daemon:61001:2770 daemon:61001:660\n");
    }
    rest.root.run("verify").expect(0);
}

#[test]
fn limits_that_make_no_sense_are_refused_and_a_change_keeps_the_others() {
    office().root.shell(
        "for limits in '--role monitor --bucket docs' '--role owner --bucket docs' '--role read --until 2001-01-01' '--role read --until soon' \
            '--role write --as no-such-account' '--role owner --as root'; do never 2 wizefs user add ann $limits; done
        if wizefs user add ann --role read --bucket dosc; then exit 1; fi
        wizefs user add ann --role READ --bucket docs --until 2999-01-01
        wizefs user set ann --role write | grep 'write.*docs.*2999-01-01'
        wizefs user set ann --reset | grep 'write.*all'",
    );
}

#[test]
fn the_role_write_cannot_destroy_a_content_without_a_version() {
    let rest = office();
    let writer = user(&rest.root, "writer --role write");
    rest.root.shell("wizefs bucket versions docs --space 1M --yes; noise 4M > large; wizefs put large docs");
    let block = rest.root.run("log docs/a.txt --json").json()["block"].clone();

    assert_eq!(rest.ask("PUT", "/v1/buckets/docs/files/large", &writer, "x").0, 403);
    assert_eq!(rest.ask("DELETE", "/v1/buckets/docs/files/large?pending=true", &writer, "").0, 403);
    rest.root.shell("echo edit > root/buckets/payroll/data/salary.txt");
    assert_eq!(rest.ask("PUT", "/dav/payroll/salary.txt", &writer, "x").0, 403);
    assert_eq!(rest.ask("DELETE", "/dav/docs/large", &writer, "").0, 403);
    assert_eq!(rest.ask("MOVE", "/dav/docs/a.txt", &format!("{writer}Destination: /dav/docs/large\r\n"), "").0, 403);
    let restored =
        rest.ask("POST", &format!("/v1/buckets/docs/restore?at={block}&delete=true&force=true"), &writer, "");
    assert!(restored.1.contains("only the owner"), "{restored:?}");

    rest.root.shell("wizefs get large docs - | cmp - large");
    assert_eq!(rest.ask("DELETE", "/dav/docs/a.txt", &writer, "").0, 204);
}

#[test]
fn a_copy_gets_no_set_id_bit() {
    let rest = office();
    rest.root.shell("mkdir tools; install -m 4755 a.txt tools; wizefs create tools --from tools");
    assert_eq!(rest.ask("COPY", "/dav/tools/a.txt", "Destination: /dav/tools/b\r\n", "").0, 201);
    rest.root.shell("[ $(stat -c %a tools/b) = 755 ]");
}

#[test]
fn a_token_does_not_cover_a_new_bucket_of_the_same_name() {
    let rest = office();
    let only = user(&rest.root, "only --role read --bucket docs");
    let both = user(&rest.root, "both --role read --bucket docs --bucket payroll");
    let block = rest.root.run("log docs/a.txt --json").json()["block"].clone();
    rest.root.shell(
        "wizefs delete docs --yes; wizefs create docs; (wizefs user set only --until 2099-01-01 2>&1 || true) | grep earlier; wizefs put a.txt docs",
    );

    assert_eq!(rest.ask("GET", "/dav/docs/a.txt", &only, "").0, 403);
    let later = user(&rest.root, "later --role read --bucket docs");
    let past = format!("/v1/buckets/docs/entries?at={block}");
    assert!(rest.ask("GET", &past, "", "").1.contains("a.txt"));
    assert!(!rest.ask("GET", &past, &later, "").1.contains("a.txt"));

    assert_eq!(rest.ask("GET", "/dav/docs/a.txt", &both, "").0, 403);
    assert_eq!(rest.ask("GET", "/dav/payroll/salary.txt", &both, "").0, 200);

    let first = rest.root.run("list --deleted --json").expect(0).json()["buckets"][0]["id"].clone();
    rest.root.run("delete docs").expect(0);
    rest.root.run(&format!("bucket undelete {}", first.as_str().unwrap())).expect(0);
    assert_eq!(rest.ask("GET", "/dav/docs/a.txt", &only, "").0, 200);
    assert_eq!(rest.ask("GET", "/dav/docs/a.txt", &later, "").0, 403);
}

#[test]
fn removing_a_token_ends_its_uploads_and_download_addresses() {
    let rest = office();
    rest.root.shell(&format!(
        r#"url=http://{}; token=$(wizefs user add temp --role write)
        address=$(curl -sf -u ":$token" $url/v1/downloads --json '{{"bucket":"docs","path":"a.txt"}}' | grep -o '/v1/[^"]*')
        {{ noise 30M; wizefs user remove temp >&2; }} | curl -s -u ":$token" -T - $url/dav/docs/a.txt || true
        wizefs get a.txt docs - | cmp - a.txt; never 22 curl -sf $url$address"#,
        rest.address
    ));
}

#[test]
fn nginx_needs_a_token_although_it_adds_nothing_to_a_request() {
    let rest = office();
    let settings = format!(
        "server {{ listen @plain; location / {{ proxy_pass http://{}; proxy_http_version 1.1; }} }}",
        rest.address
    );
    let nginx = crate::web_servers::Nginx::start(&rest.root, &settings);
    rest.root.shell(&format!(
        "url=http://{}/dav/docs; token=$(wizefs user add scanner --role write); noise 900K > scan
        never 22 curl -sf $url/a.txt
        for number in {{1..10}}; do curl -sf --anyauth -u scanner:$token -T scan $url/$number; done",
        nginx.plain
    ));
    assert_eq!(rest.ask("GET", "/dav/docs/a.txt", "", "").0, 200);
}

#[test]
fn an_upload_is_checked_again_at_its_end() {
    let rest = office();
    rest.root.shell(&format!(
        r#"url=http://{}/dav/docs; wizefs put a.txt docs/folder/
        upload() {{ {{ noise 30M; eval "$2" >&2; }} | curl -s -o reply -w '%{{http_code}}' -T - $url/$1 "${{@:3}}"; }}
        [ $(upload new 'wizefs put a.txt docs/new' -H 'If-None-Match: *') = 412 ]
        [ $(upload folder/a.txt "curl -sf -X MOVE -H 'Destination: $url/moved' $url/folder") -ge 400 ]
        for path in new moved/a.txt; do wizefs get $path docs - | cmp - a.txt; done"#,
        rest.address
    ));
}
