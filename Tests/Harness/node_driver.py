"""A small CSI driver, device plugin or DRA driver. It needs grpcio.

Usage: node_driver.py csi|device|dra NAME KUBELET-ROOT STATE-FOLDER

Each call is appended to STATE/NAME.calls. A file STATE/NAME.METHOD with the word `hang`, `crash`,
`garbage`, `huge`, `refuse`, `link` or `idle` makes that method misbehave.
"""

import json
import os
import pathlib
import stat
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
from wire import field, fields

KIND, NAME, ROOT = sys.argv[1:4]
STATE = pathlib.Path(sys.argv[4])
LABEL = NAME.replace("/", "_")


def text(number, value):
    return field(number, value.encode())


def first(message, number):
    return message.get(number, [b""])[0].decode()


def mapping(message, number):
    return {first(fields(entry), 1): first(fields(entry), 2) for entry in message.get(number, [])}


def entry(number, key, value):
    return field(number, text(1, key) + field(2, value))


def fault(method):
    path = STATE / f"{LABEL}.{method}"
    return path.read_text() if path.exists() else None


def record(method, **facts):
    with open(STATE / f"{LABEL}.calls", "a") as calls:
        calls.write(json.dumps({"method": method, **facts}) + "\n")


def bind(source, target):
    unbind(target)
    subprocess.run(["mount", "--bind", source, target], check=True)


def unbind(target):
    if f" {target} " in pathlib.Path("/proc/self/mountinfo").read_text():
        subprocess.run(["umount", target], check=True)


class Registrar:
    def GetInfo(self, _):
        kind, version = {"csi": ("CSIPlugin", "1.0.0"), "dra": ("DRAPlugin", "v1.DRAPlugin")}[KIND]
        endpoint = "/etc/passwd" if fault("GetInfo") == "link" else f"{ROOT}/plugins/{NAME}/d.sock"
        health = text(4, "v1alpha1.DRAResourceHealth") if KIND == "dra" else b""
        return text(1, kind) + text(2, NAME) + text(3, endpoint) + text(4, version) + health

    def NotifyRegistrationStatus(self, request):
        record("Registered" if 1 in request else "Refused", error=first(request, 2))


class Storage:
    """A volume is a folder of the state, or a device file with an unassigned major number."""

    def NodeGetInfo(self, _):
        return text(1, "id-1") + field(2, 3) + field(3, entry(1, f"{NAME}/zone", b"west"))

    def NodeGetCapabilities(self, _):
        return b"".join(field(1, field(1, field(1, kind))) for kind in (1, 2, 3))

    def NodeStageVolume(self, request):
        record("Stage", id=first(request, 1), attachment=mapping(request, 2),
               path=first(request, 3), secrets=mapping(request, 5))
        if 2 in fields(request[4][0]):
            folder = STATE / "volumes" / first(request, 1)
            folder.mkdir(parents=True, exist_ok=True)
            bind(folder, first(request, 3))

    def NodePublishVolume(self, request):
        target, capability = pathlib.Path(first(request, 4)), fields(request[5][0])
        flags = fields(capability.get(2, [b""])[0]).get(2, [])
        record("Publish", id=first(request, 1), path=str(target), context=mapping(request, 8),
               secrets=mapping(request, 7), flags=[flag.decode() for flag in flags])
        if fault("NodePublishVolume") == "link":
            if not target.is_symlink():
                target.symlink_to("/etc")
        elif 1 in capability:
            device = STATE / f"{first(request, 1)}.device"
            if not device.exists():
                os.mknod(device, stat.S_IFBLK | 0o600, os.makedev(240, 7))
            target.touch()
            bind(device, target)
        else:
            target.mkdir(exist_ok=True)
            if first(request, 3):
                bind(first(request, 3), target)
            else:
                (target / "word").write_text(mapping(request, 8).get("word", ""))

    def NodeUnpublishVolume(self, request):
        record("Unpublish", id=first(request, 1))
        if fault("NodeUnpublishVolume") != "idle":
            unbind(first(request, 2))
            if os.path.isfile(word := first(request, 2) + "/word"):
                os.unlink(word)

    def NodeUnstageVolume(self, request):
        record("Unstage", id=first(request, 1))
        unbind(first(request, 2))

    def NodeExpandVolume(self, request):
        record("Expand", id=first(request, 1), bytes=fields(request[3][0])[1][0])

    def NodeGetVolumeStats(self, _):
        return field(1, field(1, 600) + field(2, 1000) + field(3, 400) + field(4, 1))


