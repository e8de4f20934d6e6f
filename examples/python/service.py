"""Watches secret/orders, and copies each order exactly once to secret/receipts/python."""

import os
import secrets
import socket
import sys
import time
from pathlib import Path

import grpc
from strongroom.v1 import approle_pb2, approle_pb2_grpc, common_pb2, kv_pb2, kv_pb2_grpc, watch_pb2, watch_pb2_grpc

BROKEN = ("UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "INTERNAL", "UNKNOWN")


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


def at_least(revision: int) -> tuple[str, str]:
    """Any node that has this revision can respond without the leader."""
    return ("x-strongroom-consistency", f"revision:{revision}")


def detail_of(error: grpc.RpcError) -> common_pb2.ErrorDetail:
    """Decodes the vault's error. One from the library, such as a broken connection, has only a status."""
    for key, value in error.trailing_metadata() or ():
        if key == "strongroom-error-bin":
            return common_pb2.ErrorDetail.FromString(value)
    code = error.code().name
    return common_pb2.ErrorDetail(code=code, message=error.details(), retry="other-node" if code in BROKEN else "never")


class Service:
    def __init__(self) -> None:
        self.channel = connect()
        self.kv = kv_pb2_grpc.KvServiceStub(self.channel)
        self.token = ""
        self.login_at = 0.0
        self.done = 0  # The revision up to which all orders have a receipt; 0 if unknown.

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

    def run(self) -> None:
        while True:
            try:
                self.watch()
            except grpc.RpcError as error:
                detail = detail_of(error)
                if detail.code in ("store.compacted", "replication.unknown-revision"):
                    self.done = 0
                elif detail.details.get("because") == "bad-token":
                    self.login_at = 0.0  # The token has expired or was revoked.
                elif detail.retry == "never":
                    sys.exit(f"{detail.code}: {detail.message}")
                print(f"resuming after {detail.code}: {detail.message}", file=sys.stderr)
            time.sleep(1)

    def watch(self) -> None:
        request = watch_pb2.WatchRequest(mount="secret", path="orders", after_revision=self.done)
        stream = watch_pb2_grpc.WatchServiceStub(self.channel).Watch(request, metadata=[self.logged_in()])
        try:
            for batch in stream:
                if self.done == 0:
                    self.catch_up(batch.revision)
                for event in batch.events:
                    if event.kind == "put":
                        self.write_receipt(event.path, event.revision)
                self.done = max(self.done, batch.revision)
        finally:
            stream.cancel()

    def catch_up(self, revision: int) -> None:
        """Handles the orders from before the watch."""
        request = kv_pb2.KvScanRequest(mount="secret", path="orders")
        while True:
            page = self.kv.Scan(request, metadata=[self.logged_in(), at_least(revision)])
            for name in page.names:
                self.write_receipt(f"orders/{name}", revision)
                request.after = name
            if not page.more:
                break
        print("watching", flush=True)

    def write_receipt(self, path: str, revision: int) -> None:
        try:
            read = kv_pb2.KvGetRequest(mount="secret", path=path)
            order = self.kv.Get(read, metadata=[self.logged_in(), at_least(revision)])
            if not order.HasField("data"):
                return
            # A request id lasts for a minute and one token. After that, check-and-set prevents a second write.
            write = kv_pb2.KvPutRequest(mount="secret", path=f"receipts/python/{path}", data=order.data, cas=0)
            self.kv.Put(write, metadata=[self.logged_in(), request_id()])
            print(path, "has a receipt", flush=True)
        except grpc.RpcError as error:
            # The order was deleted, or already has its receipt.
            if detail_of(error).code not in ("kv.not-found", "kv.check-and-set-mismatch"):
                raise


Service().run()
