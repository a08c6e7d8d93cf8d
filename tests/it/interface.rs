//! The interface: who may open it, and what the node does for it.

use crate::rest::Service;
use crate::root::{TestRoot, finish};
use std::fs;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

/// A user who is not the one of the tests, if these may become another.
const OTHER: u32 = 65534;

const VISIT: &str = "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document\r\n";

fn json(text: &str) -> serde_json::Value {
    serde_json::from_str(text).unwrap_or_else(|e| panic!("{e}: {text}"))
}

/// What curl gets as another user: the status.
fn status_for_other(rest: &Service, path: &str, head: &str) -> Option<String> {
    if !rustix::process::geteuid().is_root() {
        skipped!("this test needs root, to become another user");
        return None;
    }
    let url = format!("http://{}{path}", rest.address);
    let mut curl = Command::new("curl");
    curl.args(["-s", "-o", "/dev/null", "-w", "%{http_code}", "-H", head, &url]).current_dir("/").uid(OTHER).gid(OTHER);
    Some(finish(curl.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()).stdout)
}

#[test]
fn other_users_of_the_machine_are_refused_unless_they_are_named_as_root() {
    let rest = Service::start(TestRoot::new());
    assert_eq!(rest.ask("GET", "/v1/buckets", "", "").0, 200, "the node's own user");
    let status = or_skip!(status_for_other(&rest, "/v1/buckets", ""));
    assert_eq!(status, "403");
    assert_eq!(status_for_other(&rest, "/healthz", "").unwrap(), "200");
    let ticket = json(&rest.ask("POST", "/v1/sessions", "", "").1)["ticket"].as_str().unwrap().to_owned();
    let session = json(&rest.ask("POST", "/v1/sessions/open", "", &format!("{{\"ticket\":\"{ticket}\"}}")).1);
    let token = format!("Authorization: Bearer {}", session["token"].as_str().unwrap());
    assert_eq!(status_for_other(&rest, "/v1/buckets", &token).unwrap(), "200");

    rest.root.run("stop").expect(0);
    let rest = Service::start_with(rest.root, &format!("--user {OTHER}"));
    assert_eq!(status_for_other(&rest, "/v1/buckets", "").unwrap(), "200");
    assert_eq!(status_for_other(&rest, "/v1/places", "").unwrap(), "403", "folders outside the buckets");
    rest.root.shell(&format!(
        r#"
        ask() {{ setpriv --reuid {OTHER} --regid {OTHER} --clear-groups curl -s -H "Authorization: Bearer ${{token:-}}" "${{@:2}}" "http://{}$1"; }}
        ticket=$(ask /v1/sessions -X POST | grep -o '"ticket":"[^"]*"')
        token=$(ask /v1/sessions/open -d "{{$ticket}}" | sed 's/.*"token":"\([^"]*\)".*/\1/')
        ask /v1/me | grep '"is_owner":false'
        ask /v1/places | grep unauthorised
        ask /v1/offsite -X PUT -d "{{\"store\":\"$PWD/store\"}}" | grep unauthorised; [ ! -e store ]"#,
        rest.address
    ));
    rest.root.run("stop").expect(0);
    fs::write(rest.root.path("users"), format!("{OTHER}\n")).unwrap();
    let rest = Service::start(rest.root);
    assert_eq!(status_for_other(&rest, "/v1/buckets", "").unwrap(), "200");
    rest.root.run("stop").expect(0);
    fs::remove_file(rest.root.path("users")).unwrap();
    let rest = Service::start(rest.root);
    assert_eq!(status_for_other(&rest, "/v1/buckets", "").unwrap(), "403");
}

#[test]
fn a_ticket_opens_one_session_and_who_comes_second_can_end_it() {
    let root = TestRoot::new();
    let file = root.outside().join("token");
    let rest = Service::start_with(root, &format!("--token-file {}", file.display()));
    let url = rest.root.run("ui --json").expect(0).json()["url"].as_str().unwrap().to_owned();
    let (page, ticket) = url.split_once("#ticket=").unwrap();
    assert_eq!(page, format!("http://{}/ui/", rest.address));
    assert_eq!(rest.ask("GET", "/ui/", "", "").0, 200, "the pages themselves need no token");
    assert_eq!(rest.ask("GET", "/v1/buckets", "", "").0, 401);

    let body = format!("{{\"ticket\":\"{ticket}\"}}");
    let token = json(&rest.ask("POST", "/v1/sessions/open", "", &body).1)["token"].as_str().unwrap().to_owned();
    let bearer = format!("Authorization: Bearer {token}\r\n");
    assert_eq!(rest.ask("GET", "/v1/buckets", &bearer, "").0, 200);
    assert_eq!(rest.ask("POST", "/v1/sessions/open", "", &body).0, 409);
    assert_eq!(rest.ask("POST", "/v1/sessions/open", "", "{\"ticket\":\"00\",\"end_all\":true}").0, 403);
    assert_eq!(rest.ask("GET", "/v1/buckets", &bearer, "").0, 200);
    let end = format!("{{\"ticket\":\"{ticket}\",\"end_all\":true}}");
    assert_eq!(rest.ask("POST", "/v1/sessions/open", "", &end).0, 200);
    assert_eq!(rest.ask("GET", "/v1/buckets", &bearer, "").0, 401);
}

