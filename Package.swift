// swift-tools-version: 6.2
import PackageDescription

/// Bugs to put back, for `tools/mutants` alone; no other build has them
/// (docs/internals/mutants.md).
let mutants: [SwiftSetting] =
    Context.environment["MARTLET_MUTANTS"] == "1" ? [.define("MUTANTS")] : []

/// The modules that `tools/fuzz` instruments for libFuzzer and AddressSanitizer.
let fuzzed: [String] =
    Context.environment["MARTLET_FUZZED"]?.split(separator: ",").map(String.init) ?? []

/// For speed: docs/internals/decisions/0012-compiler-flags.md. `tools/mutants` builds without, and
/// so with the checks of exclusive access at run time.
let isFast = Context.environment["MARTLET_MUTANTS"] != "1"
let fast: [SwiftSetting] =
    isFast
    ? [
        .unsafeFlags(
            ["-cross-module-optimization", "-enforce-exclusivity=unchecked"],
            .when(configuration: .release))
    ] : []

/// Settings of every Swift target: Swift 6 mode, and warnings are errors.
let house: [SwiftSetting] =
    [
        .swiftLanguageMode(.v6),
        .strictMemorySafety(),
        .treatAllWarnings(as: .error),
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("InternalImportsByDefault"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    ] + mutants + fast

/// The Swift runtime stands within the program: its calls cost less, and the program runs where no
/// toolchain is (docs/internals/decisions/0014-static-runtime.md). The compiler does not name all
/// that Foundation needs then.
let standalone: [LinkerSetting] = [
    .unsafeFlags([
        "-static-stdlib", "-use-ld=lld", "-lCoreFoundation", "-l_FoundationICU",
        "-l_FoundationCShims", "-l_FoundationCollections", "-lswiftDispatch", "-ldispatch",
        "-lBlocksRuntime", "-lm", "-lstdc++",
        // So that huge pages can map the code: docs/internals/decisions/0012-compiler-flags.md.
        "-Xlinker", "-zmax-page-size=0x200000",
    ])
]

// Products of the packages that we depend on.
let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioEmbedded: Target.Dependency = .product(name: "NIOEmbedded", package: "swift-nio")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioWebSocket: Target.Dependency = .product(name: "NIOWebSocket", package: "swift-nio")
let nioTLS: Target.Dependency = .product(name: "NIOTLS", package: "swift-nio")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let x509: Target.Dependency = .product(name: "X509", package: "swift-certificates")
let asn1: Target.Dependency = .product(name: "SwiftASN1", package: "swift-asn1")
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let cryptoExtras: Target.Dependency = .product(name: "CryptoExtras", package: "swift-crypto")
let jwt: Target.Dependency = .product(name: "JWTKit", package: "jwt-kit")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let subprocess: Target.Dependency = .product(name: "Subprocess", package: "swift-subprocess")
let systemPackage: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let arguments: Target.Dependency = .product(
    name: "ArgumentParser", package: "swift-argument-parser")

/// The modules by folder of `Sources` (docs/internals/architecture.md). Every target names what it
/// imports, which `tools/tidy` checks.
let layers: KeyValuePairs<String, KeyValuePairs<String, [Target.Dependency]>> = [
    "Support": [
        "Basics": ["CMartlet", logging],
        "Host": ["Basics", "CHost", "CMartlet", subprocess, systemPackage],
        "Documents": ["Basics", "CYAML"],
        "ConfigFiles": ["Basics", "Documents", "Host"],
        "Disks": ["Basics", "Host"],
        "BuiltInFiles": ["Basics", "CBuiltIn", "Host"],
        "TimeZones": ["Basics", "BuiltInFiles", "Host"],
        "RE2": ["CRE2"],
        "HTTP": [
            "Basics", "CNGHTTP2", "CTrust", "CZlib", logging, nioCore, nioHTTP1, nioPosix, nioSSL,
            nioTLS,
        ],
        "Streams": [
            "Basics", "CMartlet", "CZlib", "Documents", "HTTP", crypto, nioCore, nioHTTP1, nioPosix,
            nioSSL, nioWebSocket,
        ],
        "PKI": ["Basics", asn1, crypto, x509],
        "WebTokens": ["Basics", "Documents", crypto, cryptoExtras, jwt],
    ],
    "Storage": [
        "Store": ["Basics"],
        "RemoteStore": ["Basics", "Documents", "EtcdMessages", "HTTP", "Store", nioCore],
        "LocalStore": ["Basics", "HTTP", "Keyspace", "Replica", "ReplicaCore"],
        "Raft": ["Basics"],
        "LMDB": ["Basics", "CLMDB"],
        "WriteAheadLog": ["Basics", "Raft"],
        "Keyspace": [
            "Basics", "CMartlet", "CZlib", "CZstd", "Disks", "Host", "LMDB", "Store", heap,
        ],
        "ReplicaCore": ["Basics", "Disks", "Host", "Keyspace", "Raft", "WriteAheadLog"],
        "Replica": [
            "Basics", "CMartlet", "Disks", "HTTP", "Keyspace", "Raft", "ReplicaCore",
            "WriteAheadLog", logging, nioCore, nioPosix, nioSSL, nioTLS,
        ],
        "Backup": [
            "Basics", "CBackup", "Disks", "Documents", "Host", "Keyspace", "Raft", "WriteAheadLog",
        ],
    ],
    "Etcd": [
        "Bolt": ["Basics"],
        "EtcdMessages": ["Basics", "Documents", "Store"],
        "EtcdAPI": [
            "Basics", "Bolt", "CCrypt", "Documents", "EtcdMessages", "HTTP", "Host", "Keyspace",
            "LocalStore", "ReplicaCore", "Store", "WebTokens", asn1, crypto, nioCore, nioPosix,
            x509,
        ],
    ],
    "Kubernetes/Model": [
        "ClusterMutants": [],
        "Views": ["Basics", "Documents"],
        "Objects": ["Basics", "Documents", "Store", "Views"],
        "CEL": ["Basics", "Documents", "Objects", "RE2", "TimeZones"],
        "CustomSchemas": ["Basics", "CEL", "Documents", "Objects", "RE2"],
        "PodRules": ["Documents", "Objects", "Views"],
        "GatewayKinds": ["Documents", "Objects"],
        "Kinds": [
            "Basics", "CEL", "CustomSchemas", "Documents", "Objects", "PodRules", "Store",
            "TimeZones", "Views", asn1, crypto, x509,
        ],
        "Migration": [
            "Basics", "CSodium", "ConfigFiles", "Documents", "Kinds", "Objects", "Store", "Views",
            crypto, cryptoExtras,
        ],
    ],
    "Kubernetes/Writes": [
        "FieldManagement": ["Basics", "Documents", "Objects"],
        "Journal": ["Basics", "Documents", "Store"],
        "Pipeline": [
            "Basics", "ClusterMutants", "Documents", "FieldManagement", "HTTP", "Identity",
            "Journal", "Kinds", "ObjectCache", "Objects", "PodRules", "Store", "Streams", "Views",
        ],
        "Admission": [
            "Basics", "Documents", "HostState", "Identity", "Kinds", "ObjectCache", "Objects",
            "Pipeline", "PodRules", "Store", "Views",
        ],
        "DynamicAdmission": [
            "Admission", "Basics", "CEL", "Documents", "FieldManagement", "Identity", "Kinds",
            "ObjectCache", "Objects", "Pipeline", "RBAC", "Store", "Streams", "Views", logging,
            nioCore, nioPosix,
        ],
        "CustomResources": [
            "Basics", "CustomSchemas", "Documents", "Kinds", "ObjectCache", "Objects", "Pipeline",
            "Store", "Streams", logging,
        ],
        "Rewinding": ["Basics", "Documents", "FieldManagement", "Kinds", "Objects"],
        "History": [
            "Basics", "CustomResources", "Documents", "FieldManagement", "Host", "Identity",
            "Journal", "Kinds", "ObjectCache", "Objects", "Pipeline", "Rewinding", "Store",
        ],
    ],
    "Kubernetes/Access": [
        "Identity": ["Basics", "Documents", "Objects", "Views"],
        "Tokens": [
            "Basics", "Documents", "Identity", "Kinds", "ObjectCache", "Objects", "Pipeline",
            "Views", "WebTokens", crypto,
        ],
        "SignIn": [
            "Basics", "CEL", "ConfigFiles", "Documents", "HTTP", "Host", "Identity", "Objects",
            "Streams", "WebTokens", crypto, logging, nioCore, nioPosix, nioSSL,
        ],
        "RBAC": [
            "Basics", "Documents", "Identity", "Kinds", "ObjectCache", "Objects", "PKI", "Pipeline",
            "PodRules", "Store", "Tokens", "Views",
        ],
        "Audit": ["Basics", "Documents", "Host", "Identity", "Objects", logging],
        "Encryption": ["Basics", "Documents", "Kinds", "Objects", "Store", crypto],
        "Fairness": [
            "Basics", "Documents", "Identity", "Kinds", "ObjectCache", "Objects", "Views",
        ],
        "KubernetesClient": ["Basics", "Documents", "HTTP", "Streams", nioCore],
        "GateCalls": [
            "Basics", "Documents", "EtcdMessages", "HTTP", "Kinds", "ObjectCache", "Objects",
            "RemoteStore", "Store", nioCore,
        ],
        "NodeGate": [
            "AddressRecords", "Basics", "Documents", "GateCalls", "GatewayKinds", "Identity",
            "Journal", "Kinds", "ObjectCache", "Objects", "Pipeline", "PodRules", "Store", "Views",
        ],
    ],
    "Kubernetes/PluginKit": [
        "ObjectCache": ["Basics", "Documents", "Kinds", "Objects", "Store", logging],
        "HostState": [
            "Basics", "Documents", "GatewayKinds", "Host", "Kinds", "Objects", "Store", "Views",
            crypto, logging,
        ],
        "AddressRecords": ["Basics", "Documents", "Kinds", "Objects", "Store"],
        "PluginSettings": ["Basics", "Kinds"],
        "ClusterView": [
            "Basics", "ClusterMutants", "Documents", "Kinds", "ObjectCache", "Objects", "Store",
            "Views", logging,
        ],
        "Reconciling": [
            "Basics", "CCrashGuard", "ClusterMutants", "ClusterView", "CustomResources",
            "Documents", "DynamicAdmission", "Host", "Identity", "Journal", "Kinds", "ObjectCache",
            "Objects", "Pipeline", "Store", "Streams", deque, heap, logging,
        ],
    ],
    "Plugins": [
        "APIServer": [
            "Admission", "Audit", "Basics", "ClusterMutants", "CustomResources", "Documents",
            "DynamicAdmission", "Fairness", "FieldManagement", "GateCalls", "HTTP", "History",
            "HostState", "Identity", "Journal", "Kinds", "ObjectCache", "Objects", "Pipeline",
            "RBAC", "Store", "Streams", "Tokens", "Views", crypto, logging, nioCore, nioPosix,
        ],
        "Controllers": [
            "AddressRecords", "Basics", "ClusterMutants", "ClusterView", "Documents", "HostState",
            "Identity", "Kinds", "ObjectCache", "Objects", "PKI", "Pipeline", "PluginSettings",
            "PodRules", "RBAC", "Reconciling", "Store", "Tokens", "Views", logging,
        ],
        "Scheduler": [
            "Basics", "CEL", "ClusterMutants", "ClusterView", "ConfigFiles", "Documents", "HTTP",
            "Host", "Kinds", "ObjectCache", "Objects", "PodRules", "Reconciling", "Store",
            "Streams", "Views", logging, nioCore, nioPosix,
        ],
        "ServiceProxy": [
            "AddressRecords", "Basics", "ClusterMutants", "ClusterView", "Documents", "HTTP",
            "Host", "HostState", "Kinds", "ObjectCache", "Objects", "PluginSettings", "Reconciling",
            "Store", "Views", crypto, logging, nioCore, nioPosix,
        ],
        "Addresses": [
            "AddressRecords", "Basics", "Documents", "Host", "HostState", "Kinds", "ObjectCache",
            "Objects", "Reconciling", "Store", "Views", logging,
        ],
        "ClusterDNS": [
            "Basics", "CLDNS", "ClusterView", "Objects", "PluginSettings", "Views", logging,
            nioCore, nioPosix,
        ],
        "Ingress": [
            "AddressRecords", "Basics", "CCrypt", "ClusterView", "Documents", "GatewayKinds",
            "HTTP", "Kinds", "ObjectCache", "Objects", "PKI", "RE2", "Reconciling", "Store",
            "Streams", "Views", crypto, deque, logging, nioCore, nioHTTP1, nioPosix, nioSSL, nioTLS,
        ],
        "Dashboard": [
            "Backup", "Basics", "BuiltInFiles", "Documents", "HTTP", "Host", "Identity", "Keyspace",
            "Kinds", "Objects", "Pipeline", "SignIn", "Store", crypto,
        ],
    ],
    "Plugins/NodeAgent": [
        "Resources": [
            "Basics", "ConfigFiles", "Disks", "Documents", "Host", "Kinds", "Objects", "PodRules",
            "Views",
        ],
        "AgentCore": [
            "Basics", "ClusterMutants", "Documents", "Host", "HostState", "Kinds", "Objects",
            "PodRules", "Resources", "Store", "Views",
        ],
        "WireMessages": ["Basics", "Documents"],
        "CRIClient": ["Basics", "Documents", "HTTP", "WireMessages", nioCore],
        "PodRuntime": [
            "AgentCore", "Basics", "BuiltInFiles", "CMartlet", "CNode", "COverlay", "CRIClient",
            "Documents", "GateCalls", "Host", "HostState", "Kinds", "Objects", "PluginSettings",
            "Resources", "Store", "Streams", "Views", crypto, logging, nioCore, nioPosix,
        ],
        "Volumes": [
            "AgentCore", "Basics", "CMartlet", "CNode", "Documents", "Host", "Kinds", "ObjectCache",
            "Objects", "PodRules", "PodRuntime", "Reconciling", "Resources", "Views", logging,
        ],
        "DriverClient": [
            "AgentCore", "Basics", "CNode", "Documents", "HTTP", "Host", "HostState", "PodRuntime",
            "WireMessages", nioCore, nioPosix,
        ],
        "CSI": [
            "AgentCore", "Basics", "CMartlet", "Documents", "DriverClient", "HTTP", "Host", "Kinds",
            "Objects", "PodRuntime", "Resources", "Store", "Views", "Volumes",
        ],
        "Devices": [
            "AgentCore", "Basics", "ConfigFiles", "Documents", "DriverClient", "HTTP", "Host",
            "Kinds", "Objects", "PodRuntime", "Store", "Views", "WireMessages",
        ],
        "CRI": [
            "AgentCore", "Basics", "CMartlet", "CNode", "CRIClient", "Documents", "Host", "Objects",
            "PluginSettings", "PodRules", "PodRuntime", "Resources", "Streams", "Views", logging,
            nioCore, nioPosix,
        ],
        "ProcessRuntime": [
            "AgentCore", "Basics", "CMartlet", "Documents", "Host", "PluginSettings", "PodRuntime",
            "Resources", "Streams", "Views", "Volumes", nioCore, nioPosix,
        ],
        "NodeAgent": [
            "AgentCore", "Basics", "CMartlet", "CNode", "CSI", "Devices", "Disks", "Documents",
            "DriverClient", "GateCalls", "HTTP", "Host", "HostState", "Kinds", "KubernetesClient",
            "ObjectCache", "Objects", "PodRules", "PodRuntime", "Reconciling", "Resources", "Store",
            "Streams", "Views", "Volumes", "WebTokens", crypto, logging, nioCore, nioPosix,
        ],
    ],
    "Sandbox": [
        "Sandbox": [
            "APIServer", "Admission", "AgentCore", "Basics", "ClusterView", "Controllers",
            "CustomResources", "Documents", "DynamicAdmission", "Host", "HostState", "Identity",
            "Journal", "Keyspace", "Kinds", "NodeGate", "ObjectCache", "Objects", "Pipeline",
            "PluginSettings", "Reconciling", "Resources", "Scheduler", "ServiceProxy", "Store",
            "Views", heap, logging,
        ],
        "Planning": [
            "AgentCore", "Basics", "Controllers", "Documents", "History", "Identity", "Kinds",
            "ObjectCache", "Objects", "Pipeline", "PodRules", "Rewinding", "Sandbox", "Scheduler",
            "Store",
        ],
    ],
    "Libraries": [
        "MartletTesting": [
            "Controllers", "History", "Identity", "MartletPlugin", "ObjectCache", "Pipeline",
            "Sandbox",
        ],
        "MartletStore": [
            "Basics", "HTTP", "Host", "Keyspace", "LocalStore", "Raft", "Replica", "ReplicaCore",
            "Store", nioCore, nioPosix,
        ],
        "MartletPlugin": [
            "Admission", "Basics", "Documents", "DynamicAdmission", "HTTP", "Host", "Kinds",
            "KubernetesClient", "ObjectCache", "Objects", "Pipeline", "Reconciling", "RemoteStore",
            "Store", "Streams", "Views", logging, nioCore, nioPosix,
        ],
    ],
    "Programs": [
        "Supervisor": ["Basics", "CMartlet", "Documents", "Host", logging],
        "Settings": [
            "AddressRecords", "Audit", "Basics", "CMartlet", "ConfigFiles", "Documents", "HTTP",
            "Host", "Kinds", "Objects", "PKI", "PluginSettings", "ReplicaCore", "SignIn", "Store",
            "Supervisor", "Tokens", asn1, crypto, logging, nioCore, x509,
        ],
        "Joining": [
            "AddressRecords", "Addresses", "Basics", "CMartlet", "CRI", "Documents", "Encryption",
            "GateCalls", "GatewayKinds", "HTTP", "Host", "Identity", "Kinds", "KubernetesClient",
            "LocalStore", "ObjectCache", "Objects", "PKI", "Pipeline", "PluginSettings",
            "RemoteStore", "ReplicaCore", "ServiceProxy", "Settings", "Store", "Supervisor",
            "Tokens", "Views", asn1, crypto, logging, nioCore, nioPosix, x509,
        ],
        "Recovery": [
            "APIServer", "AgentCore", "Backup", "Basics", "Disks", "Documents", "Encryption",
            "EtcdAPI", "HTTP", "Host", "Identity", "Joining", "Journal", "Keyspace", "Kinds",
            "Migration", "Objects", "PodRuntime", "Raft", "Replica", "ReplicaCore", "Resources",
            "Settings", "Store", "Supervisor", "WriteAheadLog", logging, nioCore, nioPosix,
        ],
        "ManifestFolder": [
            "Basics", "Documents", "HTTP", "History", "Host", "Joining", "Objects", "Settings",
            "Supervisor",
        ],
        "Housekeeping": [
            "Basics", "Disks", "Documents", "EtcdAPI", "Host", "Keyspace", "LocalStore", "Recovery",
            "RemoteStore", "Replica", "ReplicaCore", "Settings", "Store", "Supervisor", logging,
        ],
        "Server": [
            "APIServer", "AddressRecords", "Addresses", "AgentCore", "Basics", "BuiltInFiles",
            "CMartlet", "CRI", "ClusterDNS", "ClusterView", "Controllers", "Dashboard", "Documents",
            "EtcdAPI", "EtcdMessages", "GateCalls", "HTTP", "History", "Host", "HostState",
            "Housekeeping", "Identity", "Ingress", "Joining", "Keyspace", "Kinds",
            "KubernetesClient", "LocalStore", "ManifestFolder", "MartletPlugin", "NodeAgent",
            "NodeGate", "ObjectCache", "Objects", "PKI", "Pipeline", "Planning", "PluginSettings",
            "PodRuntime", "ProcessRuntime", "RBAC", "Reconciling", "Recovery", "RemoteStore",
            "Replica", "ReplicaCore", "Resources", "Sandbox", "Scheduler", "ServiceProxy",
            "Settings", "SignIn", "Store", "Supervisor", "Tokens", "Views", logging, nioCore,
            nioPosix,
        ],
        "Maintenance": [
            "Basics", "CRI", "Documents", "HTTP", "Host", "Joining", "Keyspace", "Kinds",
            "KubernetesClient", "Objects", "PluginSettings", "PodRuntime", "Recovery",
            "RemoteStore", "Resources", "Server", "ServiceProxy", "Settings", "Store", "Supervisor",
            "Views", nioCore, nioPosix,
        ],
        "CLI": [
            "APIServer", "AddressRecords", "AgentCore", "Backup", "Basics", "CMartlet",
            "ClusterDNS", "ConfigFiles", "Disks", "Documents", "EtcdAPI", "EtcdMessages", "HTTP",
            "History", "Host", "Housekeeping", "Joining", "Keyspace", "KubernetesClient",
            "Maintenance", "ManifestFolder", "Objects", "PKI", "PluginSettings", "PodRuntime",
            "Recovery", "RemoteStore", "Replica", "ReplicaCore", "Resources", "Sandbox",
            "Scheduler", "Server", "ServiceProxy", "Settings", "SignIn", "Store", "Streams",
            "Supervisor", arguments, logging, nioCore, nioPosix,
        ],
    ],
]

/// The folders of `Tests`, without that suffix. Tests/EndToEnd drives the built programs instead.
let tests: KeyValuePairs<String, [Target.Dependency]> = [
    "Addresses": [
        "AddressRecords", "Addresses", "Basics", "ClusterView", "Documents", "HostState", "Kinds",
        "Objects", "Pipeline", "Reconciling", "Store",
    ],
    "APIServer": [
        "APIServer", "Audit", "Basics", "Documents", "GateCalls", "HTTP", "Host", "Identity",
        "Kinds", "ObjectCache", "Objects", "PKI", "RBAC", "SignIn", "Store", "TestSupport",
        "Tokens", crypto, cryptoExtras, logging, nioCore, nioPosix,
    ],
    "Admission": [
        "AddressRecords", "Admission", "Audit", "Basics", "Controllers", "Documents", "Encryption",
        "GateCalls", "GatewayKinds", "Host", "Identity", "Kinds", "NodeGate", "ObjectCache",
        "Objects", "Pipeline", "RBAC", "Reconciling", "Store", "TestSupport", "Tokens", "Views",
    ],
    "Backup": ["Backup", "Basics", "Keyspace", "Raft", "TestSupport", "WriteAheadLog"],
    "Basics": ["Basics"],
    "Bolt": ["Basics", "Bolt"],
    "CEL": ["Basics", "CEL", "Documents", "RE2"],
    "CLI": [
        "APIServer", "Admission", "Basics", "CLI", "Disks", "Documents", "HTTP", "Host",
        "Housekeeping", "Maintenance", "Pipeline", "ReplicaCore", "Server", "Settings", "SignIn",
        "Store", "Supervisor", "TestSupport",
    ],
    "ClusterDNS": ["Basics", "ClusterDNS", "Documents", "PluginSettings", "Views"],
    "ConfigFiles": ["Basics", "ConfigFiles", "Documents"],
    "Controllers": [
        "AddressRecords", "Admission", "Basics", "ClusterView", "Controllers", "Documents",
        "DynamicAdmission", "Host", "Identity", "Kinds", "ObjectCache", "Objects", "Pipeline",
        "PluginSettings", "Reconciling", "Scheduler", "Store", "TestSupport", "Tokens", "Views",
        logging,
    ],
    "CustomSchemas": ["CEL", "CustomSchemas", "Documents", "Objects"],
    "Dashboard": ["Basics", "Dashboard", "Identity", "TestSupport"],
    "Disks": ["Basics", "Disks", "Host", "TestSupport"],
    "Documents": ["Basics", "Documents"],
    "EtcdAPI": [
        "Basics", "Bolt", "Documents", "EtcdAPI", "EtcdMessages", "HTTP", "Host", "Keyspace",
        "LocalStore", "PKI", "RemoteStore", "ReplicaCore", "Store", "TestSupport", crypto,
        cryptoExtras, nioCore, nioPosix,
    ],
    "EtcdMessages": ["Basics", "Documents", "EtcdMessages", "Keyspace"],
    "ExtremeValues": [
        "Admission", "AgentCore", "Basics", "Controllers", "Documents", "Host", "Identity", "Kinds",
        "ObjectCache", "Objects", "Pipeline", "PluginSettings", "Reconciling", "Resources",
        "Scheduler", "Store", "TestSupport",
    ],
    "Fairness": ["Basics", "Fairness", "Identity"],
    "FieldManagement": ["Basics", "Documents", "FieldManagement", "Kinds", "Objects"],
    "FuzzTargets": ["Basics", "FuzzTargets", "NetworkFuzzTargets", "ObjectFuzzTargets"],
    "HTTP": ["Basics", "HTTP", "PKI", "TestSupport", logging, nioCore, nioPosix],
    "History": [
        "Basics", "Documents", "History", "Identity", "Journal", "Objects", "Pipeline", "Rewinding",
        "Store",
    ],
    "HostState": [
        "Basics", "Documents", "Host", "HostState", "Kinds", "Objects", "Store", "TestSupport",
        "Views", logging,
    ],
    "Host": ["Basics", "Host"],
    "Ingress": [
        "AddressRecords", "Basics", "Documents", "GatewayKinds", "HTTP", "Ingress", "Kinds",
        "ObjectCache", "Objects", "PKI", "Pipeline", "Reconciling", "Store", "Streams", "Views",
        nioCore, nioEmbedded, nioHTTP1, nioPosix,
    ],
    "Joining": ["Basics", "Host", "Joining", "PKI", "Settings", "Supervisor", "TestSupport"],
    "Keyspace": ["Basics", "Disks", "Host", "Keyspace", "LMDB", "Store", "TestSupport"],
    "Kinds": ["Basics", "Documents", "Kinds", "Objects", "PodRules", "Views"],
    "KubernetesClient": ["Basics", "Documents", "HTTP", "KubernetesClient", nioCore, nioPosix],
    "LMDB": ["Basics", "LMDB"],
    "ManifestFolder": ["Basics", "Host", "ManifestFolder", "Settings"],
    "MartletStore": ["Basics", "Host", "MartletStore", "PKI", "TestSupport"],
    "Migration": ["Basics", "Documents", "Migration", "Objects", crypto, cryptoExtras],
    "NodeAgent": [
        "AgentCore", "Basics", "CRI", "CRIClient", "CSI", "Devices", "Disks", "Documents",
        "DriverClient", "HTTP", "Host", "Kinds", "NodeAgent", "Objects", "PluginSettings",
        "PodRules", "PodRuntime", "ProcessRuntime", "Resources", "Store", "Streams", "Views",
        "Volumes", "WireMessages", nioCore, nioPosix,
    ],
    "ObjectCache": [
        "Basics", "Documents", "Kinds", "ObjectCache", "Objects", "Reconciling", "Store",
        "TestSupport",
    ],
    "Objects": ["Basics", "Documents", "Kinds", "Objects", "Store", "Views"],
    "PKI": ["Basics", "PKI"],
    "RE2": ["RE2"],
    "Raft": ["Basics", "Raft"],
    "Reconciling": ["Basics", "Documents", "Kinds", "Objects", "Reconciling", "Store"],
    "Recovery": [
        "Backup", "Basics", "Documents", "Host", "Joining", "Keyspace", "Recovery", "ReplicaCore",
        "Settings", "Store", "TestSupport",
    ],
    "ReplicaCore": [
        "Basics", "Disks", "Keyspace", "Raft", "ReplicaCore", "Store", "TestSupport",
        "WriteAheadLog",
    ],
    "Replica": [
        "Basics", "HTTP", "Keyspace", "LMDB", "LocalStore", "PKI", "Raft", "Replica", "ReplicaCore",
        "Store", "TestSupport", "WriteAheadLog", nioCore, nioPosix,
    ],
    "Rewinding": ["Basics", "Documents", "Kinds", "Objects", "Rewinding"],
    "Sandbox": [
        "Basics", "Documents", "History", "Kinds", "MartletPlugin", "MartletTesting", "Objects",
        "Planning", "Sandbox",
    ],
    "Scheduler": ["Basics", "Documents", "Kinds", "Objects", "Reconciling", "Scheduler", "Store"],
    "ServiceProxy": [
        "Basics", "Documents", "HostState", "Kinds", "Objects", "Reconciling", "ServiceProxy",
        "Views",
    ],
    "Settings": ["Host", "PluginSettings", "Settings", "TestSupport"],
    "Simulator": ["Basics", "Keyspace", "Raft", "ReplicaCore", "Simulator", "WriteAheadLog"],
    "StoreJudgement": ["Basics", "Keyspace", "Simulator", "Store", "StoreJudgement"],
    "Streams": ["Basics", "HTTP", "PKI", "Streams", nioCore, nioPosix],
    "TimeZones": ["Basics", "Host", "TimeZones"],
    "WebTokens": ["Basics", "Documents", "WebTokens"],
    "WriteAheadLog": ["Basics", "Raft", "WriteAheadLog"],
]

/// The programs, and the libraries that only they and the tests use.
let tools: [Target] = [
    program("martlet", "Sources/Programs/martlet", ["CJemalloc", "CLI"], isStandalone: true),
    library("TestSupport", "Tests/TestSupport", ["Basics", "Keyspace", "LocalStore", "Store"]),
    library(
        "NetworkFuzzTargets", "fuzz/NetworkFuzzTargets",
        ["Basics", "ClusterDNS", "Ingress", "Streams", nioCore]),
    library(
        "ObjectFuzzTargets", "fuzz/ObjectFuzzTargets",
        ["Basics", "CEL", "Documents", "FieldManagement", "Objects"]),
    library(
        "Simulator", "fuzz/Simulator",
        ["Basics", "Disks", "Keyspace", "LMDB", "Raft", "ReplicaCore", "WriteAheadLog"]),
    library(
        "ClusterSimulator", "fuzz/ClusterSimulator",
        [
            "AgentCore", "Basics", "Controllers", "Documents", "History", "HostState", "Identity",
            "Journal", "Kinds", "ObjectCache", "Objects", "Pipeline", "Planning", "Reconciling",
            "Sandbox", "ServiceProxy", "Store",
        ]),
    program(
        "cluster-fuzz", "fuzz/cluster-fuzz",
        [
            "Basics", "CJemalloc", "ClusterMutants", "ClusterSimulator", "Host", "Rewinding",
            arguments,
        ],
        isStandalone: true),
    library(
        "FuzzTargets", "fuzz/Targets",
        [
            "Backup", "Basics", "Bolt", "Documents", "EtcdMessages", "Keyspace", "LMDB", "Raft",
            "ReplicaCore", "WriteAheadLog",
        ]),
    program(
        "crash-images", "fuzz/crash-images",
        ["Basics", "CRecorder", "Disks", "Keyspace", "Raft", "ReplicaCore", "WriteAheadLog"]),
    program(
        "raft-fuzz", "fuzz/raft-fuzz", ["Basics", "CJemalloc", "Simulator", arguments],
        isStandalone: true),
    program(
        "json-bench", "tools/programs/json-bench",
        ["Basics", "CJemalloc", "Documents", "Host", "Kinds", "ObjectCache", "Objects"]),
    program("keyspace-bench", "tools/programs/keyspace-bench", ["Basics", "Keyspace", arguments]),
    program(
        "martlet-dump", "tools/programs/martlet-dump",
        [
            "Backup", "Basics", "Documents", "Keyspace", "Kinds", "Migration", "Objects", "Raft",
            "WriteAheadLog", arguments,
        ],
        isStandalone: true
    ),
    program(
        "node-load", "tools/programs/node-load",
        [
            "Basics", "CJemalloc", "Documents", "GateCalls", "HTTP", "Host", "Kinds", "Objects",
            "PKI", "RemoteStore", "Store", arguments, nioCore, nioPosix,
        ], isStandalone: true),
    program(
        "store-bench", "tools/programs/store-bench",
        ["Basics", "Documents", "EtcdMessages", "HTTP", "Store", arguments, nioCore, nioPosix]),
    library(
        "StoreJudgement", "tools/programs/store-judgement",
        ["Basics", "Keyspace", "Simulator", "Store"]),
    program(
        "store-load", "tools/programs/store-load",
        [
            "Basics", "HTTP", "Keyspace", "RemoteStore", "Simulator", "Store", "StoreJudgement",
            arguments, nioCore, nioPosix,
        ]),
]

let cTargets: [Target] = [
    .systemLibrary(
        name: "CLMDB", path: "Sources/Support/CLMDB", pkgConfig: "lmdb",
        providers: [.apt(["liblmdb-dev"])]),
    .systemLibrary(
        name: "CZlib", path: "Sources/Support/CZlib", pkgConfig: "zlib",
        providers: [.apt(["zlib1g-dev"])]),
    .systemLibrary(
        name: "CZstd", path: "Sources/Support/CZstd", pkgConfig: "libzstd",
        providers: [.apt(["libzstd-dev"])]),
    .systemLibrary(
        name: "CNGHTTP2", path: "Sources/Support/CNGHTTP2", pkgConfig: "libnghttp2",
        providers: [.apt(["libnghttp2-dev"])]),
    .systemLibrary(
        name: "CYAML", path: "Sources/Support/CYAML", pkgConfig: "yaml-0.1",
        providers: [.apt(["libyaml-dev"])]),
    .systemLibrary(
        name: "CSodium", path: "Sources/Support/CSodium", pkgConfig: "libsodium",
        providers: [.apt(["libsodium-dev"])]),
    .systemLibrary(
        name: "CLDNS", path: "Sources/Support/CLDNS", pkgConfig: "ldns",
        providers: [.apt(["libldns-dev"])]),
    // Linked, and so in place of the C library's allocator:
    // docs/internals/decisions/0010-allocator.md.
    .systemLibrary(
        name: "CJemalloc", path: "Sources/Support/CJemalloc", pkgConfig: "jemalloc",
        providers: [.apt(["libjemalloc-dev"])]),
    // Of glibc's development files: `libcrypt-dev` comes with `libc6-dev`.
    .systemLibrary(name: "CCrypt", path: "Sources/Support/CCrypt"),
    .target(name: "CMartlet", path: "Sources/Support/CMartlet"),
    .target(name: "CCrashGuard", path: "Sources/Support/CCrashGuard"),
    .target(name: "CBuiltIn", path: "Sources/Support/CBuiltIn"),
    .target(name: "COverlay", path: "Sources/Support/COverlay"),
    .target(name: "CHost", path: "Sources/Support/CHost"),
    .target(name: "CBackup", path: "Sources/Support/CBackup"),
    .target(name: "CTrust", dependencies: [nioSSL], path: "Sources/Support/CTrust"),
    .target(name: "CNode", path: "Sources/Support/CNode"),
    .target(name: "CRE2", path: "Sources/Support/CRE2", linkerSettings: [.linkedLibrary("re2")]),
    // Replaces calls of the C library in the one program that links it.
    .target(name: "CRecorder", path: "fuzz/CRecorder"),
    // C only: otherwise every pod's shim would load the Swift runtime.
    .executableTarget(
        name: "martlet-shim", path: "Sources/Programs/martlet-shim",
        linkerSettings: [.unsafeFlags(["-static-stdlib", "-nostartfiles"])]),
]

/// Modules that no request, packet or pod start spends time in, and tests other than those that
/// generate heavy load, take longer to optimize than to run.
func settings(_ name: String) -> [SwiftSetting] {
    if fuzzed.contains(name) { return house + [.unsafeFlags(["-O", "-sanitize=fuzzer,address"])] }
    // ArgumentParser can bring CoreFoundation in, which the compiler may then take for the module
    // that defines the C library's `stat`.
    let imports: [SwiftSetting] =
        name == "CLI"
        ? [.unsafeFlags(["-disable-upcoming-feature", "MemberImportVisibility"])] : []
    let cold: Set<String> = [
        "CLI", "Settings", "Joining", "Recovery", "ManifestFolder", "Maintenance", "Supervisor",
        "Dashboard", "CRIClient", "DriverClient", "CSI", "Devices", "SignIn", "ConfigFiles",
        "WireMessages",
    ]
    let loadTests: Set<String> = [
        "RaftTests", "LMDBTests", "WriteAheadLogTests", "KeyspaceTests", "ReplicaCoreTests",
        "BackupTests", "ReplicaTests", "HTTPTests", "EtcdAPITests", "SimulatorTests",
    ]
    let isCold: Bool = cold.contains(name) || name.hasSuffix("Tests") && !loadTests.contains(name)
    return house + imports
        + (isCold ? [.unsafeFlags(["-Onone"], .when(configuration: .release))] : [])
}

func library(_ name: String, _ path: String, _ dependencies: [Target.Dependency]) -> Target {
    .target(
        name: name, dependencies: dependencies, path: path,
        exclude: ["CRIClient": ["cri.proto"], "DriverClient": ["drivers.proto"]][name] ?? [],
        swiftSettings: settings(name))
}

func program(
    _ name: String, _ path: String, _ dependencies: [Target.Dependency], isStandalone: Bool = false
) -> Target {
    .executableTarget(
        name: name, dependencies: dependencies, path: path, swiftSettings: settings(name),
        linkerSettings: isStandalone ? standalone : [])
}

let libraryTargets: [Target] = layers.flatMap { folder, modules in
    modules.map { library($0.key, "Sources/\(folder)/\($0.key)", $0.value) }
}
// The upper modules repeat many specializations, of which the linker can then keep one each.
for target in libraryTargets
where !["Support", "Storage", "Kubernetes/Model"].contains(where: {
    target.path?.hasPrefix("Sources/\($0)/") == true
}) {
    target.swiftSettings?.append(.unsafeFlags(["-Xfrontend", "-function-sections"]))
}
let testTargets: [Target] = tests.map { name, dependencies in
    .testTarget(
        name: name + "Tests", dependencies: dependencies,
        exclude: name == "Objects" ? ["Golden"] : [], swiftSettings: settings(name + "Tests"))
}

func fuzzer(_ name: String, _ properties: String, define: String) -> Target {
    .executableTarget(
        name: name, dependencies: ["CFuzzer", .byName(name: properties)],
        path: "fuzz/LibFuzzer/Sources/\(name)", swiftSettings: house + [.define(define)],
        // The default linker fails on the sanitizers' sections.
        linkerSettings: [.unsafeFlags(["-sanitize=fuzzer,address", "-use-ld=lld"])])
}

let fuzzers: [Target] =
    fuzzed.isEmpty
    ? []
    : [
        .target(name: "CFuzzer", path: "fuzz/LibFuzzer/Sources/CFuzzer"),
        fuzzer("fuzz-decoders", "FuzzTargets", define: "DECODERS"),
        fuzzer("fuzz-objects", "ObjectFuzzTargets", define: "OBJECTS"),
        fuzzer("fuzz-network", "NetworkFuzzTargets", define: "NETWORK"),
    ]

let package = Package(
    name: "martlet",
    products: [
        .library(name: "MartletPlugin", targets: ["MartletPlugin"]),
        .library(name: "MartletStore", targets: ["MartletStore"]),
        .library(name: "MartletTesting", targets: ["MartletTesting"]),
        .executable(name: "martlet", targets: ["martlet"]),
        .executable(name: "martlet-dump", targets: ["martlet-dump"]),
        .executable(name: "martlet-shim", targets: ["martlet-shim"]),
        .executable(name: "raft-fuzz", targets: ["raft-fuzz"]),
        .executable(name: "cluster-fuzz", targets: ["cluster-fuzz"]),
        .executable(name: "store-load", targets: ["store-load"]),
        .executable(name: "crash-images", targets: ["crash-images"]),
        .executable(name: "store-bench", targets: ["store-bench"]),
        .executable(name: "node-load", targets: ["node-load"]),
        .executable(name: "keyspace-bench", targets: ["keyspace-bench"]),
        .executable(name: "json-bench", targets: ["json-bench"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio.git", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-certificates.git", from: "1.21.0"),
        .package(url: "https://github.com/apple/swift-asn1.git", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-crypto.git", from: "4.5.0"),
        .package(url: "https://github.com/apple/swift-argument-parser.git", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log.git", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-collections.git", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-system.git", from: "1.8.0"),
        .package(
            url: "https://github.com/swiftlang/swift-subprocess.git", from: "1.0.2", traits: []),
        .package(url: "https://github.com/vapor/jwt-kit.git", from: "5.7.1"),
    ],
    targets: cTargets + libraryTargets + tools + fuzzers + testTargets
)

/// The named targets of this package, and all that they depend on.
@MainActor
func reachable(from names: [String]) -> Set<String> {
    var pending: [String] = names
    var found: Set<String> = []
    while let name: String = pending.popLast() {
        guard let target = package.targets.first(where: { $0.name == name }),
            found.insert(name).inserted
        else { continue }
        pending += dependencyNames(of: target)
    }
    return found
}

func dependencyNames(of target: Target) -> [String] {
    target.dependencies.compactMap { if case .byNameItem(let name, _) = $0 { name } else { nil } }
}

// SwiftPM recompiles a module only when a direct dependency changes. One that imports an indirect
// dependency would keep the old layouts of its types, and crash. The form `.target` marks these
// additions.
for target in package.targets {
    let direct: [String] = dependencyNames(of: target)
    target.dependencies += reachable(from: direct).subtracting(direct).sorted().map {
        .target(name: $0)
    }
}

// MARTLET_TESTS=Objects,Scheduler builds only those test targets and what they import.
if let selection: String = Context.environment["MARTLET_TESTS"] {
    let needed: Set<String> = reachable(from: selection.split(separator: ",").map { $0 + "Tests" })
    package.targets.removeAll { !needed.contains($0.name) }
    package.products = []
}
