"""Versions, restoring, erasing and repairing."""

from ..session import Session, until


def versions(s: Session) -> None:
    s.start_node()
    s.shell("wizefs create docs; mkdir past")
    s.run("put - docs/a.txt", stdin="one\n")
    s.keep("first", "txid")
    s.run("put - docs/a.txt", stdin="second\n")
    s.keep("second", "txid")
    s.run("put - docs/b.txt", stdin="newer\n")
    s.run("versions docs/a.txt")
    s.run("versions docs/missing.txt")
    s.run("list docs --at $first")
    s.run("list docs --at 03/04/2026")
    s.run("get a.txt docs old.txt --at $first")
    s.run("diff docs $first")
    s.run("restore docs --at $first --to old")
    s.look("ls old; cat old/a.txt")
    s.run("restore docs --at $first --to old")
    s.run("restore docs --at $first --delete --dry-run")
    s.run("restore docs --at $first --delete")
    s.run("restore docs/a.txt")
    s.run("get a.txt docs -")
    s.run("bucket versions docs --days 7 --space 1G", varies="SIZES bytes replaced_bytes")
    s.run("mount docs past --at $first")
    s.look("cat past/a.txt")


def deleted_files(s: Session) -> None:
    s.start_node()
    s.shell("mkdir -p work/sub; cd work; echo one > a.txt; echo two > sub/b.txt; echo lock > '.~lock.a.txt#'")
    s.shell("mkdir -m 700 work/private; mkdir work/private/open; echo three > work/private/open/c.txt")
    s.shell("echo four > work/acl.txt; setfacl -m user:12345:- work/acl.txt")
    s.shell("wizefs create docs --from work")
    s.shell("wizefs remove a.txt docs; wizefs remove sub/b.txt docs; wizefs remove '.~lock.a.txt#' docs")
    s.run("list docs --deleted")
    s.run("list docs --deleted --recursive")
    s.run("restore docs --deleted")
    s.look("cat work/a.txt work/sub/b.txt")
    s.run("restore docs/private/open --at now --to copy")
    s.run("get acl.txt docs")
    s.look("stat -c '%a %n' copy acl.txt")


def erasing(s: Session) -> None:
    s.start_node()
    s.shell("wizefs create docs")
    s.run("put - docs/a.txt", stdin="secret\n")
    s.keep("secret", "txid")
    s.shell("echo public | wizefs put - docs/a.txt")
    s.run("bucket hold docs lawsuit")
    s.run("bucket hold docs")
    s.run("forget --content docs/a.txt --yes")
    s.run("delete docs")
    s.run("bucket hold docs --end")
    s.run("forget --content docs/a.txt")
    s.run("forget --content docs/a.txt --dry-run")
    s.run("forget --content docs/a.txt --yes", varies="freed")
    s.run("get a.txt docs - --at $secret")
    s.run("restore docs/a.txt --at $secret")
    s.run("forget $secret --yes")
    s.run("log docs")
    s.run("bucket versions docs off --yes", varies="space")


def open_files(s: Session) -> None:
    s.shell("wizefs create docs --mount; echo old > root/mnt/docs/old.txt; wizefs sync docs")
    with (s.folder / "root/mnt/docs/busy.txt").open("wb", buffering=0) as busy:
        busy.write(b"half")
        s.shell("echo closed > root/mnt/docs/closed.txt")
        until("the closed file to be recorded", lambda: s.wizefs("versions docs/closed.txt").returncode == 0)
        s.names["then"] = s.ask("log docs/closed.txt")["time"]
        s.run("sync docs --strict")
        s.run("unmount docs")
    s.run("restore docs --at $then --to snapshot")
    s.run("restore docs --at $then --to exact --exact")
    s.look("ls snapshot exact")


def damage(s: Session) -> None:
    s.shell("mkdir work; echo one > work/a.txt; echo two > work/b.txt; wizefs create docs --from work")
    s.run("verify docs")
    s.shell("touch -r work/a.txt time; echo One > work/a.txt; touch -r time work/a.txt")
    s.shell("rm work/b.txt; echo new > work/c.txt")
    s.run("verify docs")
    s.run("check docs")
    s.run("get a.txt docs -")
    s.run("repair docs")
    s.run("accept docs --all --dry-run")
    s.run("accept docs/c.txt")
    s.run("verify docs --versions", varies="SIZES bytes")
    s.shell("echo 'edited outside' > work/a.txt")
    s.run("restore docs/a.txt --at now")
    s.run("versions docs/a.txt")
    s.run("restore docs/a.txt")
    s.look("cat work/a.txt")
