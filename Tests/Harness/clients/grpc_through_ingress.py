"""Serves gRPC at BACKEND and calls it through INGRESS, both with grpcio."""

import queue
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc

BACKEND, INGRESS, HOST = sys.argv[1:]


def echo(message, context):
    context.set_trailing_metadata([("size", str(len(message)))])
    return message


def fail(_, context):
    context.abort(grpc.StatusCode.NOT_FOUND, "no such thing")


def serve():
    server = grpc.server(ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler("t.S", {
        "Echo": grpc.unary_unary_rpc_method_handler(echo),
        "Fail": grpc.unary_unary_rpc_method_handler(fail),
        "Chat": grpc.stream_stream_rpc_method_handler(lambda messages, _: messages)})])
    server.add_insecure_port(BACKEND)
    server.start()
    return server


channel = grpc.insecure_channel(
    INGRESS, [("grpc.default_authority", HOST), ("grpc.enable_http_proxy", 0)])
for _ in ("first server", "its replacement"):
    server = serve()
    answer, call = channel.unary_unary("/t.S/Echo").with_call(b"x" * 2_000_000, timeout=30)
    print(len(answer), dict(call.trailing_metadata()))
    failure = channel.unary_unary("/t.S/Fail").future(b"", timeout=30)
    print(failure.code().name, failure.details())
    outgoing = queue.Queue()
    replies = channel.stream_stream("/t.S/Chat")(iter(outgoing.get, None), timeout=30)
    for word in (b"one", b"two"):
        outgoing.put(word)
        print(next(replies).decode())
    outgoing.put(None)
    print(list(replies), replies.code().name)
    server.stop(5).wait()
