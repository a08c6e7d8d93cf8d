"""Compares a file with proofs, written from docs/FORMAT.md and the texts that it names. It shares no code with wizefs.

usage: proof_checker.py [--json] [--open OPEN] [--ca ROOTS]... [--witnesses FILE]... KEYS FILE PROOF...
KEYS has verifier keys or a policy, and is - for none. A PROOF may be a page from the interface. PROOF.state is read if it exists.
Prints a line for each proof: `ok` if the file matches and the signer is trusted, and otherwise `refused: why`. What `ok` does not
stand for goes to standard error. With --json, the line has all of it, with the verdict of FORMAT.md. Slices are not read.
If a trusted main chain has anchored the proof, the line ends with `in shard NAME, anchored on TIME`.
ROOTS has certificates, which are trusted for time stamps beside those of wizefs.
"""
import argparse
import codecs
import json
import os
import re
import sys
from pathlib import Path
from typing import NamedTuple

from anchor_checker import place_of, remarks_on
from blake3_hash import blake3
from c2sp_log import Checkpoint, Refused, b64, checkpoint, continues, growth, included, need
from c2sp_policy import Policy
from format_checker import is_stated, sha256, standing, transaction
from stake_checker import in_words
from stamp_checker import certificates_in
from time_checker import earlier_in, times_of, witnesses
from token_checker import ownership

OPENING = "wizefs.invalid/opened-content@v1\n"
BUILT_IN_ROOTS = Path(__file__).parent / "../../crates/evidence/src/time_stamp/roots.pem"
WITHOUT_CONTENT = {"mkdir": "folder", "remove": "nothing", "rmdir": "nothing", "rename": "moved", "exchange": "unknown"}
REFUSALS = {"differs": "another content", "missing": "the file does not exist", "uncompared": "nothing was compared"}


def decoded(data: bytes) -> str:
    """Section 8, "Saved forms"."""
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return data.decode("utf-16" if is_utf16 else "utf-8", "replace")


def tidy(text: str) -> str:
    lines = "\n".join(line.strip(" \t\u00a0\ufeff") for line in re.split("\r\n|\r|\n", text)).strip("\n")
    return re.sub("\n{3,}", "\n\n", lines) + "\n" if lines else ""


def read(path: str) -> str:
    return tidy(decoded(Path(path).read_bytes()))


def texts(path: str) -> tuple[str, str, str]:
    """The proof, the state proof and the opening. A missing one is empty."""
    if not os.path.exists(path) and os.path.exists(path + ".state"):
        return read(path + ".state"), "", ""
    text = read(path)
    tag = text.startswith("<") and re.search(r'id="given"( data-proof=".*?")>', text, re.DOTALL)
    if not tag:
        return text, read(path + ".state") if os.path.exists(path + ".state") else "", ""
    unescaped = lambda value: re.sub(r"&#(\d{1,5});", lambda code: chr(int(code[1])), value)
    found = {name: tidy(unescaped(value)) for name, value in re.findall(r' data-(\w+)="([^"]*)"', tag[1])}
    proof, state, opening = (found.get(name, "") for name in ("proof", "state", "open"))
    return proof or state, state, opening


class Claim(NamedTuple):
    log: Checkpoint
    subject: dict
    """What the proof says was there: its `kind`, and what belongs to that."""
    facts: dict
    state_log: Checkpoint | None = None
    """That of a state proof beside a transaction. Its time lines must be valid, but confirm nothing."""


def claim_of(proof: str, state_proof: str) -> Claim:
    """A new kind of proof is added here, and in `compare`."""
    if proof.startswith("old "):
        size, path, log = growth(proof)
        return Claim(log, {"kind": "checkpoint", "size": size, "path": path}, {})
    if re.match("wizefs.invalid/state-proof.*\n.*\ntoken ", proof):
        state, digest, owned = ownership(proof)
        return Claim(state.log, {"kind": "token", "sha256": digest}, {"owned": owned})
    if proof.startswith("wizefs.invalid/state-proof"):
        state, _, _, entry = standing(proof)
        facts = {"cause": entry and entry.get("cause"), "standing": "current" if entry else "absent"}
        return Claim(state.log, entry or {"kind": "nothing"}, facts)
    data, log = included(proof)
    said = transaction(data, log)
    if said is None or said["op"] == "coinbase":
        return Claim(log, {"kind": "unknown"}, {})
    facts = {"op": said["op"], "cause": said["cause"], "time_by_the_owners_clock": said["time"]}
    if not state_proof:
        return Claim(log, said["content"] or {"kind": WITHOUT_CONTENT[said["op"]], "moves": said["moves"]}, facts)
    state, bucket, path, entry = standing(state_proof)
    need(state.log[:3] == log[:3], "another checkpoint")
    need(bucket == said["bucket"] and is_stated(entry, path, said), "another version")
    subject = (said["content"] or entry) if entry else {"kind": "nothing"}
    return Claim(log, subject, {**facts, "standing": "current" if entry else "absent"}, state.log)


