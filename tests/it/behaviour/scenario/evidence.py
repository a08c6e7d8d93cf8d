"""Proofs, packages and witnesses."""

from ..proxy import refusing_proxy
from ..session import Session


def proofs(s: Session) -> None:
    s.start_node()
    s.shell("echo one > a.txt; echo two > b.txt; wizefs create docs; wizefs put a.txt docs; wizefs key > log.key")
    s.shell("wizefs --root other mine; wizefs --root other key > other.key")
    s.run("key")
    s.run("key log.key")
    s.run("proof docs/a.txt -o a.proof --state", varies="state")
    s.run("proof docs/missing.txt -o missing.proof")
    s.run("verify a.txt --proof a.proof --policy log.key")
    s.run("verify b.txt --proof a.proof --policy log.key")
    s.run("verify a.txt --proof a.proof --policy other.key")
    s.run("verify a.txt --proof a.proof --policy log.key --before 2020-01-01")
    s.run("witness -o checkpoint", varies="size")
    s.run("--root other witness -o checkpoint")


def packages(s: Session) -> None:
    s.shell("mkdir -p work/.Trash; echo one > work/a.txt; echo two > work/.Trash/b.txt")
    s.shell("wizefs create docs --from work; wizefs key > log.key")
    s.run("export docs package", varies="sha256")
    s.run("verify package --export --policy log.key", varies="sha256")
    s.run("export docs package")
    s.run("export docs whole --trash", varies="sha256")
    s.run("verify whole --export --policy log.key", varies="sha256")
    s.shell("echo forged > whole/data/a.txt")
    s.run("verify whole --export --policy log.key")


def witnesses(s: Session) -> None:
    s.shell("wizefs node; wizefs create docs; wizefs --root bob node --site-listen 127.0.0.1:0")
    s.names["key"] = s.ask("key")["key"]
    s.names["site"] = s.ask("--root bob status")["node"]["sites"]
    s.run("--root bob witness for $key --at http://$site")
    s.keep("cosigner", "key")
    s.run("witness add bob http://$site/.well-known/wizefs/witness --key $cosigner")
    s.run("witness now")
    s.run("witness list")
    s.run("witness remove bob")
    s.run("witness remove bob")


def proxy_variables(s: Session) -> None:
    with refusing_proxy(s.folder / "proxy.log") as address:
        s.environment["http_proxy"] = address
        s.run("witness add office http://witness.invalid/stamp")
    s.look("uniq proxy.log")
