"""Copies all objects from one KMIP server to another, with their identifiers. It needs only Python 3.9.

Each server is named by HOST:PORT and a folder with ca.pem, cert.pem and key.pem. The program changes nothing at the
source, replaces nothing at the target, writes no key to a file, and reads each copy back.
"""

import argparse
import json
import socket
import ssl
import sys
from collections import namedtuple

# The tags, types and codes are from KMIP 1.4, section 9.1.
ATTRIBUTE, ATTRIBUTE_NAME, ATTRIBUTE_VALUE = 0x420008, 0x42000A, 0x42000B
BATCH_COUNT, BATCH_ITEM, OPERATION = 0x42000D, 0x42000F, 0x42005C
VERSION, MAJOR, MINOR = 0x420069, 0x42006A, 0x42006B
HEADER, MESSAGE, REQUEST, RESPONSE = 0x420077, 0x420078, 0x420079, 0x42007C
RESULT_MESSAGE, RESULT_REASON, RESULT_STATUS = 0x42007D, 0x42007E, 0x42007F
OBJECT_TYPE, TEMPLATE, IDENTIFIER = 0x420057, 0x420091, 0x420094
MAXIMUM_ITEMS, OFFSET_ITEMS, QUERY_FUNCTION = 0x42004F, 0x4200D4, 0x420074
MATERIAL_TAGS = (0x420043, 0x42001E, 0x42005A)  # Key Material, Certificate Value, Opaque Data Value
STRUCTURE, INTEGER, ENUMERATION, TEXT = 1, 2, 5, 7
REGISTER, LOCATE, GET, GET_ATTRIBUTES, GET_ATTRIBUTE_LIST = 0x03, 0x08, 0x0A, 0x0B, 0x0C
ACTIVATE, QUERY, IMPORT, EXPORT = 0x12, 0x18, 0x2A, 0x2B
ACTIVE, DESTROYED, ALREADY_EXISTS = 2, 5, 0x18

PAGE = 500
RESPONSE_BYTES_MAX = 64 * 2**20
# The attributes that --new-ids retains, because servers accept them in Register.
REGISTERED = ("Name", "Object Group", "Cryptographic Usage Mask", "Application Specific Information")

# The value is a list of items for a structure, and bytes for all other types.
Item = namedtuple("Item", "tag type value")
# The content is a list with the key, secret or certificate. It is empty if that was destroyed.
Object = namedtuple("Object", "attributes content")


class Refused(Exception):
    def __init__(self, message, reason=0):
        super().__init__(message)
        self.reason = reason


def number(tag, value, kind=INTEGER):
    return Item(tag, kind, value.to_bytes(4, "big"))


def structure(tag, *items):
    return Item(tag, STRUCTURE, list(items))


def encode(item):
    body = b"".join(map(encode, item.value)) if item.type == STRUCTURE else item.value
    head = item.tag.to_bytes(3, "big") + bytes([item.type]) + len(body).to_bytes(4, "big")
    return head + body + bytes(-len(body) % 8)


def decode(data):
    items, at = [], 0
    while at < len(data):
        tag, kind, length = integer(data[at : at + 3]), data[at + 3], integer(data[at + 4 : at + 8])
        body = data[at + 8 : at + 8 + length]
        items.append(Item(tag, kind, decode(body) if kind == STRUCTURE else body))
        at += 8 + length + -length % 8
    return items


def integer(data):
    return int.from_bytes(data, "big")


def every(items, tag):
    return [item for item in items if item.tag == tag]


def first(items, tag):
    return next((item.value for item in every(items, tag)), b"")


def name_of(attribute):
    return first(attribute.value, ATTRIBUTE_NAME).decode()


def enumeration(attributes, name):
    return next((integer(first(one.value, ATTRIBUTE_VALUE)) for one in attributes if name_of(one) == name), 0)


def material(items):
    for item in items:
        if item.tag in MATERIAL_TAGS:
            yield item
        elif item.type == STRUCTURE:
            yield from material(item.value)


