"""A CRI runtime that runs nothing, with the habits of cri-dockerd 0.3 or of CRI-O.

Usage: fake_cri.py docker|cri-o FOLDER. It serves FOLDER/cri.sock and appends each request to
FOLDER/calls. Files in FOLDER steer it: `cni/*` makes the network ready, `down` stops dockerd,
`removed-ID` is `docker rm -f ID`, `driver` holds the cgroup driver's number, `subnet` the first
three numbers of pods' addresses, and `no-address` leaves the next sandbox without one. Docker's
logs are in FOLDER/logs.
"""

import hashlib
import pathlib
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import grpc

sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))
from wire import field, fields  # noqa: E402

NAME, FOLDER = sys.argv[1], pathlib.Path(sys.argv[2])
IS_DOCKER = NAME == "docker"
DIGEST = b"shop@sha256:" + b"1" * 64
sandboxes, containers = {}, {}


class Failure(Exception):
    def __init__(self, message, code=grpc.StatusCode.UNKNOWN):
        super().__init__(message)
        self.code = code


def part(message, *numbers):
    for number in numbers:
        message = fields(message).get(number, [b""])[0]
    return message


def condition(name, is_true, message):
    return field(1, field(1, name) + field(2, int(is_true)) + field(4, message))


def new_id(request):
    return hashlib.sha256(request + str(time.time()).encode()).hexdigest().encode()


def present(table, labels, selector=()):
    return {key: one for key, one in list(table.items())
            if not (FOLDER / f"removed-{key.decode()}").exists()
            and set(selector) <= set(fields(one["config"]).get(labels, []))}


def find(request):
    key = part(request, 1)
    if key in present(containers, 9):
        return containers[key]
    if IS_DOCKER:
        raise Failure("Error response from daemon: No such container: " + key.decode())
    raise Failure("could not find container", grpc.StatusCode.NOT_FOUND)


def container_status(request):
    one = find(request)
    config = fields(one["config"])
    status = (field(1, part(request, 1)) + field(2, config[1][0]) + field(3, one["state"])
              + field(5, one["started"]) + field(6, one["started"] if one["state"] == 2 else 0))
    status += field(9, b"docker-pullable://" + DIGEST if IS_DOCKER else b"")
    status += b"".join(field(12, label) for label in config[9])
    return field(1, status + b"".join(field(13, note) for note in config[10]))


def start_container(request):
    one = find(request)
    one.update(state=1, started=time.time_ns())
    if IS_DOCKER:
        real = FOLDER / "logs" / f"{part(request, 1).decode()}-json.log"
        real.touch()
        one["log"].symlink_to(real)
    else:
        one["log"].touch()


def image_status(name):
    if not IS_DOCKER and b"/" not in name:
        raise Failure(f"short name mode is enforcing, but image name {name.decode()} returns"
                      " ambiguous list")
    return field(1, field(1, b"id-of-" + name))


def sandbox_call(method, request):
    key = part(request, 1)
    if method == "RunPodSandbox":
        key = new_id(request)
        address = f"{(FOLDER / 'subnet').read_text()}.{len(sandboxes) + 2}".encode()
        if (FOLDER / "no-address").exists():
            (FOLDER / "no-address").unlink()
            address = b""
        sandboxes[key] = {"config": part(request, 1), "state": 0, "address": address}
        return field(1, key)
    if method == "ListPodSandbox":
        return b"".join(
            field(1, field(1, key) + field(2, part(one["config"], 1)) + field(3, one["state"]))
            for key, one in present(sandboxes, 6, fields(key).get(3, [])).items())
    if method == "PodSandboxStatus":
        return field(1, field(5, field(1, sandboxes[key]["address"]))
                     + field(6, field(1, field(2, part(sandboxes[key]["config"], 8, 2, 1)))))
    sandboxes[key]["state"] = 1
    if method == "RemovePodSandbox":
        for gone in [key] + [name for name, one in containers.items() if one["sandbox"] == key]:
            (FOLDER / f"removed-{gone.decode()}").touch()
    return b""


def container_call(method, request):
    if method == "CreateContainer":
        key = new_id(request)
        log = pathlib.Path(part(request, 3, 3).decode(), part(request, 2, 11).decode())
        containers[key] = {"sandbox": part(request, 1), "config": part(request, 2), "state": 0,
                           "started": 0, "log": log}
        return field(1, key)
    if method == "ListContainers":
        return b"".join(
            field(1, field(1, key) + field(2, one["sandbox"]) + field(3, part(one["config"], 1))
                  + field(6, one["state"])
                  + b"".join(field(8, label) for label in fields(one["config"])[9]))
            for key, one in present(containers, 9, fields(part(request, 1)).get(4, [])).items())
    if method == "ContainerStatus":
        return container_status(request)
    if method == "ExecSync" and part(request, 2) == b"hang" and not IS_DOCKER:
        return field(2, b"command timed out") + field(3, (1 << 64) - 1)
    if method == "StartContainer":
        start_container(request)
    elif method == "StopContainer":
        find(request)["state"] = 2
    elif method == "RemoveContainer":
        find(request)
        del containers[part(request, 1)]
    elif method == "ReopenContainerLog" and IS_DOCKER:
        raise Failure("docker does not support reopening container log files")
    return b""


def answer(method, request):
    is_down = (FOLDER / "down").exists()
    if method == "Status":
        has_network = any(FOLDER.glob("cni/*"))
        return field(1, condition(b"RuntimeReady", not is_down, b"failed to get docker version")
                     + condition(b"NetworkReady", has_network, b"cni config uninitialized"))
    if is_down and method == "ExecSync":
        raise Failure("cannot connect to the Docker daemon. Is 'docker daemon' running on this"
                      " host?: dial unix /var/run/docker.sock: connect: no such file or directory")
    if is_down:
        raise Failure("Cannot connect to the Docker daemon at unix:///var/run/docker.sock."
                      " Is the docker daemon running?")
    if method == "Version":
        return field(2, NAME.encode()) + field(3, b"1.0")
    if method == "RuntimeConfig":
        if IS_DOCKER:
            raise Failure("unknown method RuntimeConfig", grpc.StatusCode.UNIMPLEMENTED)
        return field(1, field(1, int((FOLDER / "driver").read_text())))
    if method == "ImageStatus":
        return image_status(part(request, 1, 1))
    if method == "ListImages" and IS_DOCKER:
        return field(1, field(1, b"sha256:2") + field(2, b"shop:1") + field(3, DIGEST))
    if "Sandbox" in method:
        return sandbox_call(method, request)
    return container_call(method, request)


class Handler(grpc.GenericRpcHandler):
    def service(self, details):
        method = details.method.rsplit("/", 1)[1]

        def call(request, context):
            with open(FOLDER / "calls", "a") as calls:
                calls.write(f"{method} {request.hex()}\n")
            try:
                return answer(method, request)
            except Failure as failure:
                context.abort(failure.code, str(failure))
        return grpc.unary_unary_rpc_method_handler(call)


server = grpc.server(ThreadPoolExecutor(1), handlers=[Handler()])
server.add_insecure_port(f"unix://{FOLDER}/cri.sock")
server.start()
server.wait_for_termination()
