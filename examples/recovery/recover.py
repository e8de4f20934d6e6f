"""Prints the KV secrets, transit keys and KMIP objects of a Strongroom snapshot or backup, as lines of JSON.

It follows docs/reference/storage-format.md, and needs the packages PyNaCl and cryptography. The output is not
encrypted. The exit status is 1 if the file or the shares are refused, and 3 if some records were not recovered.
"""

import argparse
import hmac
import io
import json
import re
import struct
import sys
import tarfile
import unicodedata
import zlib
from base64 import b64decode, b64encode
from collections import defaultdict, namedtuple
from contextlib import contextmanager, suppress
from getpass import getpass
from hashlib import blake2b, sha256, sha512
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA512
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt
from nacl.bindings import crypto_aead_xchacha20poly1305_ietf_decrypt as xchacha_decrypt
from nacl.bindings import crypto_aead_xchacha20poly1305_ietf_encrypt as xchacha_encrypt
from nacl.exceptions import CryptoError
from nacl.public import PrivateKey, SealedBox

SNAPSHOT, LIST, GZIP = b"strongroom snapshot 1\n", b"strongroom snapshot 2\n", b"\x1f\x8b"
CHUNK_BYTES = 262_135
ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz"
ROOT_NAMESPACE = SYSTEM_MOUNT = bytes(16)
NAMESPACE, MOUNT, DELETED_ITEM, DELETED_RECORD = 1, 6, 105, 242
ATTRIBUTE_NAME, ATTRIBUTE_VALUE, NAME_VALUE, KEY_FORMAT = 0x42000A, 0x42000B, 0x420055, 0x420042
MATERIAL_TAGS = (0x420043, 0x42003F, 0x42001E, 0x42005A)  # Key Material, Key, Certificate Value, Opaque Data Value

Share = namedtuple("Share", "set threshold x y")
Keyring = namedtuple("Keyring", "version epoch_keys namespace_keys wrapping_keys")


class Refused(Exception):
    """A failed check. Its message never contains a secret."""


DAMAGE = (Refused, ValueError, LookupError, TypeError, EOFError, InvalidTag, CryptoError, tarfile.TarError, zlib.error)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("backup", type=Path, help="a snapshot, its .tar.gz, or the list of an incremental backup")
    parser.add_argument("share_file", type=Path, nargs="+", help="a file with key shares, an identity, or boxes.json")
    args = parser.parse_args()
    try:
        header, frames = read_snapshot(args.backup)
        system, encrypted = read_records(frames)
        layout = json.loads(system["seal/layout"])
        root = open_root(system, layout, args.share_file)
        keyring = open_keyring(system["keyring"], layout, root)
        authenticate(header, frames, root, keyring.version >= 4 or int(system.get("format/allowed", 0)) >= 6)
        check("cluster/restoring" not in system, "it was taken during a restore, so it is incomplete")
    except (OSError, *DAMAGE) as error:
        sys.exit(f"Cannot open the backup: {reason(error)}")
    vault = Vault(system, encrypted, keyring)
    vault.recover()
    print(f"Recovered: {vault.recovered}. Failures: {vault.failures}.", file=sys.stderr)
    sys.exit(3 if vault.failures else 0)


def check(condition, message):
    if not condition:
        raise Refused(message)


def reason(error):
    # Other messages can quote plaintext, or a share that was passed in place of a file's name.
    if isinstance(error, Refused):
        return str(error)
    return getattr(error, "strerror", None) or f"the data is damaged ({type(error).__name__})"


# Notation


class Reader:
    """Reads fields from the start of some bytes. Its length is the number of unread bytes."""

    def __init__(self, data):
        self.data = data
        self.offset = 0

    def __len__(self):
        return len(self.data) - self.offset

    def take(self, length):
        check(0 <= length <= len(self), "the data ends too early")
        self.offset += length
        return bytes(self.data[self.offset - length : self.offset])

    def number(self, length):
        return int.from_bytes(self.take(length), "big")

    def prefixed(self, length=4):
        return self.take(self.number(length))

    def unpack(self, layout):
        return struct.unpack(layout, self.take(struct.calcsize(layout)))

    def varint(self):
        value = 0
        for shift in range(0, 70, 7):
            byte = self.number(1)
            value |= (byte & 0x7F) << shift
            if byte < 0x80:
                return value
        raise Refused("a number is too long")

    def version(self, latest, name):
        version = self.number(1)
        check(1 <= version <= latest, f"{name} has the unknown version {version}")
        return version


