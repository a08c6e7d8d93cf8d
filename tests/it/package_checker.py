"""Checks a package, written from sections 13 and 14 of docs/FORMAT.md. It shares no code with wizefs.

usage: package_checker.py [--json] [--ca ROOTS]... [--witnesses FILE]... KEYS PACKAGE...
KEYS has verifier keys or a policy, and is - for none. ROOTS has certificates, which are trusted for time stamps beside those of wizefs.
Prints a line for each package: `ok` if all its files match and the signer is trusted, and otherwise `refused: why`, for the first difference.
What `ok` does not stand for goes to standard error. With --json, the line has all of it, with the verdict of FORMAT.md.
If a trusted main chain has anchored the package, the line ends with `in shard NAME, anchored on TIME`.
"""
import argparse
import io
import json
import re
import sys
from datetime import datetime

from anchor_checker import place_of, remarks_on
from bag_checker import Bag
from c2sp_log import Checkpoint, Refused, b64, continues, growth, included, need
from c2sp_policy import Policy
from exception_checker import completed, of_rows
from excerpt_checker import Excerpt, Statement, json_of, record_of, signed
from proof_checker import decoded, policy_in, roots_in, tidy
from stake_checker import in_words
from stamp_checker import Lacking, check_stamp
from table_checker import AUDIT, Tables, is_stamp, rows_of, table, utc
from time_checker import Witnessed, cosigned, witnesses

TAGS = "manifest-sha256.txt files.csv audit.csv evidence/log.txt bagit.txt bag-info.txt report.html".split()
TAG_MANIFEST, NAMES = "tagmanifest-sha256.txt", "evidence/names.txt"
STATED = "evidence/stated.txt"


def lines_of(data: bytes) -> list[str]:
    *lines, rest = data.decode(errors="replace").split("\n")
    need(not rest, "a file is cut off")
    return lines


def tags_of(bag: Bag, manifest: bytes) -> dict[str, bytes]:
    lines = [line.partition("  ") for line in lines_of(manifest)]
    return {name: bag.take(name, digest) for digest, _, name in lines}


def names_in(data: bytes) -> dict[bytes, bytes]:
    pairs = [line.split(" ") for line in lines_of(data)]
    need(all(len(pair) == 2 for pair in pairs), "line of names.txt")
    names = {b64(stored): b64(plain) for stored, plain in pairs}
    need(len(names) == len(pairs), "names.txt has a name twice")
    return names


def judged(statement: Statement, policy: Policy, roots: list[bytes]) -> Witnessed:
    if not is_stamp(statement):
        return cosigned(statement.about, statement.value, policy)
    return judged_stamp(statement.value, statement.about.body.encode(), roots)


def judged_stamp(reply: bytes, stamped: bytes, roots: list[bytes]) -> Witnessed:
    try:
        return Witnessed(*check_stamp(reply, stamped, roots))
    except Lacking:
        return Witnessed()


def check_evidence(excerpt: Excerpt, tags: dict[str, bytes]) -> None:
    """The tag manifest has the files that section 14 names, and no other."""
    copies = {}
    for one in filter(is_stamp, excerpt.statements.values()):
        copies[f"evidence/time/{one.about.size}.txt"] = one.about.body.encode()
        copies[f"evidence/time/{one.about.size}-{one.name}.tsr"] = one.value
    need(tags.keys() - ({NAMES} if excerpt.is_encrypted else set()) == {*TAGS, *copies, *([STATED] if excerpt.format > 1 else [])}, "files of the tag manifest")
    need(all(tags[name] == copy for name, copy in copies.items()), "a file in evidence/time is not that of the log")


def excerpt_of(bag: Bag, tags: dict[str, bytes], log: Checkpoint, bucket: bytes) -> Excerpt:
    need("evidence/log.txt" in tags, "no excerpt")
    excerpt = Excerpt(io.BytesIO(tags["evidence/log.txt"]), log.origin, bucket)
    grown = tidy(decoded(bag.take("export.growth")))
    need(grown.startswith("old "), "export.growth is no proof of growth")
    size, path, newer = growth(grown)
    need(size == excerpt.size and newer[:3] == log[:3], "export.growth is about other checkpoints")
    need(continues(excerpt.checkpoint(size), log, path), "the log does not continue the excerpt")
    check_evidence(excerpt, tags)
    return excerpt