class DevicePlugin:
    """Has the devices d0, d1 and d2. Those in the file STATE/NAME.broken are unhealthy."""

    def GetDevicePluginOptions(self, _):
        return field(1, 1) + field(2, 1)

    def watch(self, _, context):
        sent = None
        while context.is_active():
            broken = (fault("broken") or "").split()
            answer = b"".join(
                field(1, text(1, name) + text(2, "Unhealthy" if name in broken else "Healthy"))
                for name in ("d0", "d1", "d2"))
            if fault("ListAndWatch") == "huge":
                answer *= 400_000
            if answer != sent:
                yield (sent := answer)
            time.sleep(0.1)

    def GetPreferredAllocation(self, request):
        return field(1, b"".join(field(1, name) for name in fields(request[1][0])[1][::-1]))

    def Allocate(self, request):
        names = b",".join(fields(request[1][0])[1])
        record("Allocate", ids=names.decode())
        return field(1, entry(1, "WIDGETS", names)
                     + field(2, text(1, "/widget") + text(2, str(STATE)) + field(3, 1))
                     + field(3, text(1, "/dev/widget") + text(2, "/dev/zero") + text(3, "r")))

    def PreStartContainer(self, request):
        record("PreStart", ids=b",".join(request[1]).decode())


class ResourceDriver:
    """Gives each claim one CDI device, which shows the claim's name. It is unhealthy, with the
    text as the reason, while there is a file STATE/NAME.broken."""

    def watch(self, _, context):
        sent = None
        while context.is_active():
            problem = fault("broken")
            answer = field(1, field(1, text(1, "node-1") + text(2, "any"))
                           + field(2, 2 if problem else 1) + field(4, 600) + text(5, problem or ""))
            if answer != sent:
                yield (sent := answer)
            time.sleep(0.1)

    def NodePrepareResources(self, request):
        claim = fields(request[1][0])
        uid, name = first(claim, 2), first(claim, 3)
        record("Prepare", claim=name)
        edits = {"env": [f"CLAIM={name}"],
                 "deviceNodes": [{"path": "/dev/gadget", "hostPath": "/dev/zero"}]}
        pathlib.Path(f"/var/run/cdi/{uid}.json").write_text(json.dumps({
            "cdiVersion": "0.5.0", "kind": f"{NAME}/gadget",
            "devices": [{"name": "c" + uid, "containerEdits": edits}]}))
        device = text(2, "node-1") + text(3, "any") + text(4, f"{NAME}/gadget=c{uid}")
        return entry(1, uid, field(1, device))

    def NodeUnprepareResources(self, request):
        claim = fields(request[1][0])
        record("Unprepare", claim=first(claim, 3))
        pathlib.Path(f"/var/run/cdi/{first(claim, 2)}.json").unlink(missing_ok=True)
        return entry(1, first(claim, 2), b"")


def serve(folder, socket, service, handler):
    def method(name):
        def call(request, context):
            while fault(name) == "hang" and context.is_active():
                time.sleep(0.1)
            if not context.is_active():
                return b""
            if fault(name) == "crash":
                os._exit(1)
            if fault(name) == "refuse":
                context.abort(grpc.StatusCode.PERMISSION_DENIED, "refused")
            bad = {"garbage": b"\xff\xff\xff", "huge": field(9, bytes(5 << 20))}
            return bad.get(fault(name)) or getattr(handler, name)(fields(request)) or b""
        return grpc.unary_unary_rpc_method_handler(call)

    methods = {name: method(name) for name in dir(handler) if name[0].isupper()}
    if hasattr(handler, "watch"):
        stream = grpc.unary_stream_rpc_method_handler(handler.watch)
        methods["ListAndWatch"] = methods["NodeWatchResources"] = stream
    server = grpc.server(ThreadPoolExecutor(8))
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(name, methods)
                                     for name in (service, "v1alpha1.DRAResourceHealth")])
    os.makedirs(folder, exist_ok=True)
    # The whole path may be too long for a socket's address.
    server.add_insecure_port(f"unix:/proc/self/fd/{os.open(folder, os.O_RDONLY)}/{socket}")
    server.start()
    return server


def run_device_plugin():
    folder, socket = f"{ROOT}/device-plugins", LABEL + ".sock"
    kubelet = f"unix:/proc/self/fd/{os.open(folder, os.O_RDONLY)}/kubelet.sock"
    while True:
        server = serve(folder, socket, "v1beta1.DevicePlugin", DevicePlugin())
        with grpc.insecure_channel(kubelet) as channel:
            channel.unary_unary("/v1beta1.Registration/Register")(
                text(1, "v1beta1") + text(2, socket) + text(3, NAME), wait_for_ready=True)
        while os.path.exists(f"{folder}/{socket}"):
            time.sleep(0.1)
        server.stop(0).wait()


if KIND == "device":
    run_device_plugin()
SERVICES = {"csi": ("csi.v1.Node", Storage()),
            "dra": ("k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin", ResourceDriver())}
SERVERS = [serve(f"{ROOT}/plugins/{NAME}", "d.sock", *SERVICES[KIND]),
           serve(f"{ROOT}/plugins_registry", NAME + "-reg.sock", "pluginregistration.Registration",
                 Registrar())]
SERVERS[0].wait_for_termination()