#[test]
fn a_link_on_a_foreign_page_opens_the_interface_and_nothing_else() {
    let rest = Service::start(TestRoot::new());
    let (status, head, _) = rest.exchange("GET", "/", VISIT, b"");
    assert_eq!((status, head.contains("location: /ui/")), (303, true), "{head}");
    let (status, head, page) = rest.exchange("GET", "/ui/", VISIT, b"");
    assert_eq!(status, 200);
    assert!(head.contains("frame-ancestors 'none'") && head.contains("nosniff"), "{head}");
    assert!(String::from_utf8(page).unwrap().contains("app.js"));
    let (_, head, plain) = rest.exchange("GET", "/ui/app.js", "", b"");
    let (_, packed_head, packed) = rest.exchange("GET", "/ui/app.js", "Accept-Encoding: gzip\r\n", b"");
    assert!(packed_head.contains("content-encoding: gzip") && packed.len() * 2 < plain.len(), "{packed_head}");
    let tag = head.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap();
    assert_eq!(rest.exchange("GET", "/ui/app.js", &format!("If-None-Match: {tag}\r\n"), b"").0, 304);
    for path in ["/v1/status", "/ui/app.js", "/buckets/docs/state"] {
        assert_eq!(rest.ask("GET", path, VISIT, "").0, 403, "{path}");
    }
    let elsewhere = format!("Host: evil.example\r\n{VISIT}");
    assert_eq!(rest.ask("GET", "/ui/", &elsewhere, "").0, 403);
    assert_eq!(rest.ask("POST", "/", VISIT, "").0, 403);
    rest.check("GET", "/", "", (200, "\"HOME\""));
}

#[test]
fn a_node_that_was_begun_by_a_mount_stays_for_the_interface() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs").expect(0);
    root.run("mount docs --listen 127.0.0.1:0").expect(0);
    root.run("ui --print").expect(0);
    let unmounted = root.run("unmount docs --json").expect(0).json();
    assert_eq!(unmounted["node_ends"], false);
    assert!(root.is_node_alive());
}

#[test]
fn an_import_continues_without_its_client() {
    let root = or_skip!(TestRoot::with_fuse());
    let folder = root.outside().join("mine");
    for number in 0..300 {
        let below = folder.join((number % 10).to_string());
        fs::create_dir_all(&below).unwrap();
        fs::write(below.join(number.to_string()), number.to_string()).unwrap();
    }
    let rest = Service::start(root);
    let places = json(&rest.ask("GET", &format!("/v1/places?path={}", rest.root.outside().display()), "", "").1);
    let names: Vec<&str> = places["places"].as_array().unwrap().iter().filter_map(|one| one["name"].as_str()).collect();
    assert_eq!(names, ["mine"], "without the root folder");
    let body = format!("{{\"origin\":\"mine\",\"from\":\"{}\"}}", folder.display());
    let (status, reply) = rest.ask("POST", "/v1/buckets?detached=true&mount=true", "", &body);
    assert_eq!(status, 200, "{reply}");
    rest.root.wait_for("the mount after the import", || rest.root.mounts() == [folder.clone()]);
    let bucket = &json(&rest.ask("GET", "/v1/buckets", "", "").1)["buckets"][0];
    assert_eq!((&bucket["files"], &bucket["importing"]), (&300.into(), &serde_json::Value::Null));
    let nowhere = "{\"origin\":\"other\",\"from\":\"/nowhere\"}";
    assert_eq!(rest.ask("POST", "/v1/buckets?detached=true", "", nowhere).0, 404);
}

