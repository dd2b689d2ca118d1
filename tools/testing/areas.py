"""The areas of the product. The table says which jobs cover each of them."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Area:
    # The end-to-end module that runs within every budget.
    story: str
    # How the paths of its files begin, below Sources.
    sources: str

    @property
    def prefixes(self) -> list[str]:
        return [f"Sources/{start}" for start in self.sources.split()]


AREAS: dict[str, Area] = {
    "store": Area(
        "test_etcdctl",
        "Libraries/MartletSimulation/ Support/CClockWatch/ Support/CTimer/ "
        "Storage/ Libraries/MartletStore/ Programs/Inspection/ Etcd/Housekeeping/ "
        "Programs/CLI/Store/ Support/Basics/ Support/Disks/ Support/CLMDB/ Support/CMartlet/ "
        "Support/CZlib/ Support/CZstd/ Support/CJemalloc/ Support/CRing/ Support/Watchdog/"),
    "etcd": Area(
        "test_etcd_tls",
        "Etcd/ Storage/RemoteStore/ Support/HTTP/ Support/CNGHTTP2/ "
        "Support/CCrypt/ Support/CTrust/"),
    "api": Area(
        "test_kubectl",
        "Plugins/APIServer/ Kubernetes/Model/ Kubernetes/Pipeline/Admission/ "
        "Kubernetes/Pipeline/CustomResources/ Kubernetes/Pipeline/DynamicAdmission/ "
        "Kubernetes/Pipeline/FieldManagement/ Kubernetes/Pipeline/Pipeline/ "
        "Kubernetes/PluginKit/ObjectCache/ Programs/Server/ControlPlane/ Support/HTTP/ "
        "Support/Documents/ Support/Streams/ Support/RE2/ Support/CRE2/ Support/CYAML/"),
    "access": Area(
        "test_access", "Kubernetes/Access/ Support/PKI/ Support/WebTokens/ Support/CTrust/"),
    "controllers": Area(
        "test_workloads",
        "Plugins/Controllers/ Plugins/Scheduler/ Kubernetes/PluginKit/ Libraries/MartletPlugin/ "
        "Programs/Server/Plugins/ Support/TimeZones/ Support/CCrashGuard/"),
    "agent": Area(
        "test_node_agent",
        "Plugins/NodeAgent/ Programs/martlet-shim/ Programs/Server/AgentProcess Support/CNode/ "
        "Support/CTOML/ "
        "Kubernetes/PluginKit/HostState/ Kubernetes/Access/NodeGate/ Kubernetes/Access/GateCalls/"),
    "network": Area(
        "test_services",
        "Plugins/Network/KernelState/ Plugins/Network/ServiceProxy/ Plugins/Network/ClusterDNS/ "
        "Plugins/Network/Addresses/ Programs/Server/Network/ "
        "Kubernetes/PluginKit/AddressRecords/ Kubernetes/PluginKit/NetworkBudget/ Support/CLDNS/ "
        "Kubernetes/PluginKit/NetworkFaults/ Kubernetes/PluginKit/KernelRoutes/"),
    "ingress": Area(
        "test_ingress",
        "Plugins/Network/Ingress Kubernetes/Model/GatewayKinds/ Support/CBatchIO/"),
    "history": Area(
        "test_rewind",
        "Plugins/Undo/History/ Kubernetes/Pipeline/Journal/ Plugins/Undo/Rewinding/ "
        "Programs/CLI/Kubernetes/"),
    "diagnosis": Area(
        "test_why",
        "Plugins/Why/Diagnosis/ Plugins/Undo/History/Why/ Plugins/Plan/ "
        "Libraries/MartletTesting/ Hosts/Health/Health/"),
    "backups": Area(
        "test_backup",
        "Plugins/Backups/ Storage/Backup/ Plugins/NodeAgent/Volumes/ Support/CSodium/ "
        "Support/CSQLite/ "
        "Kubernetes/Model/Migration/ Plugins/Undo/Rewinding/Parts/ "
        "Programs/CLI/Commands/Backup Programs/CLI/Commands/Volume"),
    "hosts": Area(
        "test_join",
        "Hosts/Membership/ Programs/Server/ Hosts/Configuration/SettingsSync/ Hosts/Credentials/ "
        "Hosts/Supervisor/Supervisor/ Hosts/Supervisor/Launcher/ Hosts/Configuration/HostPlan/ "
        "Support/Stalls/ Support/Processes/ Etcd/MemberFiles/ Etcd/ServerOptions/ Hosts/Health/ "
        "Kubernetes/PluginKit/ClusterSettings/ Support/Host/"),
    "commands": Area(
        "test_named_clusters",
        "Programs/CLI/ Programs/martlet/ Hosts/Configuration/HostFiles/ Hosts/Migrations/ "
        "Hosts/Supervisor/ Hosts/Configuration/HostPlan/ Hosts/Configuration/Configuration/ "
        "Support/CBlockingCalls/"),
    "dashboard": Area("test_dashboard", "Plugins/Dashboard/"),
}


def prefixes(covers: tuple[str, ...]) -> tuple[str, ...]:
    """How the paths begin that a row of the table covers."""
    return tuple(start for word in covers
                 for start in (AREAS[word].prefixes if word in AREAS else [word]))
