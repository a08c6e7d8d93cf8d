"""Two machines with one history, and a shard."""

from ..session import Session


def cluster(s: Session) -> None:
    s.shell("wizefs create docs; echo one | wizefs put - docs/a.txt")
    s.run("invite --as office --at 127.0.0.1 --peer-listen 127.0.0.1:0")
    s.keep("invitation", "invitation")
    s.run("--root lab join $invitation --as lab --peer-listen 127.0.0.1:0")
    s.run("--root late join $invitation --as late --peer-listen 127.0.0.1:0")
    s.run("sync docs --copies 2")
    s.run("bucket copies docs")
    s.run("bucket readers docs")
    s.run("nodes", varies="COPIES")
    s.run("stake", varies="coins")
    s.run("agree")
    s.run("recover")
    s.run("--root lab get a.txt docs -")
    s.run("hand docs unknown")
    s.run("hand docs lab")
    s.shell("wizefs create private --copies 1; wizefs bucket readers private --none")
    s.shell("echo two | wizefs put - private/b.txt")
    s.run("leave --yes")
    s.run("leave unknown --yes")


def shard(s: Session) -> None:
    s.shell("wizefs --root lab create docs")
    s.run("invite --shard --as office --at 127.0.0.1 --peer-listen 127.0.0.1:0")
    s.keep("invitation", "invitation")
    s.run("--root lab join $invitation --as lab")
    s.run("--root lab sync --main")
    s.run("shards")
    s.run("--root lab leave --shard --yes")
