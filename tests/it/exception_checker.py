"""Lists the exceptions of a package with only docs/FORMAT.md, "Exceptions". package_checker.py calls this."""
from collections.abc import Iterable

from c2sp_log import need, number
from excerpt_checker import UNLOGGED
from table_checker import Tables, utc, visible
from time_checker import DAY

CODES = """
old-format earlier-moment later-changes changed-later later-notes deleted namesakes other-path second-history differs
not-compared not-final part history-begins around-part moves moved-in exclusions excluded trashed damaged not-kept unprovable
left-out unlisted withheld gaps withheld-notes erasures
foreign accepted recovered outside-changes unfinished not-snapshot encrypted no-author unconfirmed confirmed-late dated-ahead
backwards
""".split()


class Exceptions:
    def __init__(self, stated: Iterable[str] = ()) -> None:
        self.found: dict[str, dict] = {}
        self.read(stated)

    def read(self, lines: Iterable[str]) -> None:
        for word, space, rest in (line.partition(" ") for line in lines):
            need(space and word.removesuffix(":") in CODES, "line of stated.txt")
            self.add(word.removesuffix(":"), *((0, rest) if word.endswith(":") else (number(rest),)))

    def add(self, code: str, count: int, *items: str) -> None:
        found = self.found.setdefault(code, {"code": code, "count": 0, "items": []})
        found["count"] += count
        found["items"] += items

    def each(self, code: str, items: Iterable[str]) -> None:
        for item in items:
            self.add(code, 1, item)

    def items(self, *codes: str) -> list[str]:
        return [item for code in codes if code in self.found for item in self.found[code]["items"]]


def of_rows(tables: Tables, rows: list[dict], trusted: list[tuple[int, int]]) -> Exceptions:
    """`trusted` has the sizes and times that the reader believes."""
    found, outside, last = Exceptions(), {}, 0
    for event in [tables.excerpt.created, *tables.excerpt.events]:
        if event.index == UNLOGGED:
            found.add("moves", 1)
            continue
        own = event.entry.time
        item = f"{event.op} {visible(tables.plain(event.path))}: {utc(own)}"
        confirmed = min((time for size, time in trusted if size > event.index), default=None)
        if confirmed is None:
            found.add("unconfirmed", 1)
        elif abs(confirmed - own) > DAY:
            found.add("confirmed-late" if confirmed > own else "dated-ahead", 1, f"{item} / {utc(confirmed)}")
        if own + 1 < last:
            found.add("backwards", 1, item)
        last = last if event.op == "note" else own
        if event.mark():
            outside.setdefault(event.origin or event.index, item)
        if not event.actors and (event.op == "note" or event.cause in ("mount", "put")):
            found.add("no-author", 1)

    moved_in = {visible(tables.plain(event.path)) for event in tables.excerpt.events if event.index == UNLOGGED and event.after}
    for row in rows:
        if "entry" in row and row["entry"].put.index == UNLOGGED:
            moved_in.add(row["path"].removeprefix("'"))
        if "entry" in row and row["entry"].mark:
            found.add(row["entry"].mark, 1, row["path"].removeprefix("'"))
            outside.pop(row["entry"].put.index, None)
    found.each("moved-in", sorted(moved_in))
    found.each("outside-changes", (outside[index] for index in sorted(outside)))
    found.each("gaps", sorted(visible(tables.plain(path)) for path in tables.excerpt.folder.gaps))
    return found


def completed(facts: dict, found: Exceptions, lines: list[str] | None) -> dict:
    """The facts with all exceptions. A package of format 1 has no `lines` of stated.txt."""
    stated = Exceptions(lines or [])
    explained = set(stated.items("excluded", "trashed", "damaged", "not-kept"))
    found.each("left-out", (path for path in facts["missing"] if path not in explained))
    found.each("unlisted", facts["unlisted"])
    for code, applies in (("old-format", lines is None), ("part", facts["part"]), ("encrypted", facts["encrypted"])):
        if applies:
            found.add(code, 0)
    for code, count in (("withheld", facts["withheld"]), ("withheld-notes", facts["withheld_notes"])):
        if count:
            found.add(code, count)
    found.read(lines or [])
    ordered = [found.found[code] for code in CODES if code in found.found]
    return facts | {"missing": facts["missing"] + stated.items("unprovable"), "exceptions": ordered}
