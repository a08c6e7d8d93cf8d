//! Installing and starting wizefs: the helper of mount(8), systemd units, the archive and the Debian package.

use crate::places::wizefs_bin;
use crate::root::{PATIENCE, Ran, TestRoot, finish, finish_within};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

fn top() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Run another program in the environment of the root.
fn start_other(root: &TestRoot, program: &Path, args: &[&str]) -> Child {
    let mut command = Command::new(program);
    command.args(args).current_dir(root.outside()).env_clear().env("PATH", std::env::var_os("PATH").unwrap());
    // This variable marks the node of this root as ours.
    command.env("WIZEFS_ROOT", root.path("")).env("LC_ALL", "C.UTF-8");
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

fn other(root: &TestRoot, program: &Path, args: &[&str]) -> Ran {
    finish(start_other(root, program, args))
}

/// A link to the program with the name of the helper.
fn helper(root: &TestRoot) -> PathBuf {
    let link = root.outside().join("mount.wizefs");
    symlink(wizefs_bin(), &link).unwrap();
    link
}

#[test]
fn the_helper_of_mount_mounts_as_fstab_says() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs").expect(0);
    let (helper, place) = (helper(&root), root.outside().join("place"));
    fs::create_dir(&place).unwrap();
    let place = place.to_str().unwrap();
    let options = format!("rw,root={},listen=off,grpc-listen=off,nofail,_netdev", root.path("").display());
    let ran = other(&root, &helper, &["wizefs:docs", place, "-n", "-o", &options]).expect(0);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("", ""), "a helper is silent");
    fs::write(Path::new(place).join("a"), "through fstab").unwrap();
    // `mount -a` does not notice an existing mount, so mounting at the same place succeeds. At another place it fails.
    other(&root, &helper, &["docs", place, "-o", &options]).expect(0);
    other(&root, &helper, &["docs", root.outside().to_str().unwrap(), "-o", &options]).expect(32);
    other(&root, &helper, &["docs", place, "-o", "nonsense"]).expect(1);
    other(&root, &helper, &["docs", place, "-s", "-o", &format!("nonsense,{options}")]).expect(0);
    root.run("unmount docs").expect(0);
    root.expect_no_node();
    let options = format!("ro,{options}");
    other(&root, &helper, &["docs", place, "-o", &options]).expect(0);
    assert!(fs::write(Path::new(place).join("b"), "").is_err(), "mounted read-only");
    assert_eq!(fs::read_to_string(Path::new(place).join("a")).unwrap(), "through fstab");
    root.run("unmount docs").expect(0);
    root.expect_no_node();
    // Mount an adopted folder over itself.
    let options = options.replacen("ro,rw", "rw,in-place", 1);
    root.run("create work --from place").expect(0);
    other(&root, &helper, &["work", place, "-o", &options]).expect(0);
    other(&root, &helper, &["work", place, "-o", &options]).expect(0);
    assert_eq!(root.mounts(), [Path::new(place)]);
    root.run("unmount work").expect(0);
}

/// mount(8) searches only /sbin for helpers, so this test gives it a view of the machine with one there.
#[test]
fn mount_finds_the_helper_for_a_line_of_fstab_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test needs root");
    }
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs").expect(0);
    fs::write(root.outside().join("a"), "before").unwrap();
    root.run("put a docs").expect(0);
    let place = root.outside().join("place");
    fs::create_dir(&place).unwrap();
    let options = format!("root={},listen=off,grpc-listen=off,nofail", root.path("").display());
    let line = format!("docs {} wizefs {options} 0 0\n", place.display());
    fs::write(root.outside().join("fstab"), line).unwrap();
    // Everything happens in a private mount namespace, so nothing of it is visible outside.
    let script = format!(
        "set -e
        mkdir sbin upper work
        cp -a /usr/sbin/. sbin/ 2>/dev/null || true
        ln -sf {program} sbin/mount.wizefs
        ln -sf {program} sbin/mount.fuse.wizefs
        mount --bind sbin /usr/sbin
        mount --fstab fstab {place}
        cat {place}/a
        echo after > {place}/b
        umount {place}
        # A mount that meets a node while it ends starts one that stays.
        flock {lock} true
        mount -t fuse.wizefs -o {options} docs {place}
        cat {place}/b
        umount {place}",
        program = wizefs_bin(),
        place = place.display(),
        lock = root.path("node.lock").display(),
    );
    let shell = Path::new("/usr/bin/unshare");
    let ran = other(&root, shell, &["--mount", "--propagation", "private", "sh", "-c", &script]).expect(0);
    assert_eq!(ran.stdout, "beforeafter\n", "{ran:?}");
    root.expect_no_node();
    root.run("verify docs").expect(0);
}

