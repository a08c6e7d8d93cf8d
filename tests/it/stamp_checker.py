"""Checks an RFC 3161 time stamp, written from that RFC, RFC 5652, RFC 5035 and section 8 of docs/FORMAT.md.

`openssl ts` judges the layout, and `openssl verify` looks for the path to a root. That ignores the purposes of issuers, also under the roots of wizefs.
"""
import base64
import hashlib
import math
import re
import subprocess
import tempfile
from datetime import UTC, datetime
from fractions import Fraction
from pathlib import Path
from typing import NamedTuple

from c2sp_log import Refused, need
from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa

INTEGER, OCTETS, OID, TIME, SEQUENCE, SET, FIELD = 0x02, 0x04, 0x06, 0x18, 0x30, 0x31, 0xA0
PKCS = "2a864886f70d01"
SIGNED_DATA, TST_INFO = PKCS + "0702", PKCS + "09100104"
CONTENT_TYPE, MESSAGE_DIGEST, ESS, ESS_V2 = (PKCS + end for end in ("0903", "0904", "0910020c", "0910022f"))
RSA, MGF1, PSS = (PKCS + end for end in ("0101", "0108", "010a"))
ELLIPTIC = "2a8648ce3d0201"
HASHES = {"608648016503040201": "sha256", "608648016503040202": "sha384", "608648016503040203": "sha512"}
WITH_RSA = {PKCS + "010b": "sha256", PKCS + "010c": "sha384", PKCS + "010d": "sha512"}
WITH_ECDSA = {"2a8648ce3d040302": "sha256", "2a8648ce3d040303": "sha384", "2a8648ce3d040304": "sha512"}
# What `cryptography` raises for a damaged certificate, and what unpacking raises for a missing field.
MALFORMED = (ValueError, IndexError, KeyError, x509.InvalidVersion, x509.DuplicateExtension)


class Lacking(Exception):
    """The stamp needs a hash or a signature that this checker does not have."""


def have(condition: object) -> None:
    if not condition:
        raise Lacking