def lp(*parts):
    encoded = (part.encode() if isinstance(part, str) else part for part in parts)
    return b"".join(len(part).to_bytes(4, "big") + part for part in encoded)


def split_lp(data):
    reader = Reader(data)
    while reader:
        yield reader.prefixed()


def hkdf(key, salt, info, length):
    return HKDF(SHA512(), length, salt or None, info).derive(key)


def b2(key, data, length):
    return blake2b(data, key=key, digest_size=length).digest()


def crc(data):
    return zlib.crc32(data).to_bytes(4, "big")


# Files


def read_snapshot(path):
    """Returns the header, and all bytes after its frame."""
    data = path.read_bytes()
    if data.startswith(GZIP):
        data = join_archive(data)
    elif data.startswith(LIST):
        data = join_packs(data, path.parent)
    check(data.startswith(SNAPSHOT), "it is not a snapshot of a known version")
    reader = Reader(data)
    reader.take(len(SNAPSHOT))
    return json.loads(reader.prefixed()), memoryview(data)[reader.offset :]


def join_archive(data):
    with tarfile.open(fileobj=io.BytesIO(data)) as archive:
        members = {member.name: archive.extractfile(member).read() for member in archive if member.isfile()}
    snapshot = b"".join(members[name] for name in sorted(members) if name.startswith("state/"))
    check(members["SHA256SUMS.sealed"].decode() == sha256(snapshot).hexdigest() + "\n", "the archive is damaged")
    return snapshot


def join_packs(data, folder):
    check(sha256(data[:-32]).digest() == data[-32:], "the list of packs is damaged")
    rows = Reader(data[len(LIST) : -32])
    head = json.loads(rows.prefixed())
    stream = bytearray()
    while rows:
        digest = rows.take(16)
        name = head["packs"][rows.number(2)]["name"]
        check(Path(name).name == name and (folder / name).is_file(), f"the pack {name!r} is not beside the list")
        with open(folder / name, "rb") as pack:
            pack.seek(rows.number(6))
            piece = pack.read(int.from_bytes(pack.read(4), "big"))
        check(sha256(piece).digest()[:16] == digest, f"the pack {name!r} is damaged")
        stream += piece
    middle = [(2, stream[at : at + CHUNK_BYTES]) for at in range(0, len(stream), CHUNK_BYTES)]
    snapshot = bytearray(SNAPSHOT + lp(head["header"]))
    for number, (kind, payload) in enumerate([(1, b64decode(head["start"])), *middle, (3, b64decode(head["end"]))]):
        start = struct.pack(">BI", kind, number)
        snapshot += lp(start + crc(start + payload) + payload)
    return snapshot


def read_stream(frames):
    """Returns the record stream, and the number of its records."""
    reader = Reader(frames)
    stream = bytearray()
    digest = sha256()
    number = 0
    while True:
        chunk = reader.prefixed()
        kind = 1 if number == 0 else 2 if reader else 3
        start = struct.pack(">BI", kind, number)
        payload = Reader(chunk[9:])
        check(chunk[:9] == start + crc(start + payload.data), f"chunk {number} is damaged or missing")
        if kind == 1:
            payload.version(2, "the first chunk")
        elif kind == 2:
            stream += payload.data
        else:
            count = payload.varint()
            check(payload.take(payload.varint()) == digest.digest(), "the hash of its chunks is wrong")
            return Reader(stream), count
        digest.update(chunk)
        number += 1


def read_records(frames):
    """Returns the system records by name, and lists of encrypted records by namespace and mount."""
    stream, count = read_stream(frames)
    system = {}
    encrypted = defaultdict(list)
    for _ in range(count):
        key = stream.take(stream.varint())
        body = stream.take(stream.varint())
        if key[:2] == b"\x02\x01":
            system[key[2:].decode(errors="replace")] = value_of(key, body)
        elif key[:2] == b"\x02\x10":
            encrypted[key[2:18], key[18:34]].append((key, body))
    check(not stream, "it has more records than it declares")
    return system, encrypted


def value_of(key, body):
    check(crc(key + body[:-4]) == body[-4:], "a record's checksum is wrong")
    reader = Reader(body[:-4])
    reader.version(1, "a record")
    reader.varint()  # The revision
    reader.varint()  # The deadline
    return reader.take(len(reader))