class Server:
    def __init__(self, address, folder, minor):
        host, _, port = address.rpartition(":")
        host = host.strip("[]")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        try:
            tls.load_verify_locations(f"{folder}/ca.pem")
            tls.load_cert_chain(f"{folder}/cert.pem", f"{folder}/key.pem")
            self.socket = tls.wrap_socket(socket.create_connection((host, int(port)), 60), server_hostname=host)
        except (OSError, ValueError) as error:
            sys.exit(f"Cannot connect to {address} with ca.pem, cert.pem and key.pem in {folder}: {error}")
        self.reader = self.socket.makefile("rb")
        self.address, self.minor = address, minor
        served = self.call(QUERY, number(QUERY_FUNCTION, 1, ENUMERATION))
        self.operations = [integer(item.value) for item in every(served, OPERATION)]

    def call(self, operation, *payload):
        version = structure(VERSION, number(MAJOR, 1), number(MINOR, self.minor))
        item = structure(BATCH_ITEM, number(OPERATION, operation, ENUMERATION), structure(REQUEST, *payload))
        self.socket.sendall(encode(structure(MESSAGE, structure(HEADER, version, number(BATCH_COUNT, 1)), item)))
        length = integer(self.reader.read(8)[4:])
        body = self.reader.read(min(length, RESPONSE_BYTES_MAX))
        if length == 0 or len(body) != length:
            raise ConnectionError(f"{self.address} sent no complete response")
        result = first(decode(body), BATCH_ITEM)
        if first(result, RESULT_STATUS) != bytes(4):
            message = first(result, RESULT_MESSAGE).decode(errors="replace")
            raise Refused(f"{self.address} says {message!r}", integer(first(result, RESULT_REASON)))
        return first(result, RESPONSE)

    def identifiers(self):
        """Returns the oldest first. Pages exist since KMIP 1.3."""
        if self.minor < 3:
            return every(self.call(LOCATE), IDENTIFIER)[::-1]
        found = []
        while True:
            page = every(self.call(LOCATE, number(MAXIMUM_ITEMS, PAGE), number(OFFSET_ITEMS, len(found))), IDENTIFIER)
            if not page:
                return found[::-1]
            if page[0] in found:
                raise Refused(f"{self.address} lists an object twice: stop its clients, or try --source-version 1.2")
            found += page

    def read(self, identifier):
        if EXPORT in self.operations:
            items = self.call(EXPORT, identifier)
        else:
            names = every(self.call(GET_ATTRIBUTE_LIST, identifier), ATTRIBUTE_NAME)
            items = self.call(GET_ATTRIBUTES, identifier, *names)
            if enumeration(every(items, ATTRIBUTE), "State") < DESTROYED:
                items += self.call(GET, identifier)
        content = [item for item in items if item.tag not in (OBJECT_TYPE, IDENTIFIER, ATTRIBUTE)]
        return Object(every(items, ATTRIBUTE), content)


def require_same(original, copy, names):
    if list(material(original.content)) != list(material(copy.content)):
        raise Refused("the target has another key with this identifier")
    stored = [(name_of(one), first(one.value, ATTRIBUTE_VALUE)) for one in copy.attributes]
    for one in original.attributes:
        if name_of(one) in names and (name_of(one), first(one.value, ATTRIBUTE_VALUE)) not in stored:
            raise Refused(f"the target has the key, but another {name_of(one)}")


def import_object(target, identifier, original):
    outcome = "copied"
    try:
        target.call(IMPORT, identifier, *original.attributes, *original.content)
    except Refused as error:
        if error.reason != ALREADY_EXISTS:
            raise
        outcome = "already there"
    names = set(map(name_of, original.attributes)) - {"Digest", "Last Change Date"}
    require_same(original, target.read(identifier), names)
    return outcome


def register_object(target, _identifier, original):
    object_type = number(OBJECT_TYPE, enumeration(original.attributes, "Object Type"), ENUMERATION)
    template = structure(TEMPLATE, *(one for one in original.attributes if name_of(one) in REGISTERED))
    [identifier] = every(target.call(REGISTER, object_type, template, *original.content), IDENTIFIER)
    state = enumeration(original.attributes, "State")
    if state == ACTIVE:
        target.call(ACTIVATE, identifier)
    require_same(original, target.read(identifier), REGISTERED)
    return f"copied as {json.dumps(identifier.value.decode())}" + (", revoke it there" if state > ACTIVE else "")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for side in ("source", "target"):
        parser.add_argument(f"--{side}", nargs=2, required=True, metavar=("HOST:PORT", "FOLDER"))
        parser.add_argument(f"--{side}-version", choices=[f"1.{minor}" for minor in range(5)], default="1.4")
    parser.add_argument("--drop", action="append", default=[], metavar="ATTRIBUTE", help="leave out this attribute")
    parser.add_argument("--new-ids", action="store_true", help="use Register, for a target without Import")
    args = parser.parse_args()
    source = Server(*args.source, int(args.source_version[-1]))
    target = Server(*args.target, int(args.target_version[-1]))
    if IMPORT not in target.operations and not args.new_ids:
        sys.exit("The target has no Import. With --new-ids, it gets the keys under new identifiers")
    write = register_object if args.new_ids else import_object
    identifiers = source.identifiers()
    if not identifiers:
        sys.exit("The source shows no objects to this certificate. Use that of the client that owns them")
    failures = 0
    for identifier in identifiers:
        try:
            attributes, content = source.read(identifier)
            retained = [one for one in attributes if name_of(one) not in args.drop]
            outcome = write(target, identifier, Object(retained, content))
        except Refused as error:
            failures += 1
            outcome = f"FAILED: {error}"
        print(json.dumps(identifier.value.decode()), outcome, flush=True)
    print(f"{len(identifiers) - failures} of {len(identifiers)} objects are at the target and were compared")
    return 1 if failures else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Refused, OSError) as failure:
        sys.exit(f"Stopped: {failure}")