def withheld_of(excerpt: Excerpt, record: dict) -> tuple[int, int]:
    """The numbers of changes and of notes."""
    need(excerpt.highest <= record["change"], "a change is later than the record says")
    need(max(excerpt.notes, default=0) <= record["note"], "a note is later than the record says")
    if record.get("part"):
        return 0, 0
    gaps = excerpt.passed_over + record["change"] - excerpt.highest
    return max(gaps, int(not excerpt.priors_fit)), record["note"] - len(excerpt.notes - {0})


def times_of(excerpt: Excerpt, found: list[tuple[Statement, Witnessed]]) -> dict:
    covering = [one for statement, one in found if one.trusted and statement.about.size > excerpt.last[0]]
    names = sorted({statement.name for statement, _ in found})
    own = {name: [one for statement, one in found if statement.name == name] for name in names}
    return {
        "confirmed": min(covering, key=lambda one: one.time).shown() if covering else None,
        "witnesses": [{"name": name, "statements": len(its), "trusted": all(one.trusted for one in its)} for name, its in own.items()],
    }


def seconds(time: str) -> int:
    return int(datetime.fromisoformat(time).timestamp())


def signers_of(excerpt: Excerpt, log: Checkpoint, author: bytes, is_logged: bool, policy: Policy) -> tuple[dict, list[tuple[int, int]]]:
    """The fields of the verdict about who has signed, and the sizes and times that trusted voters and main chains confirm."""
    trusted, unchecked = [], set()
    for name, time, earlier in excerpt.dates:
        said = policy.dates(earlier).certified if name == "(voters)" else policy.dates(earlier).anchor
        if said and seconds(said.time) <= time:
            trusted.append((earlier._replace(index=excerpt.last[0]), time))
        else:
            unchecked.add(name)

    exporter = excerpt.wallet_of(author)
    is_known = exporter in excerpt.authors or exporter in excerpt.members
    need(is_logged or is_known, "the history does not know the key of export.sig")
    having = lambda index: [earlier for earlier, _ in trusted if earlier.size > index]
    trust = policy.judge_dated(log._replace(index=excerpt.last[0]), having(excerpt.last[0]), having(excerpt.last_needed) if is_known and not excerpt.has_moves else [])

    named = lambda wallet: {"member": " / ".join(excerpt.members[wallet]) if trust.certified and excerpt.members.get(wallet) else None}
    fields = {"recorded_by": [named(wallet) for wallet in excerpt.authors], "exported_by": named(exporter), "unchecked_dates": sorted(unchecked)}
    fields["export_logged"] = is_logged and trust.signer == policy.judge(log).signer
    own = [(log, seconds(said.time)) for said in policy.dates(log)[1:3] if said]
    return trust.shown() | fields, [(one.size, time) for one, time in trusted + own]