def is_content(claim: Claim, data: bytes, salt: bytes | None, policy: Policy) -> bool:
    subject = claim.subject
    if subject["kind"] == "token":
        return sha256(data) == subject["sha256"]
    if subject["kind"] == "checkpoint":
        try:
            old = checkpoint(tidy(decoded(data)))
            policy.judge(old)
        except Refused:
            return False
        return old.size == subject["size"] and continues(old, claim.log, subject["path"])
    first, second = subject["hashes"]
    is_encrypted = subject["kind"] == "encrypted"
    if is_encrypted and salt and sha256(b"wizefs commitment v1\0", salt, sha256(data)) == second:
        return True
    return len(data) == subject["size"] and (is_encrypted or sha256(data) == second) and blake3(data) == first


def shared_names(file: str, recorded: bytes) -> int:
    given = [os.fsencode(name) for name in Path(file).parts]
    return len(os.path.commonprefix([given[::-1], recorded.split(b"/")[::-1]]))


def compare(claim: Claim, file: str, salt: bytes | None, policy: Policy) -> str:
    """Section 8, "Verdicts"."""
    kind = claim.subject["kind"]
    if kind == "unknown" or claim.subject.get("hashes", ()) is None:
        return "uncompared"
    if salt and kind not in ("encrypted", "token", "checkpoint"):
        return "uncompared"
    if kind == "moved" and any(shared_names(file, old) <= shared_names(file, new) for new, old in claim.subject["moves"]):
        return "uncompared"
    try:
        os.lstat(file.rstrip("/") or ".")
    except (FileNotFoundError, NotADirectoryError):
        return "match" if kind in ("nothing", "moved") else "missing"
    if kind == "link":
        is_it = os.path.islink(file) and os.readlink(os.fsencode(file)) == claim.subject["target"]
    elif kind == "folder":
        is_it = os.path.isdir(file)
    else:
        is_it = kind not in ("nothing", "moved") and is_content(claim, Path(file).read_bytes(), salt, policy)
    return "match" if is_it else "uncompared" if kind == "moved" or (kind == "encrypted" and not salt) else "differs"


def salt_of(opening: str) -> bytes:
    need(opening.startswith(OPENING) and len(b64(opening[len(OPENING) : -1])) == 32, "opening")
    return b64(opening[len(OPENING) : -1])


def roots_in(paths: list[str]) -> list[bytes]:
    return [root for path in [BUILT_IN_ROOTS, *paths] for root in certificates_in(Path(path).read_bytes(), read(path))]


def policy_in(args: argparse.Namespace) -> Policy:
    return Policy("" if args.keys == "-" else read(args.keys), "".join(map(read, args.witnesses)))


def verdict(args: argparse.Namespace, path: str) -> dict:
    try:
        policy = policy_in(args)
    except Refused as why:
        return {"verdict": "bad-policy", "why": f"policy: {why}"}
    try:
        proof, state, opening = texts(path)
        opening = read(args.open) if args.open else opening
        claim = claim_of(proof, state)
        earlier = earlier_in(claim.log)
        trust = policy.judge_dated(claim.log, earlier, [] if claim.state_log else earlier)
        roots = roots_in(args.ca)
        if claim.state_log:
            witnesses(claim.state_log, policy, roots)
        owners_time = claim.facts.get("time_by_the_owners_clock")
        times = times_of(witnesses(claim.log, policy, roots), owners_time, trust)
        found = compare(claim, args.file, salt_of(opening) if opening else None, policy)
    except Refused as why:
        return {"verdict": "invalid", "why": str(why)}
    except OSError as why:
        return {"verdict": "missing", "why": str(why)}
    why = REFUSALS.get(found, None if trust.signer == "trusted" else f"signer {trust.signer}")
    return {"verdict": found, "why": why, **trust.shown(), "kind": claim.subject["kind"], **claim.facts, **times}


def show(found: dict) -> None:
    if found["why"]:
        print(f"refused: {found['why']}")
        return
    print(f"ok {found.get('owned', '')}".strip() + place_of(found))
    for remark in remarks_on(found):
        print(remark, file=sys.stderr)
    if found.get("cause") == "foreign" or found.get("op") == "accept":
        print("! foreign: this came from outside wizefs", file=sys.stderr)
    if found.get("cause") == "recovered":
        print("! this was found after a crash", file=sys.stderr)
    if "certified" in found:
        print(in_words(**found["certified"]), file=sys.stderr)
    what = "this was recorded" if found["kind"] in ("nothing", "moved") else "it existed"
    for one in found["witnesses"]:
        said = f"{what} by {one['time']}, says {one['by']!r}" if one["trusted"] else "! a witness is unchecked"
        print(f"! {said}, whose key came from the owner" if one["from_owner"] else said, file=sys.stderr)
    if found["clock"]:
        print(f"! {found['clock']}", file=sys.stderr)


def main(words: list[str]) -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--open")
    parser.add_argument("--ca", action="append", default=[])
    parser.add_argument("--witnesses", action="append", default=[])
    parser.add_argument("keys")
    parser.add_argument("file")
    parser.add_argument("proofs", nargs="+")
    args = parser.parse_args(words)
    for path in args.proofs:
        found = verdict(args, path)
        if args.json:
            print(json.dumps(found))
        else:
            show(found)


if __name__ == "__main__":
    main(sys.argv[1:])
