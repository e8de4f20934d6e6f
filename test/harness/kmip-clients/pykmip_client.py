"""PyKMIP's client: pykmip_client.py CONFIGURATION COMMAND [ARGUMENT...]"""
import sys

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from kmip.core import enums
from kmip.core.factories.attributes import AttributeFactory
from kmip.pie import objects
from kmip.pie.client import ProxyKmipClient
from kmip.pie.exceptions import KmipOperationFailure

AES = enums.CryptographicAlgorithm.AES
Mask = enums.CryptographicUsageMask


def named(name):
    return AttributeFactory().create_attribute(enums.AttributeType.NAME, name)


def same(found, expected):
    assert found == expected, f"{found!r} is not {expected!r}"


def refusal(request):
    try:
        request()
    except KmipOperationFailure as failure:
        return failure.reason
    raise AssertionError("The request was not refused")


def store(client, name, text):
    client.register(objects.SecretData(text.encode(), enums.SecretDataType.PASSWORD, name=name))


def read(client, name):
    [uid] = client.locate(attributes=[named(name)])
    print(client.get(uid).value.decode())


def hold(client, name):
    """Reads once for each line of input. PyKMIP never reconnects, so all use one connection."""
    for _ in sys.stdin:
        try:
            read(client, name)
        except KmipOperationFailure as failure:
            print(failure.reason.name)
        sys.stdout.flush()


def operations(client):
    """All operations except AddAttribute, which PyKMIP lacks."""
    for minor in range(5):
        client.kmip_version = enums.KMIPVersion[f"KMIP_1_{minor}"]
        discovery(client, minor)
        life_of_key(client, minor)
        other_objects(client)
        print(f"1.{minor}")


def discovery(client, minor):
    offered = client.proxy.query(query_functions=list(enums.QueryFunction)[:3])
    assert enums.Operation.LOCATE in offered.operations
    if minor >= 1:
        versions = client.proxy.discover_versions().protocol_versions
        same([str(version) for version in versions], ["1.4", "1.3", "1.2", "1.1", "1.0"])


def life_of_key(client, minor):
    def state():
        return client.get_attributes(uid, ["State"])[1][0].attribute_value.value

    name = f"disk-{minor}"
    uid = client.create(AES, 256, name="draft", operation_policy_name="default")
    key = client.get(uid).value
    same(len(key), 32)
    same(state(), enums.State.PRE_ACTIVE)
    _, echoed = client.modify_attribute(uid, attribute=named(name))
    same(echoed.attribute_value, named(name).attribute_value)
    same(client.locate(attributes=[named("draft")]), [])
    same(client.locate(attributes=[named(name)]), [uid])
    client.activate(uid)
    same(state(), enums.State.ACTIVE)
    listed = set(client.get_attribute_list(uid))
    assert {"Name", "State", "Digest", "Activation Date"} <= listed, listed
    # PyKMIP requires a field of Digest that 1.0 doesn't have.
    if minor >= 1:
        same({one.attribute_name.value for one in client.get_attributes(uid)[1]}, listed)
    if minor >= 2:
        cbc = {
            "cryptographic_algorithm": AES,
            "block_cipher_mode": enums.BlockCipherMode.CBC,
            "padding_method": enums.PaddingMethod.PKCS5,
        }
        data, iv = client.encrypt(b"fifteen letters", uid, {**cbc, "random_iv": True})
        same(Cipher(algorithms.AES(key), modes.CBC(iv)).decryptor().update(data), b"fifteen letters\x01")
        same(client.decrypt(data, uid, cbc, iv), b"fifteen letters")
    successor = client.rekey(uid)
    assert client.get(successor).value != key
    same(client.get(uid).value, key)
    same(client.locate(attributes=[named(name)]), [successor])
    client.delete_attribute(successor, attribute_name="Name", attribute_index=0)
    same(client.locate(attributes=[named(name)]), [])
    refusal(lambda: client.destroy(uid))
    client.revoke(enums.RevocationReasonCode.CESSATION_OF_OPERATION, uid)
    same(state(), enums.State.DEACTIVATED)
    assert "State" in [one.attribute_name.value for one in client.get_attributes(uid)[1]]
    client.destroy(uid)
    refusal(lambda: client.get(uid))
    same(refusal(lambda: client.get("missing")), enums.ResultReason.ITEM_NOT_FOUND)
    same(refusal(lambda: client.sign(b"text", successor, {})), enums.ResultReason.OPERATION_NOT_SUPPORTED)


def other_objects(client):
    pair = client.create_key_pair(
        enums.CryptographicAlgorithm.RSA, 2048, public_usage_mask=[Mask.VERIFY], private_usage_mask=[Mask.SIGN]
    )
    public, private = map(client.get, pair)
    same(client.check(pair[0], 1, [Mask.VERIFY], 60), pair[0])
    same(
        serialization.load_der_private_key(private.value, None).public_key(),
        serialization.load_der_public_key(public.value),
    )
    # PyKMIP gives all unnamed objects of a type the same name.
    for one in [
        public,
        private,
        objects.SymmetricKey(AES, 128, bytes(range(16))),
        objects.SecretData(b"odd length", enums.SecretDataType.PASSWORD),
        objects.OpaqueObject(b"opaque", enums.OpaqueDataType.NONE),
    ]:
        same(client.get(client.register(one)).value, one.value)


configuration, command, *arguments = sys.argv[1:]
with ProxyKmipClient(config_file=configuration) as connected:
    {"store": store, "read": read, "hold": hold, "operations": operations}[command](connected, *arguments)
