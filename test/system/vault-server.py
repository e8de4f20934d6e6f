# Starts a vault as the tests of many clients do, by the library that most programs in Python have.
import json
import subprocess
import sys
import time

import hvac

program, config, address, ca = sys.argv[1:]


def start():
    server = subprocess.Popen(
        [program, "server", "-config=" + config], stdout=subprocess.PIPE, stderr=subprocess.PIPE
    )
    client = hvac.Client(url=address, verify=ca)
    while True:
        try:
            client.sys.is_initialized()
            return server, client
        except Exception as error:
            if server.poll() is not None:
                raise Exception(server.communicate()) from error
            time.sleep(0.1)


server, client = start()
told = {}
try:
    told["before"] = client.sys.is_initialized()
    made = client.sys.initialize()
    told["keys"] = len(made["keys"])
    told["sealed"] = client.sys.is_sealed()
    client.sys.submit_unseal_keys(made["keys"])
    client.token = made["root_token"]
    told["secret/"] = "secret/" in client.sys.list_mounted_secrets_engines()["data"]
    client.sys.enable_secrets_engine("kv", path="secret", options={"version": 1})
    client.secrets.kv.v1.create_or_update_secret("app", {"pin": "1"}, mount_point="secret")
    try:
        hvac.Client(url=address, verify=ca).sys.start_rekey()
    except hvac.exceptions.Forbidden:
        told["rekey"] = client.sys.start_rekey()["started"]
    client.sys.cancel_rekey()
    # As many tests end a server: all at once.
    server.kill()
    server.wait()
    server, client = start()
    told["after"] = [client.sys.is_initialized(), client.sys.is_sealed()]
    client.sys.submit_unseal_keys(made["keys"][:3])
    client.token = made["root_token"]
    told["secret"] = client.secrets.kv.v1.read_secret("app", mount_point="secret")["data"]
finally:
    server.terminate()
    out, err = server.communicate()
told["greeting"] = "==> Vault server started!" in out.decode()
told["err"] = err.decode()
told["exit"] = server.returncode
print(json.dumps(told))
