"""Checks that every module under Sources is in its folder and imports only lower layers."""

import re
from collections.abc import Iterator
from pathlib import Path

# C modules contain no Swift, so they are not listed.
FOLDERS = {
    "Support": "Basics Host Documents ConfigFiles Disks BuiltInFiles TimeZones RE2 HTTP Streams "
               "PKI WebTokens",
    "Storage": "Store RemoteStore LocalStore Raft LMDB WriteAheadLog Keyspace ReplicaCore Replica "
               "Backup",
    "Etcd": "Bolt EtcdMessages EtcdAPI",
    "Kubernetes/Model": "Views Objects CEL CustomSchemas PodRules GatewayKinds Kinds Migration "
                        "ClusterMutants",
    "Kubernetes/Writes": "FieldManagement Journal Pipeline Admission DynamicAdmission "
                         "CustomResources Rewinding History",
    "Kubernetes/Access": "Identity Tokens SignIn RBAC Audit Encryption Fairness GateCalls "
                         "NodeGate KubernetesClient",
    "Kubernetes/PluginKit": "ObjectCache HostState PluginSettings AddressRecords ClusterView "
                            "Reconciling",
    "Plugins": "APIServer Controllers Scheduler ServiceProxy ClusterDNS Ingress Addresses "
               "Dashboard",
    "Plugins/NodeAgent": "WireMessages Resources AgentCore CRIClient PodRuntime Volumes CRI "
                         "ProcessRuntime DriverClient CSI Devices NodeAgent",
    "Sandbox": "Sandbox Planning",
    "Libraries": "MartletStore MartletPlugin MartletTesting",
    "Programs": "Supervisor Settings Joining Recovery ManifestFolder Housekeeping Server "
                "Maintenance CLI martlet",
}
# From the bottom up.
LAYERS = [
    "Basics RE2 ClusterMutants",
    "Host Documents Store Raft LMDB Bolt HTTP PKI",
    "ConfigFiles Disks WireMessages BuiltInFiles WebTokens",
    "TimeZones",
    "WriteAheadLog Keyspace EtcdMessages Streams Views",
    "ReplicaCore Backup RemoteStore KubernetesClient",
    "Replica",
    "LocalStore",
    "EtcdAPI Objects",
    "CEL PodRules GatewayKinds Identity Journal FieldManagement",
    "CustomSchemas",
    "Kinds",
    "ObjectCache HostState PluginSettings AddressRecords Audit Encryption Migration Rewinding",
    "Pipeline GateCalls ClusterView",
    "Admission CustomResources Tokens SignIn Fairness",
    "RBAC",
    "DynamicAdmission",
    "Reconciling NodeGate History",
    "Resources CRIClient",
    "AgentCore",
    "PodRuntime",
    "Volumes DriverClient",
    "CSI Devices CRI ProcessRuntime",
    # Plugins share one layer, so none can import another.
    "APIServer Controllers Scheduler NodeAgent ServiceProxy ClusterDNS Ingress Addresses Dashboard",
    "MartletStore MartletPlugin Supervisor Sandbox",
    "MartletTesting Planning Settings",
    "Joining",
    "Recovery ManifestFolder",
    "Housekeeping",
    "Server",
    "Maintenance",
    "CLI",
    "martlet",
]
# What only a process with a replica needs. Everything else works through the Store protocol.
ENGINE = {"Raft", "LMDB", "WriteAheadLog", "Keyspace", "ReplicaCore", "Replica", "Backup",
          "LocalStore", "EtcdAPI"}
# The dashboard lists the replica's backups.
ENGINE_USERS = ENGINE | {"Dashboard", "MartletStore", "Sandbox", *FOLDERS["Programs"].split()}

FOLDER = {module: folder for folder, line in FOLDERS.items() for module in line.split()}
LAYER = {module: number for number, line in enumerate(LAYERS) for module in line.split()}
IMPORT = re.compile(
    r"(?m)^ *(?:@\S+ )*(?:(?:public|package|internal|fileprivate|private) )?"
    r"import (?:[a-z]+ )?([A-Z_]\w*)")


def layer_violations(source: Path) -> Iterator[str]:
    """`source` is a Swift file at Sources/FOLDER/MODULE/..., where FOLDER has one or two parts."""
    depth = 3 if "/".join(source.parts[1:3]) in FOLDERS else 2
    folder, module = "/".join(source.parts[1:depth]), source.parts[:depth + 1][-1]
    if module not in LAYER or FOLDER.get(module) != folder:
        yield f"{source}: module {module} is not listed under {folder} in tools/checks/layers.py"
        return
    for imported in IMPORT.findall(source.read_text()):
        if LAYER.get(imported, -1) >= LAYER[module]:
            yield f"{source}: {module} imports {imported}, which is not in a lower layer"
        elif imported in ENGINE and module not in ENGINE_USERS:
            yield f"{source}: {module} imports {imported}, which is part of the storage engine"
        elif module == "Settings" and FOLDER.get(imported, "").startswith("Plugins"):
            yield f"{source}: Settings imports {imported}; what they share is in PluginSettings"
        elif FOLDER.get(imported) == "Plugins/NodeAgent" and folder == "Plugins":
            yield f"{source}: {module} imports {imported}, which is part of another plugin"
