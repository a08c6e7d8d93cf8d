//! Runs the steps of docs/OFFICE.md with Samba and nginx on loopback.

use crate::rest::Service;
use crate::root::TestRoot;
use crate::web_servers::Nginx;
use rustix::process::{Pid, Signal, kill_process_group};
use std::fmt::Write;
use std::fs;
use std::net::TcpListener;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

const RECONNECT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/packaging/systemd/reconnect-samba");

/// The code blocks of the page in one language. Its person becomes an account that every Debian has.
fn blocks(root: &TestRoot, language: &str) -> Vec<String> {
    let top = root.outside().display();
    let page = include_str!("../../docs/OFFICE.md")
        .replace("/srv/", &format!("{top}/srv/"))
        .replace("/etc/ssl/wizefs/", "")
        .replace(" ann\n", " games\n")
        .replace("chgrp users", "chgrp games")
        .replace("@users", "@games");
    page.split(&format!("```{language}\n")).skip(1).map(|rest| rest.split("```").next().unwrap().to_owned()).collect()
}

struct Samba(Child);

impl Samba {
    fn start(root: &TestRoot, share: &str) -> Samba {
        let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let state = root.outside().join("smb");
        let mut settings = format!(
            "[global]\nsmb ports = {port}\ninterfaces = 127.0.0.1\nbind interfaces only = yes\ndisable netbios = yes\nload printers = no\n"
        );
        for name in
            ["private dir", "lock directory", "state directory", "cache directory", "pid directory", "ncalrpc dir"]
        {
            writeln!(settings, "{name} = {}", state.display()).unwrap();
        }
        fs::write(root.outside().join("smb.conf"), settings + share).unwrap();
        root.shell(&format!(
            "mkdir smb; echo {port} > port; for user in games mail; do printf 'secret\\nsecret\\n' | pdbedit -s smb.conf -a -t -u $user; done"
        ));

        let mut command = Command::new("/usr/sbin/smbd");
        command.args(["-F", "--no-process-group", "-l"]).arg(state).arg("-s").arg(root.outside().join("smb.conf"));
        Samba(
            command.process_group(0).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap(),
        )
    }
}

impl Drop for Samba {
    fn drop(&mut self) {
        kill_process_group(Pid::from_child(&self.0), Signal::KILL).unwrap();
        self.0.wait().unwrap();
    }
}

#[test]
#[ignore = "long"]
fn campaign_the_manual_sets_up_a_server_for_people_a_scanner_and_an_auditor_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test needs root");
    }
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(r#"chmod 755 .; mkdir root; echo '{"names": ["files.example"]}' > root/node.conf"#);
    let rest = Service::start(root);
    let root = &rest.root;

    let commands = blocks(root, "sh");
    root.shell(&format!("{}{{ {} }} > tokens", commands[0], commands[1]));
    let _samba = Samba::start(root, &blocks(root, "ini")[0]);
    let site = blocks(root, "nginx")[0].replace("127.0.0.1:13000", &rest.address);
    let nginx = Nginx::start(root, &site.replace("listen 443", "listen @plain"));

    root.shell(&format!(
        r#"smb() {{ smbclient -s smb.conf -p $(cat port) //127.0.0.1/docs -U $1%secret -c "$2"; }}
        https() {{ curl -sk --noproxy '*' --connect-to ::{} -o reply -w '%{{http_code}}' "${{@:2}}" https://files.example$1; }}
        scanner=$(sed -n 1p tokens); auditor=$(sed -n 2p tokens); echo letter > letter; noise 3M > scan

        eventually smb games 'put letter'
        never 1 smb mail 'get letter stolen'
        wizefs sync; wizefs log docs/letter | grep games

        old=$(ls srv/docs-history | tail -1); echo changed > srv/docs/letter; smb games 'allinfo letter' | grep -F $old
        smb games "get $old/letter old"; cmp letter old
        chown root srv/docs/letter; chmod 600 srv/docs/letter; never 1 smb games "get $old/letter revoked"
        chown games srv/docs/letter; cat letter > srv/docs/letter; chmod 660 srv/docs/letter

        [ $(https /dav/docs/letter) = 401 ]
        [ $(https /dav/docs/scan.tmp -u scanner:$scanner -T scan) = 201 ]
        [ $(https /dav/docs/scan.tmp -u scanner:$scanner -X MOVE -H 'Destination: https://files.example/dav/docs/scan') = 201 ]
        [ $(stat -c %U:%G:%a srv/docs/scan) = games:games:660 ]
        smb games 'get scan copy'; cmp scan copy
        [ $(https /dav/docs/letter -u auditor:$auditor) = 200 ]; cmp letter reply
        [ $(https /dav/docs/letter -u auditor:$auditor -X DELETE) = 403 ]
        [ $(https /v1/sync -X POST -H "Authorization: Bearer $auditor" -H 'Origin: https://files.example') = 403 ]
        [ $(https /v1/buckets/docs/sync -X POST -H "Authorization: Bearer $scanner" -H 'Origin: https://files.example') = 200 ]

        mkfifo commands; smbclient -s smb.conf -p $(cat port) //127.0.0.1/docs -U games%secret < commands &> session &
        exec 7> commands; echo 'mkdir done' >&7; eventually rmdir srv/docs/done
        has_session() {{ smbstatus -s smb.conf --shares | grep docs; }}

        wizefs stop; never 1 smb games 'put letter lost'; has_session
        wizefs node; SMB_CONF_PATH=smb.conf {RECONNECT}; eventually never 1 has_session
        smb games 'put letter later'
        wizefs sync; wizefs verify docs; [ "$(ls srv/docs | paste -sd,)" = later,letter,scan ]"#,
        nginx.plain
    ));
}