#[test]
fn units_are_as_systemd_wants_them() {
    let root = tempfile::tempdir().unwrap();
    if Command::new("systemd-analyze").arg("--version").output().is_err() {
        return skipped!("this test needs systemd-analyze");
    }
    // The units use the path at which the package installs the program.
    let units = ["wizefs-node.service", "wizefs@.service", "wizefs-main.service"];
    for unit in units {
        let text = fs::read_to_string(top().join("packaging/systemd").join(unit)).unwrap();
        assert!(text.contains("=/usr/bin/wizefs "), "{unit}");
        // With %I, wizefs@my-docs would mean a bucket called my/docs.
        assert!(!text.contains("%I"), "{unit}: names of buckets need no escaping");
        let here = text.replace("/usr/bin/wizefs", wizefs_bin());
        fs::write(root.path().join(unit), here).unwrap();
    }
    let units = units.map(|unit| root.path().join(unit));
    let ran = Command::new("systemd-analyze").args(["verify", "--man=no"]).args(units).output().unwrap();
    let said = String::from_utf8_lossy(&ran.stderr).into_owned();
    assert!(ran.status.success() && !said.contains("wizefs"), "{said}");
}

#[test]
fn the_program_needs_only_glibc() {
    let ran = Command::new("ldd").arg(wizefs_bin()).output().unwrap();
    let text = String::from_utf8(ran.stdout).unwrap();
    let is_of_glibc = |name: &str| ["linux-vdso", "libm.so", "libc.so", "/ld-linux"].iter().any(|it| name.contains(it));
    assert!(text.contains("libc.so") && text.lines().all(is_of_glibc), "{text}");
}

#[test]
fn the_archive_has_all_that_is_installed_and_builds_an_image() {
    TestRoot::new().shell(&format!(
        r#"
        archive=$('{}/packaging/archive.sh' "$0" .)
        mkdir local; tar -xzf "$archive" -C local --strip-components 1; cd local
        bin/wizefs create docs; readelf --sections bin/wizefs | never 1 grep -E 'symtab|debug_'
        ls share/man/man1/wizefs-mount.1 share/bash-completion/completions/wizefs share/zsh/site-functions/_wizefs
        grep ExecStart=/usr/local/bin/wizefs lib/systemd/system/wizefs-node.service

        [ "$(grep -c ^FROM Dockerfile)" = 1 ]
        copied=$(sed -n 's|^COPY \(.*\) /usr/local/bin/$|\1|p' Dockerfile); [ "$(find $copied -perm -o=x | wc -l)" = 3 ]"#,
        top().display()
    ));
}

#[test]
#[ignore = "long"]
fn campaign_the_package_holds_a_program_that_works_as_both() {
    if Command::new("dpkg-shlibdeps").arg("--version").output().is_err() {
        return skipped!("this test needs dpkg-dev");
    }
    let root = or_skip!(TestRoot::with_fuse());
    let out = root.outside().join("out");
    fs::create_dir(&out).unwrap();
    let args = [wizefs_bin(), out.to_str().unwrap()];
    // Compressing the package can take more than a minute beside other tests.
    let built = finish_within(PATIENCE * 15, start_other(&root, &top().join("packaging/deb.sh"), &args));
    let package = built.expect(0).stdout.trim().to_owned();
    let field = |name: &str| other(&root, Path::new("dpkg-deb"), &["--field", &package, name]).expect(0).stdout;
    assert_eq!(field("Version").trim(), env!("CARGO_PKG_VERSION"));
    assert!(field("Depends").contains("libc6 (>= ") && field("Depends").contains("fuse3"), "{}", field("Depends"));
    assert!(field("Depends").contains("ca-certificates"));
    let tree = root.outside().join("tree");
    other(&root, Path::new("dpkg-deb"), &["--extract", &package, tree.to_str().unwrap()]).expect(0);
    for file in
        ["usr/lib/systemd/system/wizefs-node.service", "usr/share/doc/wizefs/copyright", "usr/sbin/mount.wizefs"]
    {
        assert!(tree.join(file).exists(), "{file}");
    }
    completions_call_the_program_by_its_name(&tree.join("usr/share"));
    // The installed program does what the README says, and the helper leads to it.
    let program = tree.join("usr/bin/wizefs");
    let wizefs = |line: &str| other(&root, &program, &line.split(' ').collect::<Vec<_>>());
    wizefs("create docs").expect(0);
    let place = root.outside().join("place");
    fs::create_dir(&place).unwrap();
    let options = "listen=off,grpc-listen=off";
    other(&root, &tree.join("usr/sbin/mount.wizefs"), &["docs", place.to_str().unwrap(), "-o", options]).expect(0);
    fs::write(place.join("a"), "packed").unwrap();
    wizefs("sync").expect(0);
    wizefs("verify docs").expect(0);
    wizefs("unmount docs").expect(0);
    root.expect_no_node();
    assert_eq!(wizefs("get a docs -").expect(0).stdout, "packed");
    installs_and_leaves_nothing(&root, &package);
}

