"""Runs the server of PyKMIP, fills it, or prints the objects of any server: COMMAND PORT FOLDER."""

import json
import os
import sys

from kmip.core import enums
from kmip.pie import objects
from kmip.pie.client import ProxyKmipClient
from kmip.services.server import KmipServer

command, port, folder = sys.argv[1:4]
ca, cert, key = (f"{folder}/{name}.pem" for name in ("ca", "cert", "key"))


def serve():
    server = KmipServer(
        hostname="127.0.0.1", port=int(port), certificate_path=cert, key_path=key, ca_path=ca, auth_suite="TLS1.2",
        config_path=None, log_path=f"{folder}/log", policy_path=folder, enable_tls_client_auth=False,
        database_path=f"{folder}/database",
    )
    with server:
        server.serve()


def fill(client):
    keys = [client.create(enums.CryptographicAlgorithm.AES, 256, name=f"key-{at}") for at in range(12)]
    for identifier in keys[:3]:
        client.activate(identifier)
    client.revoke(enums.RevocationReasonCode.KEY_COMPROMISE, keys[0])
    client.revoke(enums.RevocationReasonCode.SUPERSEDED, keys[1])
    masks = enums.CryptographicUsageMask
    client.create_key_pair(
        enums.CryptographicAlgorithm.RSA, 2048, public_usage_mask=[masks.VERIFY], private_usage_mask=[masks.SIGN]
    )
    client.register(objects.SecretData(b"password", enums.SecretDataType.PASSWORD))
    client.register(objects.OpaqueObject(b"opaque", enums.OpaqueDataType.NONE))


def show(client):
    found = {}
    for identifier in client.locate():
        content = client.get(identifier)
        # PyKMIP's opaque objects have no state.
        names = ["Name", "Initial Date"] + ([] if isinstance(content, objects.OpaqueObject) else ["State"])
        attributes = client.get_attributes(identifier, names)[1]
        found[identifier] = [content.value.hex(), *sorted(str(one.attribute_value) for one in attributes)]
    print(json.dumps(found))


if command == "serve":
    serve()
else:
    with ProxyKmipClient(hostname="127.0.0.1", port=int(port), cert=cert, key=key, ca=ca, config_file=os.devnull) as opened:
        {"fill": fill, "show": show}[command](opened)
