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
    KernelState Keyspace KubernetesClient LMDB LocalStore RemoteStore Replica Stalls Streams
    Supervisor
    """.split())
# What a pure module may take from those by name, because it works in memory alone.
VALUES = frozenset("""
    Glibc.memchr Host.CommandError Host.HostError NIOCore.ByteBuffer NIOCore.ByteBufferAllocator
    HTTP.ClientTLS HTTP.HTTPClientRequest HTTP.HTTPHeaders HTTP.HTTPRequestHead
    HTTP.TLSCertificate HTTP.TrustRoots Streams.DialRule Streams.ServerURL
    Supervisor.ChildRole Supervisor.Notice Supervisor.Obstacle Supervisor.Remedy
    NIOSSL.NIOSSLCertificate NIOSSL.NIOSSLCertificateSource NIOSSL.NIOSSLContext
    NIOSSL.NIOSSLPassphraseSetter NIOSSL.NIOSSLPrivateKey NIOSSL.NIOSSLPrivateKeySource
    NIOSSL.TLSConfiguration NIOSSL._SubjectAlternativeName
    """.split())

WITHOUT_PLUGINS = ("Credentials", "EtcdMember", "Inspection", "martlet-dump")
NOT_FOR_BACKUPS = ("APIServer", "CRI", "Ingress", "ServiceProxy")


def folder(module: Target) -> str:
    return module.path.parts[1]


def plugin(module: Target) -> str | None:
    return module.path.parts[2] if module.path.parts[:2] == ("Sources", "Plugins") else None


def is_engine(module: Target) -> bool:
    """What only a process with a replica needs. All else works through the Store protocol."""
    return module.name == "EtcdAPI" or (
        folder(module) == "Storage" and module.name not in ("Store", "RemoteStore"))


def may_use_engine(module: Target) -> bool:
    # The dashboard lists the replica's backups.
    return (is_engine(module) or folder(module) in ("Backups", "Hosts", "Programs")
            or module.name in ("Dashboard", "MartletStore", "Sandbox"))


def objection(module: Target, imported: Target) -> str | None:
    if imported.rank >= module.rank:
        return "which is not in a lower layer: Package.swift lists it later"
    if is_engine(imported) and not may_use_engine(module):
        return "which is part of the storage engine"
    # KernelState lies below the plugins that write to the kernel, and may import none of them.
    if plugin(module) and plugin(imported) not in (None, "KernelState", plugin(module)):
        return "which is part of another plugin"
    if plugin(imported) and module.name in ("HostFiles", "MartletPlugin", "MartletStore"):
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
    if module.name in WITHOUT_PLUGINS:
        return plugin(other) is not None
    if module.path.parts[:2] == ("Sources", "Backups"):
        return other.name in NOT_FOR_BACKUPS
    return module.name == "ReplicaCore" and other.name == "KeyspaceInspection"


def forbidden_dependencies(graph: Graph) -> Iterator[str]:
    """Names each declared import through which a module reaches one that it must do without."""
    for module in graph.values():
        for name in sorted(module.declared):
            if found := sorted(other for other in reachable(graph, name)
                               if is_out_of_reach(module, graph[other])):
                yield (f"Package.swift: {module.name} must not depend on {', '.join(found)},"
                       f" but does through {name}")
