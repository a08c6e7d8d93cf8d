#!/usr/bin/env python3
"""Encrypted buckets as docs/FORMAT.md section 9 describes them, written from that page alone. It needs only Python's `cryptography`.

encrypted_format.py vectors                      the vectors of the page
encrypted_format.py open SECRET FOLDER           what a stored folder holds, one line of JSON for each path
encrypted_format.py seal SECRET FOLDER TARGET    store the files of a plain folder in the new folder TARGET
encrypted_format.py extract RECOVERY FOLDER TARGET
                                                 the plain files of a stored folder, with its recovery file

SECRET is in hex.
"""
import base64
import hashlib
import hmac
import json
import os
import sys
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM, AESSIV

RECORD, TEXT, ID, NONCE = 4096, 4040, 16, 24


def hkdf(key, info, length):
    prk, out, block, n = hmac.digest(bytes(32), key, "sha256"), b"", b"", 1
    while len(out) < length:
        block = hmac.digest(prk, block + info + bytes([n]), "sha256")
        out, n = out + block, n + 1
    return out[:length]


class Keys:
    def __init__(self, secret):
        self.content = hkdf(secret, b"wizefs sealed v1 content", 32)
        self.small = AESSIV(hkdf(secret, b"wizefs sealed v1 small", 64))
        self.commit = hkdf(secret, b"wizefs sealed v1 commit", 32)


def xaes(key, nonce):
    """C2SP XAES-256-GCM: the AES-256-GCM for this nonce, and the nonce that it takes."""
    aes = Cipher(algorithms.AES(key), modes.ECB()).encryptor().update
    zeros = int.from_bytes(aes(bytes(16)), "big")
    subkey = ((zeros << 1) & ((1 << 128) - 1)) ^ (0x87 if zeros >> 127 else 0)

    def half(number):
        block = int.from_bytes(bytes([0, number, 0x58, 0]) + nonce[:12], "big")
        return aes((block ^ subkey).to_bytes(16, "big"))

    return AESGCM(half(1) + half(2)), nonce[12:]


def seal_record(keys, file_id, index, text, nonce=None):
    nonce = nonce or os.urandom(NONCE)
    cipher, rest = xaes(keys.content, nonce)
    return file_id + nonce + cipher.encrypt(rest, text.ljust(TEXT, b"\0"), file_id + index.to_bytes(8, "little"))


def open_record(keys, index, record, file_id=None):
    if record == bytes(RECORD):
        return bytes(TEXT)
    if file_id and record[:ID] != file_id:
        raise InvalidTag
    cipher, rest = xaes(keys.content, record[ID : ID + NONCE])
    return cipher.decrypt(rest, record[ID + NONCE :], record[:ID] + index.to_bytes(8, "little"))


def opened_size(stored):
    records, rest = divmod(stored, RECORD)
    if stored == 0:
        return 0
    if records == 0 or rest > TEXT:
        raise ValueError("no stored file has this length")
    return (records - 1) * TEXT + rest


