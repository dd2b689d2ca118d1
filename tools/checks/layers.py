"""Checks that every module under Sources imports only modules of lower layers."""

import re
from collections.abc import Iterator
from pathlib import Path

# From the bottom up. C modules contain no Swift, so they are below all of these.
LAYERS = [
    "Basics RE2",
    "Raft LMDB Documents Bolt Host",
    "WriteAheadLog Keyspace",
    "ReplicaCore Backup",
    "HTTP EtcdMessages",
    "Replica Streams",
    "Store",
    "EtcdAPI PKI Views CRI",
    "Objects",
    "CEL",
    "CustomSchemas",
    "Kinds FieldManagement",
    "ObjectCache NodeResources",
    "Admission PodModel",
    "CustomResources",
    "Access NodeGate Informers History Joining",
    "DynamicAdmission Fairness",
    # Plugins share one layer, so none can import another.
    "APIServer Controllers Scheduler NodeAgent ServiceProxy ClusterDNS Ingress Dashboard",
    "MartletStore MartletPlugin",
    "Cluster",
    "CLI",
    "martlet",
]
LAYER = {module: number for number, line in enumerate(LAYERS) for module in line.split()}
IMPORT = re.compile(
    r"(?m)^ *(?:@\S+ )*(?:(?:public|package|internal|fileprivate|private) )?"
    r"import (?:[a-z]+ )?(\w+)")


def layer_violations(source: Path) -> Iterator[str]:
    """`source` is a Swift file at Sources/GROUP/MODULE/..."""
    module = source.parts[:3][-1]
    if module not in LAYER:
        yield f"{source}: module {module} is not listed in tools/checks/layers.py"
        return
    for imported in IMPORT.findall(source.read_text()):
        if LAYER.get(imported, -1) >= LAYER[module]:
            yield f"{source}: {module} imports {imported}, which is not in a lower layer"