def authenticate(header, frames, root, is_required):
    if "authentication" not in header:
        check(not is_required, "its authentication was removed")
        warning = "Warning: this file is not authenticated, so records may have been removed or replaced by older ones."
        print(warning, file=sys.stderr)
        return
    digest = sha256(frames).hexdigest()
    fields = [str(header[name]) for name in ("clusterId", "takenAtMs", "index", "term")]
    nodes = [",".join(map(str, header["membership"][name])) for name in ("voters", "learners", "removed")]
    mac = hmac.digest(hkdf(root, b"", b"strongroom/snapshot/v1", 32), lp(*fields, *nodes, digest), "sha256")
    claimed = header["authentication"]
    is_valid = claimed["sha256"] == digest and hmac.compare_digest(claimed["mac"], mac.hex())
    check(is_valid, "its authentication is wrong, so it was changed")
    print("The file is authentic.", file=sys.stderr)


# Shares and keys


def read_shares(paths, system, sets):
    """Returns enough shares of one set, from files with shares, identities or boxes."""
    shares, identities, boxes = set(), [], []
    for number, path in enumerate(paths, 1):
        with naming_file(number):
            data = path.read_bytes()
            text = data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig").strip()
            if text.startswith("{"):
                identities.append((number, parse_identity(text)))
            elif text.startswith("["):
                boxes += parse_boxes(text, sets)
            else:
                shares.update(map(parse_share, text.split()))
    check(shares or identities, "it needs shares, or the identity files of their custodians")
    check(len({share.set for share in shares}) <= 1, "it needs shares of exactly one set")
    for name, value in system.items():
        if name.startswith("seal/boxes/"):
            # A custodian's copy can replace a damaged record.
            with suppress(*DAMAGE):
                boxes += parse_boxes(value, sets)
    for number, identity in identities:
        with naming_file(number):
            shares.update(open_boxes(identity, boxes))
    # A custodian can have shares of several slots.
    groups = [[share for share in shares if share.set == one] for one in {share.set for share in shares}]
    best = max(groups, key=lambda group: (group[0].set in sets, len(group) - group[0].threshold))
    threshold = max(share.threshold for share in best)
    check(len(best) >= threshold, f"it needs {threshold} different shares, and got {len(best)}")
    return best[:threshold]


@contextmanager
def naming_file(number):
    try:
        yield
    except (OSError, *DAMAGE) as error:
        raise Refused(f"share file {number}: {reason(error)}") from None


def parse_identity(text):
    identity = json.loads(text)
    check(identity.get("strongroomIdentity") == 1, "it is not an identity of a known version; a card is not enough")
    check(identity["cost"] in range(1, 21), "the identity's cost is out of range")
    return identity


def parse_boxes(text, sets):
    return [(box["name"], bytes.fromhex(box["sealed"])) for box in json.loads(text) if dict(box).get("set") in sets]


def open_boxes(identity, boxes):
    name = identity["name"]
    own = [sealed for holder, sealed in boxes if holder == name]
    check(own, f"no box of {name!r} fits this backup; add the boxes.json of that time")
    opener = SealedBox(unlock_identity(identity))
    shares = []
    for sealed in own:
        with suppress(CryptoError):
            shares.append(parse_share(opener.decrypt(sealed).decode()))
    check(shares, f"the box of {name!r} is damaged, or sealed to another identity")
    return shares


def unlock_identity(identity):
    name = identity["name"]
    typed = getpass(f"Passphrase of {name!r}: ") if sys.stdin.isatty() else sys.stdin.buffer.readline().decode("utf-8-sig")
    passphrase = unicodedata.normalize("NFKC", typed.strip()).encode()
    key = Scrypt(bytes.fromhex(identity["salt"]), 32, 2 ** identity["cost"], 8, 1).derive(passphrase)
    sealed = bytes.fromhex(identity["sealed"])
    try:
        seed = AESGCM(key).decrypt(sealed[:12], sealed[12:], lp(name, identity["key"], identity["box"]))
    except InvalidTag:
        raise Refused(f"the passphrase of {name!r} is wrong, or the file was changed") from None
    return PrivateKey(sha512(hkdf(seed, b"", b"strongroom/identity/v1/box", 32)).digest()[:32])