def open_file(keys, stored):
    size, out, file_id = opened_size(len(stored)), [], None
    for index in range(len(stored) // RECORD):
        record = stored[index * RECORD : (index + 1) * RECORD]
        out.append(open_record(keys, index, record, file_id))
        if record != bytes(RECORD):
            file_id = record[:ID]
    return b"".join(out)[:size]


def seal_file(keys, content):
    file_id = os.urandom(ID)
    parts = [content[at : at + TEXT] for at in range(0, len(content), TEXT)]
    records = [seal_record(keys, file_id, index, part) for index, part in enumerate(parts)]
    return b"".join(records) + bytes(len(parts[-1]) if parts else 0)


def seal_text(keys, text, label):
    sealed = keys.small.encrypt(text + bytes(-len(text) % 16), [label])
    return base64.urlsafe_b64encode(sealed).rstrip(b"=").decode()


def open_text(keys, stored, label):
    return keys.small.decrypt(base64.urlsafe_b64decode(stored + "=" * (-len(stored) % 4)), [label]).rstrip(b"\0")


def seal_name(keys, name):
    sealed = seal_text(keys, name, b"name")
    return sealed if len(sealed) <= 255 else sealed[:250] + "~/" + sealed[250:]


def commitment(keys, stored_blake3, content_sha256):
    salt = hmac.digest(keys.commit, stored_blake3, "sha256")
    return salt, hashlib.sha256(b"wizefs commitment v1\0" + salt + content_sha256).digest()


def names(keys, folder):
    """The names in a stored folder, and what has them. Others are not the bucket's."""
    for entry in sorted(folder.iterdir()):
        found, stored = entry, entry.name
        if len(stored) == 251 and stored.endswith("~"):
            rest = list(entry.iterdir())
            if not rest:
                continue
            found, stored = rest[0], stored[:-1] + rest[0].name
        try:
            yield open_text(keys, stored, b"name"), found
        except (InvalidTag, ValueError):
            continue


def walk(keys, folder, above=b""):
    for name, found in names(keys, folder):
        path = above + name
        if found.is_symlink():
            yield path, "symlink", open_text(keys, os.readlink(found), b"target"), found
        elif found.is_dir():
            yield path, "directory", None, found
            yield from walk(keys, found, path + b"/")
        elif found.is_file():
            yield path, "file", open_file(keys, found.read_bytes()), found


def attributes(keys, found):
    known = {}
    for stored in os.listxattr(found, follow_symlinks=False):
        if stored.startswith("user."):
            name = open_text(keys, stored[5:], b"attribute")
            value = keys.small.decrypt(os.getxattr(found, stored, follow_symlinks=False), [b"value", name])
            known["user." + name.decode()] = value.hex()
    return known


def show(keys, folder):
    for path, kind, content, found in walk(keys, folder):
        line = {"path": path.hex(), "kind": kind, "attributes": attributes(keys, found) if kind == "file" else {}}
        if kind == "file":
            line |= {"size": len(content), "sha256": hashlib.sha256(content).hexdigest()}
        if kind == "symlink":
            line["target"] = content.hex()
        print(json.dumps(line))


def store(keys, source, target):
    target.mkdir()
    for entry in sorted(source.iterdir()):
        place = target / seal_name(keys, os.fsencode(entry.name))
        place.parent.mkdir(exist_ok=True)
        if entry.is_symlink():
            os.symlink(seal_text(keys, os.fsencode(os.readlink(entry)), b"target"), place)
        elif entry.is_dir():
            store(keys, entry, place)
        else:
            place.write_bytes(seal_file(keys, entry.read_bytes()))


def extract(keys, folder, target):
    os.mkdir(target)
    for path, kind, content, _ in walk(keys, folder):
        place = os.path.join(os.fsencode(target), path)
        if kind == "directory":
            os.mkdir(place)
        elif kind == "symlink":
            os.symlink(content, place)
        else:
            Path(os.fsdecode(place)).write_bytes(content)


def secret_of(recovery):
    """Section 9: a recovery key as wizefs writes it, or a plain key file of kind 3. A wrong key decrypts nothing."""
    if recovery.startswith(b"WIZE1"):
        characters = recovery.decode().strip().replace("-", "")[5:-6]
        bits = "".join(f"{'QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L'.index(one):05b}" for one in characters)
        return int(bits[:256], 2).to_bytes(32, "big")
    body, checksum = recovery[:-32], recovery[-32:]
    assert hashlib.sha256(body).digest() == checksum and body[:10] == b"wizekey\0\1\3", "no recovery file"
    return body[10:]


def vectors():
    keys = Keys(bytes([1]) * 32)
    stored = seal_record(keys, bytes([2]) * ID, 0, b"hello", bytes([3]) * NONCE) + bytes(5)
    assert open_file(keys, stored) == b"hello"
    print("sealed.secret", (bytes([1]) * 32).hex())
    print("sealed.record-start", stored[:48].hex())
    print("sealed.file-sha256", hashlib.sha256(stored).hexdigest())
    for what, text in (("short", b"notes.txt"), ("utf8", "договір.pdf".encode()), ("long", b"x" * 161)):
        print(f"sealed.name-{what}", seal_name(keys, text))
    print("sealed.target", seal_text(keys, b"../notes.txt", b"target"))
    print("sealed.attribute", seal_text(keys, b"mime_type", b"attribute"))
    print("sealed.value", keys.small.encrypt(b"text/plain", [b"value", b"mime_type"]).hex())
    salt, committed = commitment(keys, bytes([4]) * 32, hashlib.sha256(b"hello").digest())
    print("sealed.salt", salt.hex())
    print("sealed.commitment", committed.hex())


if __name__ == "__main__":
    what, arguments = sys.argv[1], sys.argv[2:]
    if what == "vectors":
        vectors()
    elif what == "open":
        show(Keys(bytes.fromhex(arguments[0])), Path(arguments[1]))
    elif what == "seal":
        store(Keys(bytes.fromhex(arguments[0])), Path(arguments[1]), Path(arguments[2]))
    elif what == "extract":
        extract(Keys(secret_of(Path(arguments[0]).read_bytes())), Path(arguments[1]), arguments[2])
    else:
        sys.exit(__doc__)