#[test]
fn findings_are_kept_and_go_when_a_path_is_right_again() {
    let rest = Service::start(TestRoot::new());
    rest.root.run("create docs").expect(0);
    for name in ["a", "b", "c"] {
        rest.ask("PUT", &format!("/v1/buckets/docs/files/{name}"), "", "content");
    }
    let state = |rest: &Service| {
        let entries = json(&rest.ask("GET", "/v1/buckets/docs/entries?skip=0&n=2&name=A", "", "").1);
        (entries["total"].as_u64().unwrap(), entries["entries"][0]["state"].as_str().unwrap().to_owned())
    };
    assert_eq!(state(&rest), (1, "recorded".to_owned()), "no check has read it yet");
    let backing = rest.root.path("buckets/docs/data/a");
    fs::write(&backing, "Content").unwrap();
    fs::remove_file(rest.root.path("buckets/docs/data/b")).unwrap();
    rest.root.run("verify docs").expect(26);
    rest.root.run("stop").expect(0);

    let rest = Service::start(rest.root);
    let findings = json(&rest.ask("GET", "/v1/buckets/docs/findings", "", "").1);
    assert_eq!(
        (&findings["checked"]["damaged"], &findings["checked"]["missing"]),
        (&1.into(), &1.into()),
        "{findings}"
    );
    assert_eq!(state(&rest).1, "damaged");
    fs::write(&backing, "content").unwrap();
    let findings = json(&rest.ask("POST", "/v1/buckets/docs/verify/a", "", "").1);
    assert_eq!(findings["checked"]["damaged"], 0, "{findings}");
    assert_eq!(state(&rest).1, "ok");
    assert_eq!(rest.ask("POST", "/v1/buckets/docs/verify", "", "").0, 200);
    assert_eq!(rest.ask("POST", "/v1/buckets/nobody/verify", "", "").0, 404);
}

#[test]
fn settings_are_kept_in_node_conf_beside_others() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs").expect(0);
    fs::write(root.path("node.conf"), "{\"Verify_Every\": 3, \"stamp-bits\": 0}").unwrap();
    let rest = Service::start(root);
    let change = |body: &str| rest.ask("PATCH", "/v1/settings", "", body);
    assert_eq!(json(&rest.ask("GET", "/v1/settings", "", "").1)["verify_every"], 3);
    assert_eq!(change("{\"mount\":[\"nobody\"]}").0, 404);
    let (status, reply) = change("{\"mount\":[\"docs\"],\"verify_every\":7}");
    assert_eq!((status, &json(&reply)["verify_every"]), (200, &7.into()));
    let conf = json(&fs::read_to_string(rest.root.path("node.conf")).unwrap());
    assert_eq!(conf, serde_json::json!({"mount": ["docs"], "verify-every": 7, "stamp-bits": 0}));
    rest.root.run("stop").expect(0);
    let rest = Service::start(rest.root);
    rest.root.wait_for("the mount at the start", || rest.root.mounts().len() == 1);
}

#[test]
fn the_node_can_be_started_at_login() {
    let root = TestRoot::new();
    let config = root.outside().join("config");
    let run = |word: &str| {
        let mut command = root.command(&["login", word]);
        finish(command.env("XDG_CONFIG_HOME", &config).spawn().unwrap())
    };
    let on = run("on");
    if on.code == 9 {
        return skipped!("this test needs systemd to be installed");
    }
    let link = config.join("systemd/user/default.target.wants/wizefs.service");
    let unit = fs::read_to_string(&link).unwrap();
    assert!(unit.contains(&format!("--root \"{}\" node --fg", root.path("").display())), "{unit}");
    // A second root gets a unit of its own, by the command that `invite` advises.
    let shell = |line: &str| root.shell(&format!("export XDG_CONFIG_HOME='{}'; {line}", config.display())).expect(0);
    let advice =
        shell("wizefs --root 'the second' invite --at 127.0.0.1:0 2>&1; wizefs --root 'the second' stop").stdout;
    let advice = advice.split_once("at boot: ").unwrap().1.split_once(" && loginctl enable-linger").unwrap().0;
    shell(advice);
    assert_eq!(fs::read_to_string(&link).unwrap(), unit);
    run("off").expect(0);
    assert!(!link.exists());
    let left: Vec<_> = fs::read_dir(link.parent().unwrap()).unwrap().map(|link| link.unwrap().path()).collect();
    assert!(left.len() == 1 && fs::read_to_string(&left[0]).unwrap().contains("/the second\" node --fg"), "{left:?}");
    // After a move, the unit of the old place is named, and can be disabled without creating a root there.
    let warning = shell("mv 'the second' moved; wizefs --root moved login on --quiet").stderr;
    assert!(warning.contains("is missing"), "{warning}");
    shell(warning.split_once("to end that: ").unwrap().1);
    assert!(!left[0].exists() && link.exists() && !root.outside().join("the second").exists());
    assert!(shell("wizefs --root new login on").stderr.contains("/moved also starts"));
    assert!(root.outside().join("new").is_dir(), "the unit needs the folder");
}