def parse_share(text):
    for decode in (bytes.fromhex, lambda encoded: b64decode(encoded, validate=True)):
        with suppress(ValueError):
            text = decode(text).decode()
    match = re.fullmatch(r"srshare1-([0-9a-f]{8})-(\d+)-(\d+)-(\d+)-([0-9a-tv-z]{60})", text.lower())
    check(match, "a line is not a key share")
    set_id, *numbers, letters = match.groups()
    bits = 0
    for letter in letters.translate(str.maketrans("oil", "011")):
        bits = bits << 5 | ALPHABET.index(letter)
    body = (bits >> 4).to_bytes(37, "big")
    facts = lp(bytes.fromhex(set_id), bytes(map(int, numbers)))
    checksum = sha256(lp("strongroom/share-checksum/v1", facts, body[:33])).digest()[:4]
    check(bits & 15 == 0 and checksum == body[33:], "a share is mistyped")
    return Share(set_id, int(numbers[1]), x=body[32], y=body[:32])


def combine(shares):
    secret = bytes(32)
    for share in shares:
        weight = 1
        for other in shares:
            if other.x != share.x:
                quotient = next(q for q in range(256) if gf_multiply(q, share.x ^ other.x) == other.x)
                weight = gf_multiply(weight, quotient)
        secret = bytes(total ^ gf_multiply(y, weight) for total, y in zip(secret, share.y))
    return secret


def gf_multiply(a, b):
    product = 0
    for bit in range(8):
        product ^= a * (b >> bit & 1)
        a = a << 1 ^ 0x11B * (a >> 7)
    return product


class Envelope:
    def __init__(self, data):
        check(data.startswith(b"SRSE\x01"), "an envelope has an unknown version")
        self.context, _, self.salt, self.commitment, self.ciphertext = split_lp(data[5:])
        _, _, _, _, _, self.label, _, _, generation, self.root_id, _ = split_lp(self.context)
        self.generation = int.from_bytes(generation, "big")

    def open(self, secret):
        derived = hkdf(secret, self.salt, sha512(lp("strongroom/seal/v1", self.context)).digest(), 64)
        check(hmac.compare_digest(derived[32:], self.commitment), "the shares don't decrypt its root key")
        root = AESGCM(derived[:32]).decrypt(bytes(12), self.ciphertext, self.context)
        check(hkdf(root, b"", b"strongroom/root-id/v1", 16) == self.root_id, "a root key has the wrong id")
        return root


def open_root(system, layout, share_files):
    check(layout["format"] == 1, "its seal has an unknown version")
    envelopes = [Envelope(system["seal/slots/" + slot["name"]]) for slot in layout["slots"] if slot["kind"] == "shamir"]
    sets = {envelope.label.decode(): envelope for envelope in envelopes}
    shares = read_shares(share_files, system, sets)
    envelope = sets.get(shares[0].set)
    check(envelope, f"the shares are of the set {shares[0].set}, but its sets are {list(sets)}")
    root = envelope.open(combine(shares))
    for generation in range(envelope.generation + 1, layout["rootGeneration"] + 1):
        envelope = Envelope(system[f"seal/catch-up/{generation}"])
        root = envelope.open(hkdf(root, b"", b"strongroom/catch-up/v1", 32))
    check(envelope.root_id.hex() == layout["rootId"], "the shares decrypt another root key")
    return root


def open_message(key, aad, message):
    nonce = message[:24]
    derived = b2(key, lp("strongroom/barrier/message-key/v1", nonce, aad), 64)
    check(hmac.compare_digest(derived[32:], message[24:56]), "a record doesn't decrypt")
    return xchacha_decrypt(message[56:], aad, nonce, derived[:32])


