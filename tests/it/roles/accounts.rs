//! A caller with an account gets no more than that account, through each interface.

use crate::rest::Service;
use crate::root::TestRoot;

/// The token's account is nobody. Everything that it must not learn has the word `hidden`, except for the name `salary`.
const OFFICE: &str = r#"
    chmod 755 .
    mkdir m
    wizefs mount docs m --allow-other $passfile
    chmod 777 m
    as() { setpriv --reuid $1 --regid $(id -g $1) --clear-groups sh -c "$2"; }
    as daemon 'umask 077; echo hidden > m/salary'
    as daemon 'mkdir -m 700 m/private; echo hidden > m/private/hidden'
    as daemon 'mkdir -m 755 m/notices; echo notice > m/notices/first'
    as daemon 'mkdir -m 1777 m/sticky; echo theirs > m/sticky/theirs'
    as daemon 'umask 077; echo shared > m/shared; setfacl -m u:nobody:r m/shared'
    as nobody 'echo mine > m/own'
    wizefs sync
    block() { wizefs status --json | grep -o '"height":[0-9]*' | head -1 | cut -d: -f2; }
    then=$(block)
    token=$(wizefs user add clerk --role write --bucket docs --as nobody)
    docs=/v1/buckets/docs

    # gives STATUS PATH [OPTIONS] sends a request, and leaves its body in the file reply.
    gives() {
        [ $(curl -s -o reply -w '%{http_code}' -u ":$token" "${@:3}" "$url$2") = $1 ]
        never 1 grep hidden reply
    }
"#;

fn in_office(options: &str, script: &str) {
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root can become other accounts");
    }
    let rest = Service::start_with(or_skip!(TestRoot::with_fuse()), "--user nobody");
    let passfile = if options.is_empty() { "" } else { "--passfile pass" };
    rest.root.shell(&format!(
        "url=http://{}; passfile='{passfile}'
        echo 'a long passphrase' > pass
        wizefs create docs {options} $passfile
        {OFFICE}
        {script}",
        rest.address
    ));
}

const READING: &str = r#"
    for prefix in $docs/files /buckets/docs/files /dav/docs; do
        gives 200 $prefix/own
        gives 200 $prefix/shared
        gives 403 $prefix/salary
        gives 403 $prefix/private/absent
    done
    gives 403 "$docs/slice/salary?first=0&last=1"
    gives 403 $docs/proof/salary
    gives 200 $docs/proof/own
    gives 403 $docs/entries/private
    gives 403 /dav/docs/private -X PROPFIND -H 'Depth: 1'
    gives 200 $docs/entries
    grep salary reply
    never 1 grep $(sha256sum < m/salary | cut -c1-64) reply
    gives 403 /dav/docs/salary -X COPY -H 'Destination: /dav/docs/copy'
    [ ! -e m/copy ]

    gives 403 /v1/archives --json '{"bucket": "docs", "folder": {"path": "private"}, "paths": []}'
    gives 200 /v1/archives --json '{"bucket": "docs", "folder": {"path": "notices"}, "paths": []}'
    gives 403 /v1/exports --json '{"bucket": "docs", "path": "notices"}'
    gives 200 /v1/downloads --json '{"bucket": "docs", "path": "salary"}'
    gives 403 $(grep -o '/v1/[^"]*' reply)

    for listing in '/v1/search?pattern=*' $docs/log "$docs/diff?from=$then&to=1"; do
        gives 200 "$listing"
        grep notices/first reply
        never 1 grep salary reply
    done
"#;

#[test]
fn an_account_reads_only_its_files_as_root() {
    in_office("", READING);
}

#[test]
fn an_account_reads_only_its_files_in_an_encrypted_bucket_as_root() {
    in_office("--encrypt", READING);
}

#[test]
fn opening_the_top_folder_does_not_open_what_was_deleted_in_it_as_root() {
    in_office(
        "",
        r#"
        chmod 700 m
        wizefs sync
        echo hidden > m/pay
        wizefs sync
        closed=$(block)
        rm m/pay
        wizefs sync
        chmod 777 m
        wizefs sync
        gives 403 "$docs/files/pay?at=$closed""#,
    );
}

