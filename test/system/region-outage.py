"""A program that starts with hvac and no special setting: it logs in, reads, and uses a key."""

import json
import sys

import hvac

url, ca, role_id, secret_id = json.load(sys.stdin)
client = hvac.Client(url=url, verify=ca)
auth = client.auth.approle.login(role_id=role_id, secret_id=secret_id)["auth"]
assert client.is_authenticated()
secret = client.secrets.kv.v2.read_secret_version(path="app")["data"]["data"]
sealed = client.secrets.transit.encrypt_data(name="app", plaintext="aGk=")["data"]["ciphertext"]
opened = client.secrets.transit.decrypt_data(name="app", ciphertext=sealed)["data"]["plaintext"]
print(json.dumps({"type": auth["token_type"], "secret": secret, "opened": opened}))