/// The program is no longer where it was when the scripts were made.
#[track_caller]
fn completions_call_the_program_by_its_name(share: &Path) {
    for (script, call) in [
        ("bash-completion/completions/wizefs", "\"wizefs\" -- "),
        ("zsh/vendor-completions/_wizefs", " wizefs -- "),
        ("fish/vendor_completions.d/wizefs.fish", "WIZEFS_COMPLETE=fish wizefs -- "),
    ] {
        let text = fs::read_to_string(share.join(script)).unwrap();
        assert!(text.contains(call) && !text.contains("/wizefs"), "{script}: {text}");
    }
}

/// Removes the package from the machine, however the test ends.
struct Installed;

impl Drop for Installed {
    fn drop(&mut self) {
        drop(Command::new("dpkg").args(["--purge", "wizefs"]).output());
    }
}

/// Run dpkg, which refuses while another program installs something.
fn dpkg(root: &TestRoot, args: &[&str]) -> Ran {
    let mut ran = other(root, Path::new("dpkg"), args);
    root.wait_for("dpkg", || {
        let waits = ran.code == 2 && ran.stderr.contains("lock");
        if waits {
            ran = other(root, Path::new("dpkg"), args);
        }
        !waits
    });
    ran
}

/// Install the package, use it by its names and places, and purge it, as an administrator would.
fn installs_and_leaves_nothing(root: &TestRoot, package: &str) {
    if !rustix::process::geteuid().is_root() || Path::new("/usr/bin/wizefs").exists() {
        return skipped!("installing needs root, on a machine without wizefs; the package was unpacked and used");
    }
    let installed = Installed;
    dpkg(root, &["--install", package]).expect(0);
    let listed = dpkg(root, &["--listfiles", "wizefs"]).expect(0).stdout;
    let files: Vec<&Path> = listed.lines().map(Path::new).filter(|path| !path.is_dir()).collect();
    for place in ["/usr/bin/wizefs", "/usr/sbin/mount.wizefs", "/usr/share/man/man1/wizefs.1.gz"] {
        assert!(files.contains(&Path::new(place)), "{place} in {files:?}");
    }
    dpkg(root, &["--verify", "wizefs"]).expect(0);
    let shell = |text: &str| other(root, Path::new("bash"), &["-c", text]);
    let place = root.outside().join("installed");
    fs::create_dir(&place).unwrap();
    // Call the program by its name, and mount(8), which finds the helper itself.
    let used = format!(
        "set -e
        wizefs create inst; echo content > f; wizefs put f inst --quiet
        mount -t wizefs inst {place} -o listen=off,grpc-listen=off,root=$WIZEFS_ROOT
        cat {place}/f; wizefs status; umount {place}",
        place = place.display()
    );
    assert!(shell(&used).expect(0).stdout.contains("content"));
    root.expect_no_node();
    let completions = "source /usr/share/bash-completion/completions/wizefs && complete -p wizefs && zsh -n \
         /usr/share/zsh/vendor-completions/_wizefs && fish -n /usr/share/fish/vendor_completions.d/wizefs.fish";
    let (no_zsh, no_fish) = (shell("command -v zsh").code != 0, shell("command -v fish").code != 0);
    let first = completions.split(" && zsh").next().unwrap();
    shell(if no_zsh || no_fish { first } else { completions }).expect(0);
    // Images without documentation have no pages, and machines without systemd have no units to check.
    if Path::new("/usr/share/man/man1/wizefs.1.gz").exists() && shell("command -v man").code == 0 {
        for (page, word) in [("wizefs", "SYNOPSIS"), ("wizefs-mount", "SYNOPSIS"), ("mount.wizefs", "SYNOPSIS")] {
            let shown = shell(&format!("man --warnings {page} | cat")).expect(0);
            assert!(shown.stdout.contains(word) && shown.stderr.is_empty(), "{page}: {shown:?}");
        }
    }
    if shell("command -v systemd-analyze").code == 0 {
        let units = "systemd-analyze verify --man=no wizefs-node.service wizefs@docs.service";
        let ran = shell(units).expect(0);
        assert!(!ran.stderr.contains("wizefs"), "{ran:?}");
    }
    dpkg(root, &["--purge", "wizefs"]).expect(0);
    drop(installed);
    let left: Vec<_> = files.iter().filter(|path| path.symlink_metadata().is_ok()).collect();
    assert!(left.is_empty(), "left behind: {left:?}");
    assert!(!Path::new("/usr/share/doc/wizefs").exists());
    assert!(dpkg(root, &["--status", "wizefs"]).code != 0, "dpkg still knows it");
}
