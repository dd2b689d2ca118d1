"""Checks that every module under Sources is in Package.swift, and keeps to the rules of layers."""

import re
from collections.abc import Iterator
from pathlib import Path

from linting.graph import Graph, Target, owner, reachable

IMPORT = re.compile(
    r"(?m)^ *(?:@\S+ )*(?:(?:public|package|internal|fileprivate|private) )?"
    r"import (?:[a-z]+ )?([A-Z_]\w*)")
# The same, with the declaration that a scoped import names.
SCOPED_IMPORT = re.compile(IMPORT.pattern + r"(?:\.(\w+))?")
# A module of the manifest, after a comment that calls it pure.
PURE_MODULE = re.compile(r'//.*\bpure\b.*\n(?: *//.*\n)* *module\(\s*"(?:\w+/)*(\w+)"')

# The modules that give access to files, sockets, threads, programs or logs.
IO_MODULES = frozenset("""
    Dispatch Foundation FoundationEssentials Glibc Logging NIOCore NIOPosix NIOSSL NIOTLS
    Subprocess SystemPackage CLMDB CMartlet CNode Credentials Disks Host HTTP KernelRoutes
    KernelState Keyspace KubernetesClient LMDB LocalStore MemberFiles Processes RemoteStore Replica
    Stalls Streams Supervisor
    """.split())
# What a pure module may take from those by name, because it works in memory alone.
VALUES = frozenset("""
    Glibc.memchr Host.HostError NIOCore.ByteBuffer NIOCore.ByteBufferAllocator
    HTTP.ClientTLS HTTP.HTTPClientRequest HTTP.HTTPHeaders HTTP.HTTPRequestHead
    HTTP.TLSCertificate HTTP.TrustRoots Streams.DialRule Streams.ServerURL
    Supervisor.ChildRole Supervisor.Notice Supervisor.Obstacle Supervisor.Remedy
    NIOSSL.NIOSSLCertificate NIOSSL.NIOSSLCertificateSource NIOSSL.NIOSSLContext
    NIOSSL.NIOSSLPassphraseSetter NIOSSL.NIOSSLPrivateKey NIOSSL.NIOSSLPrivateKeySource
    NIOSSL.TLSConfiguration NIOSSL._SubjectAlternativeName
    """.split())

STORE = ("Support", "Storage", "Etcd")
# The folders of Sources, and those whose modules each may import. No folder up to Kubernetes
# names a higher one, so their modules cannot reach one indirectly either.
FOLDERS = {
    "Support": ("Support",),
    "Storage": STORE,
    "Etcd": STORE,
    "Kubernetes": (*STORE, "Kubernetes"),
    "Plugins": (*STORE, "Kubernetes", "Plugins"),
    "Libraries": (*STORE, "Kubernetes", "Plugins", "Libraries"),
    "Hosts": (*STORE, "Kubernetes", "Plugins", "Hosts"),
    "Programs": (*STORE, "Kubernetes", "Plugins", "Libraries", "Hosts", "Programs"),
}
# A plugin shares state with others only through the store. This is the code that it may share.
SHARED_CODE = {
    # It serves the routes of undo and `why`.
    "APIServer": "Diagnosis History Rewinding",
    # A restore writes objects as undo does, places volumes, and keeps addresses.
    "Backups": "Addresses AgentCore History PodRuntime Resources Rewinding Scheduler Volumes",
    "Ingress": "IngressRoutes",
    "NodeAgent": "KernelState",
    # It runs the others on a copy of the cluster.
    "Plan": "APIServer AgentCore Controllers Diagnosis History Resources Rewinding Scheduler"
            " ServiceProxy",
    "ServiceProxy": "KernelState",
    "Undo": "Diagnosis",
}
# What a module or a plugin must not depend on, not even indirectly.
OUT_OF_REACH = {
    "ReplicaCore": ("Sources/Storage/KeyspaceInspection",),
    # DNS only reads objects.
    "ClusterDNS": ("Sources/Kubernetes/Pipeline", "Sources/Kubernetes/PluginKit/Reconciling"),
    "Backups": ("Sources/Plugins/APIServer", "Sources/Plugins/NodeAgent/CRI",
                "Sources/Plugins/Network/Ingress", "Sources/Plugins/Network/ServiceProxy"),
    **dict.fromkeys(("Credentials", "HostFiles", "MartletPlugin", "MartletSimulation",
                     "MartletStore"), ("Sources/Plugins",)),
}
# All that `martlet dump` may reach of the plugins: the format of backups, and undo's pure core.
FOR_INSPECTION = ("BackupFiles", "Catalogue", "Rewinding")