def check(package: str, policy: Policy, roots: list[bytes]) -> dict:
    bag = Bag(package)
    data, log = included(tidy(decoded(bag.take("export.tlog-proof"))))
    is_logged = "export.sig" not in bag.numbers
    if not is_logged:
        line = re.fullmatch("extra (.*)\n", tidy(decoded(bag.take("export.sig"))))
        data = b64(line[1] if line else "")
    exported = signed(data, log.origin)
    key, value = record_of(exported)
    need(key[:-32] == b"\xffexport/", "the proof is not that of an export")
    record = json_of(value, {"change": int, "note": int, "sha256": str, "stamp": str, "part": bool}, "change", "note", "sha256")
    witnesses(log, policy, roots)
    manifest = bag.take(TAG_MANIFEST, record["sha256"])
    if "stamp" in record:
        judged_stamp(bag.take("export.tsr", record["stamp"]), manifest, roots)
    tags = tags_of(bag, manifest)
    excerpt = excerpt_of(bag, tags, log, key[-32:])
    need(not excerpt.has_moves or (record.get("part") and is_logged), "only the logged export of a part may state moves")
    signers, trusted = signers_of(excerpt, log, exported.author, is_logged, policy)
    said = [(one, judged(one, policy, roots)) for one in excerpt.statements.values()]
    trusted += [(statement.about.size, one.time) for statement, one in said if one.trusted and not one.from_owner]
    withheld, withheld_notes = withheld_of(excerpt, record)
    is_complete = not record.get("part") and not withheld

    tables = Tables(excerpt, names_in(tags[NAMES]) if NAMES in tags else {})
    audit = table(AUDIT, [tables.audit_row(event) for event in excerpt.events], excerpt.format)
    need(tags["audit.csv"] == audit, "audit.csv is not the derived table")
    rows, unlisted = rows_of(tables, tags["files.csv"], is_complete)
    files = [row for row in rows if "file" in row]
    listed = "".join(f"{row['sha256']}  {row['file']}\n" for row in files)
    need(tags["manifest-sha256.txt"] == listed.encode(), "manifest-sha256.txt is not the derived one")
    for row in files:
        need(len(bag.take(row["file"], row["sha256"])) == row["size"], f"{row['file']!r} has another size")

    missing = [row["path"].removeprefix("'") for row in rows if row["kind"] == "file" and "file" not in row]
    facts = {
        **signers,
        "sha256": record["sha256"],
        "not_covered": bag.not_covered(),
        "bucket": excerpt.name,
        "encrypted": excerpt.is_encrypted,
        "part": bool(record.get("part")),
        "complete": is_complete,
        "change": record["change"],
        "created": utc(excerpt.created.entry.time),
        "files": len(files),
        "bytes": sum(row["size"] for row in files),
        "missing": missing,
        "unlisted": [] if record.get("part") else unlisted,
        "withheld": withheld,
        "withheld_notes": withheld_notes,
        **{cause: sum(row.get("cause") == cause for row in rows) for cause in ("foreign", "recovered")},
        **times_of(excerpt, said),
    }
    facts = completed(facts, of_rows(tables, rows, trusted), lines_of(tags[STATED]) if STATED in tags else None)
    if facts["signer"] != "trusted":
        return facts | {"verdict": "untrusted", "why": f"signer {facts['signer']}"}
    if facts["missing"]:
        return facts | {"verdict": "partial", "why": f"{len(facts['missing'])} files are missing"}
    return facts | {"verdict": "match", "why": None}


def verdict(args: argparse.Namespace, package: str) -> dict:
    try:
        policy = policy_in(args)
    except Refused as why:
        return {"verdict": "bad-policy", "why": f"policy: {why}"}
    try:
        return check(package, policy, roots_in(args.ca))
    except (Refused, OSError) as why:
        return {"verdict": "invalid", "why": str(why)}


def show(found: dict) -> None:
    print((f"refused: {found['why']}" if found["why"] else "ok") + place_of(found))
    if "signer" not in found:
        return
    confirmed, certified = found["confirmed"], found.get("certified")
    remarks = [
        (found["complete"] and not found["why"], f"exactly the folder {found['bucket']!r} after change {found['change']}"),
        (True, f"package hash: {found['sha256']}"),
        *((one["member"], f"recorded by the member {one['member']}") for one in found["recorded_by"]),
        (not found["export_logged"], "! only the exporter has signed where the package ends"),
        *((True, f"! {one['code']}: {one['count']} {one['items']}") for one in found["exceptions"]),
        *((True, f"! not covered: {name!r}") for name in found["not_covered"]),
        *((True, f"! some times of {name} are unchecked") for name in found["unchecked_dates"]),
        *((not one["trusted"], f"! the witness {one['name']} is unchecked") for one in found["witnesses"]),
        (certified, certified and in_words(**certified)),
        *((True, remark) for remark in remarks_on(found)),
        (confirmed, confirmed and f"it existed by {confirmed['time']}, says {confirmed['by']!r}"),
        (confirmed and confirmed["from_owner"], "! the key of that cosigner came from the owner"),
    ]
    print("\n".join(remark for applies, remark in remarks if applies), file=sys.stderr)


def main(words: list[str]) -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--ca", action="append", default=[])
    parser.add_argument("--witnesses", action="append", default=[])
    parser.add_argument("keys")
    parser.add_argument("packages", nargs="+")
    args = parser.parse_args(words)
    for package in args.packages:
        found = verdict(args, package)
        if args.json:
            print(json.dumps(found))
        else:
            show(found)


if __name__ == "__main__":
    main(sys.argv[1:])
