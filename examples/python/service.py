"""Watches secret/orders, and writes each new order exactly once to secret/receipts/python."""

import os
import secrets
import socket
import sys
import time
from pathlib import Path

import grpc
from strongroom.v1 import approle_pb2, approle_pb2_grpc, kv_pb2, kv_pb2_grpc, watch_pb2, watch_pb2_grpc

BROKEN = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.CANCELLED, grpc.StatusCode.INTERNAL, grpc.StatusCode.UNKNOWN)


def connect() -> grpc.Channel:
    """The library uses the first node that it reaches, and retries as the service config says."""
    nodes = [node.removeprefix("https://").split(":") for node in os.environ["STRONGROOM_ADDR"].split(",")]
    addresses = [f"{ip}:{port}" for host, port in nodes for ip in socket.gethostbyname_ex(host)[2]]
    tls = grpc.ssl_channel_credentials(Path(os.environ["STRONGROOM_CACERT"]).read_bytes())
    options = [
        # The library checks one name, which must be in the certificate of every node.
        ("grpc.default_authority", os.environ.get("SERVER_NAME", nodes[0][0])),
        ("grpc.service_config", Path("../../proto/service-config-with-request-ids.json").read_text()),
        ("grpc.keepalive_time_ms", 10_000),
        ("grpc.keepalive_timeout_ms", 5_000),
        ("grpc.http2.ping_timeout_ms", 5_000),
        ("grpc.http2.max_pings_without_data", 0),
    ]
    return grpc.secure_channel("ipv4:" + ",".join(addresses), tls, options)


def request_id() -> tuple[str, str]:
    """Every write needs one. All attempts of a call share it, so the vault applies the write once."""
    return ("x-strongroom-request-id", secrets.token_hex(16))


class Service:
    def __init__(self) -> None:
        self.channel = connect()
        self.token = ""
        self.login_at = 0.0
        self.done = 0  # The revision up to which all orders have a receipt.

    def logged_in(self) -> tuple[str, str]:
        """Returns the token's metadata, and logs in again after half of its lifetime."""
        if time.time() > self.login_at:
            request = approle_pb2.ApproleLoginRequest(
                mount="approle", role_id=os.environ["ROLE_ID"], secret_id=os.environ["SECRET_ID"]
            )
            auth = approle_pb2_grpc.ApproleServiceStub(self.channel).Login(request, metadata=[request_id()])
            self.token = auth.token
            self.login_at = time.time() + auth.ttl_ms / 2_000
        return ("x-strongroom-token", self.token)

    def events(self):
        """Yields each change once, over as many streams as it takes."""
        watches = watch_pb2_grpc.WatchServiceStub(self.channel)
        while True:
            request = watch_pb2.WatchRequest(mount="secret", path="orders", after_revision=self.done)
            stream = watches.Watch(request, metadata=[self.logged_in()])
            events = []
            try:
                for batch in stream:
                    if self.done == 0:
                        print("watching", flush=True)
                    # Events of an incomplete revision wait, because a resumed watch repeats them.
                    events += batch.events
                    while events and events[0].revision <= batch.revision:
                        yield events.pop(0)
                    self.done = max(self.done, batch.revision)
            except grpc.RpcError as error:
                if error.code() == grpc.StatusCode.PERMISSION_DENIED:
                    self.login_at = 0.0  # The token has expired or was revoked.
                elif error.code() not in BROKEN:
                    raise
                print("resuming after:", error.details(), file=sys.stderr)
            time.sleep(1)

    def write_receipt(self, event: watch_pb2.WatchEvent) -> None:
        kv = kv_pb2_grpc.KvServiceStub(self.channel)
        # Any node that has the event's revision can respond without the leader.
        fresh = ("x-strongroom-consistency", f"revision:{event.revision}")
        read = kv_pb2.KvGetRequest(mount="secret", path=event.path, version=event.version)
        order = kv.Get(read, metadata=[self.logged_in(), fresh])
        # If all attempts fail, the outcome is unknown, so the write is not simply repeated.
        write = kv_pb2.KvPutRequest(mount="secret", path="receipts/python", data=order.data)
        receipt = kv.Put(write, metadata=[self.logged_in(), request_id()])
        print(event.path, "has receipt", receipt.version.version, flush=True)


service = Service()
for change in service.events():
    if change.kind == "put":
        service.write_receipt(change)