class Der(NamedTuple):
    tag: int
    body: bytes
    all: bytes

    def of(self, tag: int) -> bytes:
        need(self.tag == tag, "tag in a time stamp")
        return self.body

    def parts(self, tag: int = SEQUENCE) -> list["Der"]:
        return elements(self.of(tag))

    def oid(self) -> str:
        return self.of(OID).hex()

    def natural(self, tag: int = INTEGER) -> int:
        value = int.from_bytes(self.of(tag), "big", signed=True)
        need(0 <= value < 1 << 32 and len(self.body) == value.bit_length() // 8 + 1, "number in a time stamp")
        return value


def elements(data: bytes) -> list[Der]:
    found = []
    while data:
        start, length = 2, data[1]
        if length >= 128:
            start += length - 128
            length = int.from_bytes(data[2:start], "big")
            need(length >= 128 and data[2] != 0, "length is not the shortest")
        need(data[0] & 31 != 31 and start + length <= len(data), "element of a time stamp")
        found.append(Der(data[0], data[start : start + length], data[: start + length]))
        data = data[start + length :]
    return found


def hash_name(algorithm: Der) -> str:
    name = HASHES.get(algorithm.parts()[0].oid())
    have(name)
    return name


def times(info: bytes, stamped: bytes | None) -> tuple[int, int]:
    """The second of the stamp, and the confirmed time. Without the stamped bytes, they are only read."""
    (whole,) = elements(info)
    version, _policy, imprint, _serial, time, *optional = whole.parts()
    written = re.fullmatch(rb"(\d{14})(\.\d+)?Z", time.of(TIME))
    need(written, "TSTInfo")
    made = int(datetime.strptime(written[1].decode(), "%Y%m%d%H%M%S").replace(tzinfo=UTC).timestamp())
    need(made >= 0, "time before 1970")
    later = Fraction("0" + (written[2] or b"").decode())
    fields = {field.tag: field for field in optional}
    for part in fields[SEQUENCE].parts() if SEQUENCE in fields else []:
        later += Fraction(part.natural(part.tag), {INTEGER: 1, 0x80: 1000, 0x81: 1_000_000}[part.tag])
    if stamped is not None:
        algorithm, digest = imprint.parts()
        need(hashlib.new(hash_name(algorithm), stamped).digest() == digest.of(OCTETS), "imprint")
        have(version.natural() == 1)
        extensions = fields[FIELD + 1].parts(FIELD + 1) if FIELD + 1 in fields else []
        have(all(extension.parts()[1].all != b"\x01\x01\xff" for extension in extensions))
    return made, made + math.ceil(later)


def attribute(attributes: Der, name: str) -> Der | None:
    found = [values for kind, values in (one.parts() for one in attributes.parts(FIELD)) if kind.oid() == name]
    if not found:
        return None
    ((value,),) = (values.parts(SET) for values in found)
    return value


def named_in(attributes: Der, certificates: list[Der]) -> x509.Certificate:
    """The certificate that each signing-certificate attribute names first."""
    is_named = False
    for kind, name in ((ESS, "sha1"), (ESS_V2, "sha256")):
        if value := attribute(attributes, kind):
            entry = value.parts()[0].parts()[0].parts()
            used = hash_name(entry.pop(0)) if kind == ESS_V2 and entry[0].tag == SEQUENCE else name
            certificates = [one for one in certificates if hashlib.new(used, one.all).digest() == entry[0].of(OCTETS)]
            is_named = True
    need(is_named and certificates, "no certificate of the signer")
    return x509.load_der_x509_certificate(certificates[0].all)


def check_signature(certificate: x509.Certificate, algorithm: Der, name: str, signature: bytes, text: bytes) -> None:
    key, digest = certificate.public_key(), getattr(hashes, name.upper())()
    kind, *parameters = algorithm.parts()
    if isinstance(key, ec.EllipticCurvePublicKey):
        have((kind.oid() == ELLIPTIC or WITH_ECDSA.get(kind.oid()) == name) and key.curve.name in ("secp256r1", "secp384r1", "secp521r1"))
        key.verify(signature, text, ec.ECDSA(digest))
        return
    have(isinstance(key, rsa.RSAPublicKey) and 2048 <= key.key_size <= 8192)
    if kind.oid() != PSS:
        have(kind.oid() == RSA or WITH_RSA.get(kind.oid()) == name)
        key.verify(signature, text, padding.PKCS1v15(), digest)
        return
    have([field.tag for field in parameters[0].parts()] == [FIELD, FIELD + 1, FIELD + 2])
    (used,), (mask,), (salt,) = (elements(field.body) for field in parameters[0].parts())
    have(mask.parts()[0].oid() == MGF1 and hash_name(used) == hash_name(mask.parts()[1]) == name)
    have(salt.natural() == digest.digest_size)
    key.verify(signature, text, padding.PSS(padding.MGF1(digest), digest.digest_size), digest)


def extension(certificate: x509.Certificate, kind: type) -> object:
    return next((one.value for one in certificate.extensions if isinstance(one.value, kind)), None)


def is_for_stamps(certificate: x509.Certificate) -> bool | None:
    purposes = extension(certificate, x509.ExtendedKeyUsage)
    return purposes and x509.ExtendedKeyUsageOID.TIME_STAMPING in purposes


def signer_of(info: bytes, signer: Der, certificates: list[Der]) -> x509.Certificate:
    _version, _id, digest, attributes, algorithm, signature, *_unsigned = signer.parts()
    kind, digested = attribute(attributes, CONTENT_TYPE), attribute(attributes, MESSAGE_DIGEST)
    need(kind and kind.oid() == TST_INFO and digested, "signed attributes")
    certificate = named_in(attributes, certificates)
    need(is_for_stamps(certificate), "the certificate is not for time stamps")
    need(hashlib.new(hash_name(digest), info).digest() == digested.of(OCTETS), "digest of the TSTInfo")
    text = bytes([SET]) + attributes.all[1:]
    check_signature(certificate, algorithm, hash_name(digest), signature.of(OCTETS), text)
    return certificate


def readable(certificates: list[bytes]) -> list[x509.Certificate]:
    """Those that can be read."""
    found = []
    for data in certificates:
        try:
            found.append(x509.load_der_x509_certificate(data))
        except MALFORMED:
            continue
    return found


def name_of(name: Der) -> object:
    """A GeneralName, as it is compared."""
    if name.tag != FIELD + 4:
        return name.tag, name.body.lower()
    pairs = [one.parts() for part in elements(name.body)[0].parts() for one in part.parts(SET)]
    return [(kind.oid(), value.body.lower().split()) for kind, value in pairs]


def follows_rfc_3161(info: bytes, signer: x509.Certificate) -> bool:
    """Sections 2.3 and 2.4.2, as far as `openssl verify` does not check them."""
    stated = [name_of(field.parts(FIELD)[0]) for field in elements(info)[0].parts() if field.tag == FIELD]
    others = extension(signer, x509.SubjectAlternativeName)
    names = [Der(FIELD + 4, signer.subject.public_bytes(), b""), *(elements(others.public_bytes())[0].parts() if others else [])]
    return all(name in map(name_of, names) for name in stated) and len(extension(signer, x509.ExtendedKeyUsage)) == 1


def as_pem(certificates: list[x509.Certificate]) -> bytes:
    return b"".join(one.public_bytes(serialization.Encoding.PEM) for one in certificates)


def openssl_accepts(line: str, time: int, files: dict[str, bytes]) -> bool:
    with tempfile.TemporaryDirectory() as folder:
        for name, content in files.items():
            Path(folder, name).write_bytes(content)
        words = f"openssl {line.format(f'-partial_chain -auth_level 2 -attime {time}')}".split()
        return subprocess.run(words, cwd=folder, capture_output=True, check=False).returncode == 0


def leads_to_root(signer: x509.Certificate, others: list[bytes], roots: list[bytes], time: int) -> bool:
    files = {"signer": as_pem([signer]), "others": as_pem(readable(others)), "roots": as_pem(readable(roots))}
    return openssl_accepts("verify -purpose timestampsign -trusted roots -untrusted others {} signer", time, files)


def is_laid_out_well(reply: bytes, stamped: bytes, roots: list[bytes], time: int) -> bool:
    """openssl cannot verify a stamp that is signed with PSS, so it only reads that."""
    is_pss = token_of(reply)[1].parts()[4].parts()[0].oid() == PSS
    line = "ts -reply -in reply -text" if is_pss else "ts -verify -in reply -data stamped -CAfile roots {}"
    return openssl_accepts(line, time, {"reply": reply, "stamped": stamped, "roots": as_pem(readable(roots))})


def certificates_in(data: bytes, text: str) -> list[bytes]:
    """The certificates of a file in PEM or DER. `text` is what the file says as a text."""
    blocks = re.findall("-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----", text)
    return [base64.b64decode(block) for block in blocks] or [data]


def token_of(reply: bytes) -> tuple[Der, Der, list[Der]]:
    """The TSTInfo, the SignerInfo and the certificates."""
    (whole,) = elements(reply)
    status, token = whole.parts()
    kind, wrapped = token.parts()
    need(len(reply) <= 16 << 10 and status.parts()[0].natural() <= 1 and kind.oid() == SIGNED_DATA, "no time stamp")
    (signed_data,) = wrapped.parts(FIELD)
    _version, _digests, content, carried, *_lists, signers = signed_data.parts()
    kind, wrapped = content.parts()
    (info,), (signer,) = wrapped.parts(FIELD), signers.parts(SET)
    certificates = [one for one in carried.parts(FIELD) if one.tag == SEQUENCE]
    need(kind.oid() == TST_INFO and len(certificates) <= 16, "content or certificates of a time stamp")
    return info, signer, certificates


def claimed_time(reply: bytes) -> int:
    """The time that a stamp would confirm, if it is right."""
    try:
        return times(token_of(reply)[0].of(OCTETS), None)[1]
    except MALFORMED as error:
        raise Refused("malformed time stamp") from error


def check_stamp(reply: bytes, stamped: bytes, roots: list[bytes]) -> tuple[int, str, bool]:
    """The confirmed time, the name of the signer, and whether a path leads to one of the roots."""
    try:
        info, signer, certificates = token_of(reply)
        made, confirmed = times(info.of(OCTETS), stamped)
        certificate = signer_of(info.body, signer, certificates)
        titles = (x509.NameOID.ORGANIZATIONAL_UNIT_NAME, x509.NameOID.ORGANIZATION_NAME, x509.NameOID.COMMON_NAME)
        names = [name for title in titles for name in certificate.subject.get_attributes_for_oid(title)]
        is_fit = follows_rfc_3161(info.body, certificate) and is_laid_out_well(reply, stamped, roots, made)
    except InvalidSignature as error:
        raise Refused("signature of a time stamp") from error
    except UnsupportedAlgorithm as error:
        raise Lacking from error
    except MALFORMED as error:
        raise Refused("malformed time stamp") from error
    is_trusted = is_fit and leads_to_root(certificate, [one.all for one in certificates], roots, made)
    return confirmed, names[-1].value if names else "", is_trusted