def folder(module: Target) -> str:
    return module.path.parts[1]


def plugin(module: Target) -> str | None:
    """Each folder of Plugins is one plugin, except Network, which holds several."""
    if module.path.parts[:2] != ("Sources", "Plugins"):
        return None
    return module.name if module.path.parts[2] == "Network" else module.path.parts[2]


def is_engine(module: Target) -> bool:
    """What only a process with a replica needs. All else works through the Store protocol."""
    return folder(module) in ("Storage", "Etcd") and module.name not in (
        "EtcdMessages", "PluginCore", "RemoteStore", "Store")


def may_use_engine(module: Target) -> bool:
    # The dashboard lists the replica's backups, and the sandbox has a keyspace of its own.
    return (is_engine(module) or folder(module) in ("Hosts", "Programs")
            or plugin(module) == "Backups"
            or module.name in ("Dashboard", "MartletSimulation", "MartletStore", "Sandbox"))


def is_in_allowed_folder(module: Target, imported: Target) -> bool:
    # A backup holds a host's files. Maintenance examines a host with the server's own checks.
    return (folder(imported) in FOLDERS.get(folder(module), ())
            or (plugin(module), folder(imported)) == ("Backups", "Hosts")
            or (module.name, imported.name) in (("Maintenance", "Server"),
                                                ("MartletSimulation", "Simulator")))


def objection(module: Target, imported: Target) -> str | None:
    if imported.rank >= module.rank:
        return "which is not in a lower layer: Package.swift lists it later"
    if not is_in_allowed_folder(module, imported):
        return f"but {folder(module)} may import nothing of {folder(imported)}"
    if is_engine(imported) and not may_use_engine(module):
        return "which is part of the storage engine"
    own = plugin(module)
    if (own and plugin(imported) not in (None, own)
            and imported.name not in SHARED_CODE.get(own, "").split()):
        return "which is part of another plugin"
    if plugin(imported) and "Sources/Plugins" in OUT_OF_REACH.get(module.name, ()):
        return "a plugin; what they may share is in PluginParameters"
    return None


def layer_violations(source: Path, graph: Graph) -> Iterator[str]:
    module = owner(graph, source)
    if module is None:
        yield f"{source}: {source.parent} is not listed in Package.swift"
        return
    is_pure = module.name in PURE_MODULE.findall(Path("Package.swift").read_text())
    for name, declaration in SCOPED_IMPORT.findall(source.read_text()):
        if name in graph and (reason := objection(module, graph[name])):
            yield f"{source}: {module.name} imports {name}, {reason}"
        if is_pure and name in IO_MODULES and f"{name}.{declaration}" not in VALUES:
            yield (f"{source}: {module.name} is pure, but imports {name}, which does IO; import"
                   " only one of the VALUES in tools/linting/layers.py, by name")


def is_out_of_reach(module: Target, other: Target) -> bool:
    """Whether the module must not depend on the other one, not even indirectly."""
    if module.path.parts[0] == "Sources" and folder(module) in (*STORE, "Kubernetes"):
        if folder(other) not in FOLDERS[folder(module)]:
            return True
    if module.name in ("Inspection", "martlet-dump"):
        return plugin(other) is not None and other.name not in FOR_INSPECTION
    return any(map(other.path.is_relative_to, OUT_OF_REACH.get(plugin(module) or module.name, ())))


def forbidden_dependencies(graph: Graph) -> Iterator[str]:
    """Names each declared import through which a module reaches one that it must do without."""
    for module in graph.values():
        for name in sorted(module.declared):
            if found := sorted(other for other in reachable(graph, name)
                               if is_out_of_reach(module, graph[other])):
                yield (f"Package.swift: {module.name} must not depend on {', '.join(found)},"
                       f" but does through {name}")