def open_keyring(record, layout, root):
    version = Reader(record).version(5, "the keyring")
    aad = lp("strongroom/barrier/keyring/v1", lp(layout["clusterId"], layout["rootId"]))
    plaintext = open_message(root, aad, record[1:])
    if version in (3, 5):
        plaintext = plaintext[: -4 - int.from_bytes(plaintext[-4:], "big")]
    reader = Reader(plaintext)
    check(reader.number(1) == version, "the keyring's version was changed")
    epochs, namespaces = reader.unpack(">44xII36x" if version >= 4 else ">44xII")
    epoch_keys = dict(reader.unpack(">I32s") for _ in range(epochs))
    namespace_keys = dict(reader.unpack(">16s32s") for _ in range(namespaces))
    wrapping_keys = dict(reader.unpack(">I32s") for _ in range(len(reader) // 36))
    return Keyring(version, epoch_keys, namespace_keys, wrapping_keys)


# Namespaces and mounts


class Namespace:
    """Decrypts the names and values of one namespace."""

    def __init__(self, uuid, system, keyring):
        self.uuid = uuid
        self.epoch_keys = keyring.epoch_keys
        self.key = keyring.namespace_keys.get(uuid)
        if self.key is None:
            record = system.get("namespace-keys/" + uuid.hex())
            check(record, "the namespace has no key")
            head = Reader(record)
            head.version(1, "the namespace's key")
            aad = lp("strongroom/barrier/namespace-key/v1", record[:5], uuid)
            self.key = open_message(keyring.wrapping_keys[head.number(4)], aad, record[5:])
        self.mac_key = b2(self.key, lp("strongroom/barrier/name-mac/v1", uuid), 32)
        self.stream_key = b2(self.key, lp("strongroom/barrier/name-stream/v1", uuid), 32)

    def names(self, store_key):
        reader = Reader(store_key)
        reader.take(34)
        while reader:
            parent = store_key[: reader.offset]
            segment = reader.prefixed(2)
            padded = xchacha_encrypt(segment[24:], None, segment[:24], self.stream_key)[:-16]
            nonce = b2(self.mac_key, lp("strongroom/barrier/segment/v1", parent, padded), 24)
            check(hmac.compare_digest(nonce, segment[:24]), "a name doesn't decrypt")
            yield padded.rstrip(b"\0")[:-1].decode()

    def decrypt(self, mount, kind, path, value):
        check(not mount.endswith(b"sealwrap"), "the mount is seal-wrapped, so only its HSM decrypts it")
        head = Reader(value)
        head.version(1, "the value")
        key = b2(self.epoch_keys[head.number(4)], lp("strongroom/barrier/value-key/v1", self.key, self.uuid), 32)
        aad = lp("strongroom/barrier/value/v1", value[:5], self.uuid, mount, bytes([kind]), *path)
        return open_message(key, aad, value[5:])


class Vault:
    """Visits all mounts. A damaged record is reported, and doesn't stop the recovery of the others."""

    def __init__(self, system, encrypted, keyring):
        self.system = system
        self.encrypted = encrypted
        self.keyring = keyring
        self.recovered = self.failures = 0

    def recover(self, uuid=ROOT_NAMESPACE, name="", is_deleted=False):
        with self.reporting(name):
            namespace = Namespace(uuid, self.system, self.keyring)
            records = self.decrypt(namespace, SYSTEM_MOUNT, (NAMESPACE, MOUNT, DELETED_ITEM), name, "sys")
            for (kind, *names), value in sorted(records.items()):
                with self.reporting(name, *names):
                    entry = json.loads(value)
                    path = "/".join(names)
                    is_waiting = is_deleted or kind == DELETED_ITEM
                    if kind == DELETED_ITEM and entry["type"] in ("mount", "namespace"):
                        kind = MOUNT if entry["type"] == "mount" else NAMESPACE
                        path = entry["path"]
                        entry = entry[entry["type"]]
                    if kind == NAMESPACE and not entry.get("deleting"):
                        self.recover(bytes.fromhex(entry["uuid"]), f"{name}/{path}".strip("/"), is_waiting)
                    elif kind == MOUNT and entry["type"] in ENGINES:
                        labels = {"namespace": name, "mount": path, "engine": entry["type"], "awaitsPurge": is_waiting}
                        self.recover_mount(namespace, bytes.fromhex(entry["uuid"]), labels)

    def recover_mount(self, namespace, mount, labels):
        decode, main_kind, *other_kinds = ENGINES[labels["engine"]]
        location = labels["namespace"], labels["mount"]
        # Each deletion has its own group of records, because a deleted key's name can be in use again.
        groups = defaultdict(dict)
        for key, value in self.decrypt(namespace, mount, (main_kind, *other_kinds, DELETED_RECORD), *location).items():
            if key[0] != DELETED_RECORD:
                groups[""][key] = value
            elif len(key) > 3 and key[2].isdecimal():
                groups[key[1]][(int(key[2]), *key[3:])] = value
        for deletion, records in sorted(groups.items()):
            common = {**labels, "awaitsPurge": True} if deletion else labels
            for path in sorted(key[1:] for key in records if key[0] == main_kind):
                with self.reporting(*location, *path):
                    for fields in decode(path, records):
                        print_line({**common, "path": "/".join(path), **fields})
                        self.recovered += 1

    def decrypt(self, namespace, mount, kinds, *location):
        """Returns a mount's values of these kinds, by (kind, name, name, ...)."""
        records = {}
        for key, body in self.encrypted[namespace.uuid, mount]:
            with self.reporting(*location):
                kind = key[34]
                if kind in kinds:
                    path = tuple(namespace.names(key[1:]))
                    with self.reporting(*location, *path):
                        records[(kind, *path)] = namespace.decrypt(mount, kind, path, value_of(key, body))
        return records

    @contextmanager
    def reporting(self, *names):
        try:
            yield
        except DAMAGE as error:
            self.failures += 1
            print(f"Cannot recover all of {'/'.join(filter(None, names))!r}: {reason(error)}", file=sys.stderr)


def print_line(fields):
    data = fields.pop("data", None)
    line = json.dumps(fields).encode()
    if data is not None:
        # A secret's JSON is copied, because parsing it could round its numbers.
        line = line[:-1] + b', "data": ' + b" ".join(data.splitlines()) + b"}"
    sys.stdout.buffer.write(line + b"\n")


# Engines


def decode_kv1(path, records):
    yield {"data": records[(1, *path)]}


def decode_kv(path, records):
    reader = Reader(records[(2, *path)])
    layout = (">IddB", ">IddBI", ">IddBI4x")[reader.version(3, "the metadata") - 1]
    version_count, change_count, text_count, current = reader.unpack(">2xIIII28x")
    versions = [reader.unpack(layout) for _ in range(version_count)]
    reader.take(4 * change_count)
    texts = [reader.prefixed(2).decode() for _ in range(text_count)]
    missing = []
    for number, created, deleted, is_destroyed, *place in versions:
        if is_destroyed:
            continue
        data = records.get((3, *path, f"v{place[0] if place else number}"))
        if data is None:
            missing.append(number)
            continue
        links, data = data[1:].split(b"\n", 1) if data.startswith(b"\x01") else ("[]", data)
        yield {
            "version": number,
            "isCurrent": number == current,
            "createdMs": int(created),
            "deletedMs": int(deleted),
            "customMetadata": dict(zip(texts[::2], texts[1::2])),
            "links": dict(json.loads(links)),
            "data": data,
        }
    check(not missing, f"the versions {missing} have no data")


def decode_transit(path, records):
    name, number = path
    # A version's key is of use even if the record of its settings is damaged.
    settings = json.loads(records.get((1, name), "{}"))
    version = json.loads(records[(2, *path)])
    for one in (version, *version.get("twins", [])):
        fields = {**one.get("form", settings), **one}
        wanted = ("type", "isDerived", "isConvergent", "isDeleted", "key", "publicKey", "hmacKey", "managedKey")
        yield {"path": name, "version": int(number), **{field: fields[field] for field in wanted if field in fields}}


def decode_kmip(path, records):
    record = json.loads(records[(8, *path)])
    if "content" not in record:
        return
    attributes = list(ttlv_leaves(b64decode(record["attributes"])))
    content = dict(ttlv_leaves(b64decode(record["content"])))
    after_name = attributes[attributes.index((ATTRIBUTE_NAME, b"Unique Identifier")) :]
    yield {
        "id": [value for tag, value in after_name if tag == ATTRIBUTE_VALUE][0].decode(),
        "names": [value.decode() for tag, value in attributes if tag == NAME_VALUE],
        "keyFormat": int.from_bytes(content.get(KEY_FORMAT, b""), "big") or None,
        "key": next((b64encode(content[tag]).decode() for tag in MATERIAL_TAGS if tag in content), None),
        "attributes": record["attributes"],
        "content": record["content"],
    }


def ttlv_leaves(data):
    """Yields the tag and bytes of each item that is not a structure, at any depth."""
    reader = Reader(data)
    while reader:
        tag = reader.number(3)
        is_structure = reader.number(1) == 1
        value = reader.prefixed()
        reader.take(-len(value) % 8)
        yield from ttlv_leaves(value) if is_structure else [(tag, value)]


# By a mount's type: the decoder, the kind of record that it is called for, and other kinds that it reads.
ENGINES = {"kv1": (decode_kv1, 1), "kv": (decode_kv, 2, 3), "transit": (decode_transit, 2, 1), "kmip": (decode_kmip, 8)}

if __name__ == "__main__":
    main()
