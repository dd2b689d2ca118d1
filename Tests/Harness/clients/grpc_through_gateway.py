"""Serves gRPC at two backends and calls them through a Gateway over TLS, all with grpcio."""

import pathlib
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc

FIRST, SECOND, GATEWAY, HOST, AUTHORITY = sys.argv[1:]


class Everything(grpc.GenericRpcHandler):
    def __init__(self, name):
        self.name = name

    def service(self, _):
        return grpc.unary_unary_rpc_method_handler(lambda _, context: (
            self.name + dict(context.invocation_metadata()).get("added", "")).encode())


servers = [grpc.server(ThreadPoolExecutor(2), [Everything(name)]) for name in ("first", "second")]
for server, address in zip(servers, (FIRST, SECOND), strict=True):
    server.add_insecure_port(address)
    server.start()
channel = grpc.secure_channel(
    GATEWAY, grpc.ssl_channel_credentials(pathlib.Path(AUTHORITY).read_bytes()),
    [("grpc.ssl_target_name_override", HOST), ("grpc.enable_http_proxy", 0)])
for method, metadata in [("/t.S/One", []), ("/t.S/Two", []), ("/t.S/One", [("version", "2")]),
                         ("/t.Other/Ping", []), ("/t.Other/Broken", []), ("/t.Other/None", [])]:
    call = channel.unary_unary(method).future(b"", timeout=30, metadata=metadata)
    print(call.code().name if call.exception() else call.result().decode())
