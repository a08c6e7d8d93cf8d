"""Coins, ownership, messages and sites."""

from ..session import Session


def coins(s: Session) -> None:
    s.run("mine")
    s.run("wallet new ann")
    s.keep("ann", "address")
    s.run("wallet new ann")
    s.run("wallet import fixed -", stdin="01" * 32)
    s.run("wallet show 1CcP7H7KbLEn6H8A4fPSFvJHQFZZfVW9Du")
    s.run("wallet export fixed --reveal")
    s.run("send default ann 5 --minenow")
    s.run("send ann default 6")
    s.run("wallet show ann")
    s.run("wallet show unknown")
    s.run("wallet list")
    s.run("wallet rotate ann")


def ownership(s: Session) -> None:
    s.start_node()
    s.shell("echo picture > photo.jpg; wizefs wallet new gallery")
    s.run("token show photo.jpg")
    s.run("token mint photo.jpg --title Harbour --seats 2")
    s.run("token mint photo.jpg")
    s.run("token lend photo.jpg gallery --until 2999-12-31")
    s.run("token show photo.jpg")
    s.run("token give photo.jpg gallery")
    s.run("token list")
    s.run("token proof photo.jpg -o photo.token")
    s.run("verify photo.jpg --proof photo.token")
    s.run("token burn photo.jpg")


def messages(s: Session) -> None:
    s.start_node()
    s.shell("wizefs create docs; echo plan | wizefs put - docs/plan.txt")
    s.shell("wizefs --root bob node --site-listen 127.0.0.1:0")
    s.shell("wizefs --root bob contact card --as Bob -o bob.card")
    s.run("contact card --as Ann -o ann.card")
    s.run("contact add bob bob.card")
    s.run("contact list")
    s.run("share docs/plan.txt bob -m 'The plan' -o plan.age")
    s.run("share docs/plan.txt unknown")
    s.run("share")
    s.run("open plan.age")
    s.run("--root bob open plan.age")
    s.shell("wizefs --root bob contact add ann ann.card")
    s.run("--root bob open plan.age again.txt")
    s.look("cat again.txt")
    s.run("chat bob")
    s.run("chat")
    s.run("contact remove bob")
    s.names["site"] = s.ask("--root bob status")["node"]["sites"]
    s.run("--root bob box add ann --at http://$site --quota 1M")
    s.keep("box", "line")
    s.run("--root bob box list")
    s.run("box use $box")
    s.run("--root bob box remove ann")


def sites(s: Session) -> None:
    s.start_node()
    s.shell("mkdir public; echo '<h1>Hello</h1>' > public/index.html")
    s.run("publish ./public blog --dry-run")
    s.run("publish ./public blog")
    s.run("publish ./public Not_A_Host")
    s.names["port"] = s.names["rest"].rpartition(":")[2]
    s.run("--root reader follow http://blog.localhost:$port/ copy")
    s.run("--root reader follow")
    s.run("publish blog --stop")