#[test]
fn an_old_version_needs_the_old_and_the_present_permissions_as_root() {
    in_office(
        "",
        r#"
        gives 200 "$docs/files/notices/first?at=$then"
        gives 403 "$docs/files/salary?at=$then"
        gives 403 "$docs/entries/private?at=$then"

        echo public > m/salary
        chmod 644 m/salary
        chmod 600 m/notices/first
        rm -r m/private m/own
        wizefs sync
        gives 200 $docs/files/salary
        gives 403 "$docs/files/salary?at=$then"
        gives 403 "$docs/files/notices/first?at=$then"
        gives 403 $docs/versions/notices/first

        mkdir -m 777 m/private
        gives 403 "$docs/entries/private?at=$then"
        gives 200 "$docs/entries?deleted=true&recursive=true"
        grep own reply
        gives 200 '/v1/search?pattern=hid&loose=true'
        gives 200 "$docs/restore?deleted=true" -X POST
        grep mine m/own
        [ ! -e m/private/hidden ]"#,
    );
}

#[test]
fn an_account_changes_only_what_it_could_change_in_the_mount_as_root() {
    in_office(
        "",
        r#"
        before=$(wizefs log docs --json)
        for prefix in $docs/files /dav/docs; do
            gives 403 $prefix/salary -X PUT -d changed
            gives 403 $prefix/notices/new -X PUT -d new
            gives 403 $prefix/notices/first -X DELETE
            gives 403 $prefix/sticky/theirs -X DELETE
        done
        gives 403 /dav/docs/notices -X DELETE
        gives 403 /dav/docs/notices/folder -X MKCOL
        gives 403 /dav/docs/own -X MOVE -H 'Destination: /dav/docs/notices/own'
        gives 403 /dav/docs/own -X MOVE -H 'Destination: /dav/docs/sticky/theirs'
        gives 403 /dav/docs/notices/first -X MOVE -H 'Destination: /dav/docs/first'
        gives 403 /dav/docs/shared -X LOCK
        gives 403 $docs/notes/salary --json '{"text": "mine"}'
        gives 200 $docs/batch --json \
            '{"action": "delete", "entries": [{"path": "private", "kind": "directory", "size": 0, "modified": "2999-01-01T00:00:00Z"}]}'
        grep 'permission denied' reply
        wizefs sync
        [ "$(wizefs log docs --json)" = "$before" ]

        gives 200 $docs/files/own -X PUT -d changed
        gives 201 /dav/docs/own -X COPY -H 'Destination: /dav/docs/sticky/copy'
        gives 204 /dav/docs/sticky/copy -X DELETE

        echo later > m/notices/first
        wizefs sync
        gives 200 "$docs/restore?at=$then" -X POST
        grep 'nothing was restored' reply
        gives 200 "$docs/restore?at=$then&force=true" -X POST
        grep '"not_undone":0' reply
        grep mine m/own
        grep later m/notices/first"#,
    );
}

