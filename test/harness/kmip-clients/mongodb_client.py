"""MongoDB's client-side encryption: mongodb_client.py CONFIGURATION URL store|read NAME [TEXT]"""
import json
import sys

from bson.codec_options import CodecOptions
from pymongo import MongoClient
from pymongo.encryption import Algorithm, ClientEncryption

configuration, url, command, name, *text = sys.argv[1:]
with open(configuration) as file:
    options = json.load(file)
client = MongoClient(url)
# KMIP is the only provider, so the driver looks for no cloud's credentials.
encryption = ClientEncryption(
    options["kmsProviders"], "shop.keys", client, CodecOptions(), kms_tls_options=options["tlsOptions"]
)
if command == "store":
    # A delegated master key stays in the server, which then encrypts the data key.
    keys = [encryption.create_data_key("kmip", master) for master in ({}, {"delegated": True})]
    values = [encryption.encrypt(text[0], Algorithm.AEAD_AES_256_CBC_HMAC_SHA_512_Random, key) for key in keys]
    client.shop.cards.insert_one({"_id": name, "values": values})
else:
    print(*{encryption.decrypt(value) for value in client.shop.cards.find_one(name)["values"]})