#[test]
fn an_admitted_account_has_its_own_permissions_and_no_link_of_the_owner_as_root() {
    in_office(
        "",
        r#"
        status() { as nobody "curl -s -o /dev/null -w '%{http_code}' ${2:-} '$url$1'"; }
        [ $(status $docs/files/own) = 200 ]
        [ $(status $docs/files/salary) = 403 ]
        [ $(status $docs/files/new '-X PUT -d new') = 200 ]
        [ $(stat -c %U m/new) = nobody ]
        [ $(status /v1/buckets "--json '{\"origin\": \"mine\", \"from\": \"$PWD/m/private\"}'") = 403 ]
        [ $(status $docs '-X DELETE') = 403 ]

        ticket="{\"ticket\": \"$(wizefs ui --print | sed 's/.*ticket=//')\"}"
        [ $(status /v1/sessions/open "--json '$ticket'") = 403 ]
        curl -sf --json "$ticket" $url/v1/sessions/open

        wizefs stop
        wizefs node --listen ${url#http://} --owner nobody
        [ $(status $docs/files/salary) = 200 ]"#,
    );
}

#[test]
fn an_account_gets_only_the_buckets_that_it_can_reach_or_that_its_token_names_as_root() {
    in_office(
        "",
        r#"
        mkdir -m 700 home
        mkdir -m 755 home/work vault
        echo hidden > home/work/plan
        chmod 644 home/work/plan
        wizefs create work --from home/work
        wizefs create safe --encrypt --passfile pass
        wizefs mount safe vault --passfile pass
        echo hidden > vault/plan
        chmod 644 vault/plan
        wizefs sync

        token=$(wizefs user add web --role read --as nobody)
        gives 200 $docs/files/own
        for path in /v1/buckets/work/files /v1/buckets/safe/files /dav/work /dav/safe; do
            gives 403 $path/plan
            [ $(as nobody "curl -s -o /dev/null -w '%{http_code}' $url$path/plan") = 403 ]
        done
        gives 200 '/v1/search?pattern=*'
        never 1 grep plan reply
        wizefs mount work
        gives 403 /dav/work/plan

        chmod 711 home
        curl -sf -u ":$token" $url/dav/work/plan
        wizefs unmount work
        curl -sf -u ":$token" $url/dav/work/plan
        wizefs user set web --bucket safe
        curl -sf -u ":$token" $url/dav/safe/plan"#,
    );
}

#[test]
fn a_proof_names_no_path_in_a_closed_folder_as_root() {
    in_office(
        "",
        r#"
        chmod 644 m/private/hidden
        wizefs sync
        mv m/private/hidden m/notice
        mv m/own m/renamed
        wizefs sync
        curl -sf -u ":$token" $url$docs/files/notice
        gives 403 $docs/proof/notice
        gives 403 "$docs/proof/notice?first=true"
        gives 403 "$docs/proof/notice?at=$(block)"
        gives 200 $docs/proof/renamed"#,
    );
}

#[test]
fn an_account_that_cannot_own_uploads_only_reads_and_is_told_why_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root can become other accounts");
    }
    TestRoot::new().shell(
        r#"
        chmod 755 .
        chown daemon .
        install -d -o daemon -m 777 team
        install -o daemon -m 666 /dev/null team/list
        by_daemon() { setpriv --reuid daemon --regid daemon --clear-groups "$0" "$@"; }
        as_nobody() { setpriv --reuid 65534 --regid 65534 --clear-groups curl -s "$@"; }

        by_daemon create team --from team
        by_daemon node --listen 127.0.0.1:0 --user 65534
        url=http://$(by_daemon status --json | grep -o '"rest":"[^"]*' | cut -c9-)
        as_nobody -f $url/dav/team/list
        as_nobody $url/v1/me | grep '"role":"read"'
        as_nobody -X PUT -d new $url/dav/team/new | grep -e --owner
        as_nobody -X MKCOL $url/dav/team/folder | grep -e --owner
        [ "$(ls team)" = list ]"#,
    );
}

#[test]
fn colleagues_can_work_on_the_uploads_in_the_folder_of_their_group_as_root() {
    in_office(
        "",
        r#"
        install -d -o daemon -g $(id -g nobody) -m 2770 m/team
        install -d -o root -g $(id -g nobody) -m 2750 m/read-only
        setfacl -m u:daemon:rwx m/read-only
        clerk=$token
        token=$(wizefs user add scanner --bucket docs --as daemon)
        gives 201 /dav/docs/team/made -X MKCOL
        gives 201 /dav/docs/team/made/scan -X PUT -d scan
        gives 200 $docs/files/team/implied/scan -X PUT -d scan
        gives 201 /dav/docs/read-only/scan -X PUT -d scan

        token=$clerk
        for folder in team/made team/implied; do
            gives 200 $docs/files/$folder/scan -X PUT -d changed
            gives 201 /dav/docs/$folder/new -X PUT -d new
            gives 201 /dav/docs/$folder/scan -X MOVE -H "Destination: /dav/docs/$folder/moved"
            gives 204 /dav/docs/$folder/moved -X DELETE
        done
        gives 403 $docs/files/read-only/scan -X PUT -d changed"#,
    );
}

#[test]
fn a_token_is_a_problem_only_if_its_account_can_write_nowhere_as_root() {
    in_office(
        "",
        r#"
        chmod 755 m m/sticky
        wizefs user set clerk --as nobody 2> said
        grep 'cannot write to docs' said

        install -d -o nobody m/notices/inbox
        wizefs user set clerk --as nobody 2> said
        never 1 grep 'cannot write' said

        wizefs unmount docs
        wizefs user add anywhere --as nobody 2> said
        grep 'can reach no bucket' said"#,
    );
}

#[test]
fn the_first_acl_of_a_bucket_protects_a_deleted_file_before_the_next_snapshot_as_root() {
    in_office(
        "",
        r#"
        wizefs create fresh
        mkdir f
        wizefs mount fresh f --allow-other
        wizefs sync
        token=$(wizefs user add reader --role read --bucket fresh --as nobody)

        touch f/pay
        setfacl -m u:nobody:- f/pay
        echo hidden > f/pay
        put=$(curl -sf $url/v1/buckets/fresh/proof/pay | grep -o '"txid":"[^"]*' | cut -c9-)
        rm f/pay
        gives 403 "/v1/buckets/fresh/files/pay?at=$put""#,
    );
}
