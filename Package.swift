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
let protobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let arguments: Target.Dependency = .product(
    name: "ArgumentParser", package: "swift-argument-parser")

/// The modules by folder of `Sources` (docs/internals/architecture.md). Each names the modules
/// directly below it, and may also import what those depend on.
let layers: KeyValuePairs<String, KeyValuePairs<String, [Target.Dependency]>> = [
    "Support": [
        "Basics": ["CMartlet", deque, heap, logging],
        "Host": ["Basics", "CHost", "CMartlet"],
        "Documents": ["Basics", "CYAML"],
        "ConfigFiles": ["Documents", "Host"],
        "Disks": ["Host"],
        "RE2": ["CRE2"],
        "HTTP": [
            "Basics", "CNGHTTP2", "CTrust", "CZlib", nioCore, nioHTTP1, nioPosix, nioSSL, nioTLS,
        ],
        "Streams": ["Documents", "HTTP", crypto, nioWebSocket],
        "PKI": ["Basics", asn1, crypto, x509],
    ],
    "Storage": [
        "Store": ["Basics"],
        "RemoteStore": ["EtcdMessages", "HTTP"],
        "LocalStore": ["Replica"],
        "Raft": ["Basics"],
        "LMDB": ["Basics", "CLMDB"],
        "WriteAheadLog": ["Raft"],
        "Keyspace": ["CZlib", "CZstd", "Disks", "LMDB", "Store"],
        "ReplicaCore": ["Keyspace", "WriteAheadLog"],
        "Replica": ["HTTP", "ReplicaCore"],
        "Backup": ["CBackup", "Documents", "Keyspace", "WriteAheadLog"],
    ],
    "Etcd": [
        "Bolt": ["Basics"],
        "EtcdMessages": ["Documents", "Store"],
        "EtcdAPI": ["Bolt", "CCrypt", "EtcdMessages", "LocalStore", crypto, cryptoExtras],
    ],
    "Kubernetes/Model": [
        "ClusterMutants": [],
        "Views": ["Documents"],
        "Objects": ["Store", "Views"],
        "CEL": ["Objects", "RE2"],
        "CustomSchemas": ["CEL"],
        "PodRules": ["Objects"],
        "GatewayKinds": ["Objects"],
        "Kinds": ["CustomSchemas", "PodRules", asn1, x509],
        "Migration": ["CSodium", "ConfigFiles", "Kinds", crypto, cryptoExtras],
    ],
    "Kubernetes/Writes": [
        "FieldManagement": ["Objects"],
        "Journal": ["Documents", "Store"],
        "Pipeline": ["FieldManagement", "Identity", "Journal", "ObjectCache", "Streams"],
        "Admission": ["HostState", "Pipeline"],
        "DynamicAdmission": ["Admission", "RBAC"],
        "CustomResources": ["Pipeline"],
        "Rewinding": ["FieldManagement", "Kinds"],
        "History": ["CustomResources", "Host", "Rewinding"],
    ],
    "Kubernetes/Access": [
        "Identity": ["Objects"],
        "Tokens": ["Pipeline"],
        "SignIn": ["CEL", "ConfigFiles", "Identity", "Streams", cryptoExtras],
        "RBAC": ["PKI", "Tokens"],
        "Audit": ["Host", "Identity"],
        "Encryption": ["Kinds", crypto],
        "Fairness": ["Identity", "ObjectCache"],
        "GateCalls": ["ObjectCache", "RemoteStore"],
        "NodeGate": ["GateCalls", "GatewayKinds", "Pipeline"],
    ],
    "Kubernetes/PluginKit": [
        "ObjectCache": ["ClusterMutants", "Kinds"],
        "HostState": ["GatewayKinds", "Host", "Kinds", crypto],
        "PluginSettings": ["Kinds"],
        "ClusterView": ["ObjectCache"],
        "Reconciling": ["CCrashGuard", "ClusterView", "CustomResources", "DynamicAdmission"],
    ],
    "Plugins": [
        "APIServer": [
            "Audit", "CustomResources", "DynamicAdmission", "Fairness", "GateCalls", "History",
        ],
        "Controllers": ["PluginSettings", "Reconciling"],
        "Scheduler": ["ConfigFiles", "Reconciling"],
        "ServiceProxy": ["PluginSettings", "Reconciling"],
        "ClusterDNS": ["CLDNS", "ClusterView", "PluginSettings", nioCore, nioPosix],
        "Ingress": ["CCrypt", "GatewayKinds", "Reconciling"],
        "Dashboard": ["Backup", "Pipeline", "SignIn"],
    ],
    "Plugins/NodeAgent": [
        "Resources": ["ConfigFiles", "Disks", "Kinds"],
        "AgentCore": ["ClusterMutants", "HostState", "Resources"],
        "CRIClient": ["HTTP", protobuf],
        "PodRuntime": [
            "AgentCore", "CNode", "CRIClient", "GateCalls", "PluginSettings", "Streams",
        ],
        "Volumes": ["PodRuntime", "Reconciling"],
        "DriverClient": ["PodRuntime"],
        "CSI": ["DriverClient", "Volumes"],
        "Devices": ["DriverClient"],
        "CRI": ["PodRuntime"],
        "ProcessRuntime": ["Volumes"],
        "NodeAgent": ["CSI", "Devices"],
    ],
    "Sandbox": [
        "Sandbox": [
            "APIServer", "AgentCore", "Controllers", "Keyspace", "NodeGate", "Scheduler",
            "ServiceProxy",
        ],
        "Planning": ["Sandbox"],
    ],
    "Libraries": [
        "MartletTesting": ["MartletPlugin", "Sandbox"],
        "MartletStore": ["LocalStore"],
        "MartletPlugin": ["Reconciling", "RemoteStore"],
    ],
    "Programs": [
        "Supervisor": ["Documents", "Host"],
        "Settings": ["Audit", "PluginSettings", "ReplicaCore", "SignIn", "Tokens", "PKI"],
        "Joining": [
            "CRI", "Encryption", "LocalStore", "RemoteStore", "ServiceProxy", "Settings",
            "Supervisor",
        ],
        "Recovery": ["APIServer", "Backup", "EtcdAPI", "Joining", "Migration"],
        "ManifestFolder": ["History", "Joining"],
        "Housekeeping": ["Recovery"],
        "Server": [
            "ClusterDNS", "Dashboard", "Housekeeping", "Ingress", "ManifestFolder", "MartletPlugin",
            "NodeAgent", "NodeGate", "Planning", "ProcessRuntime", "Scheduler",
        ],
        "Maintenance": ["Server"],
        "CLI": ["Maintenance", arguments],
    ],
]

/// The folders of `Tests`, without that suffix. Tests/EndToEnd drives the built programs instead.
let tests: KeyValuePairs<String, [Target.Dependency]> = [
    "APIServer": ["APIServer", "TestSupport"],
    "Admission": ["Audit", "Controllers", "Encryption", "NodeGate", "TestSupport"],
    "Backup": ["Backup", "TestSupport"],
    "Basics": ["Basics"],
    "Bolt": ["Bolt"],
    "CEL": ["CEL"],
    "CLI": ["CLI", "TestSupport"],
    "ClusterDNS": ["ClusterDNS"],
    "ConfigFiles": ["ConfigFiles"],
    "Controllers": ["Controllers", "Scheduler", "TestSupport"],
    "CustomSchemas": ["CustomSchemas"],
    "Dashboard": ["Dashboard", "TestSupport"],
    "Disks": ["TestSupport"],
    "Documents": ["Documents"],
    "EtcdAPI": ["EtcdAPI", "RemoteStore", "TestSupport"],
    "EtcdMessages": ["EtcdMessages", "Keyspace"],
    "ExtremeValues": ["AgentCore", "Controllers", "Scheduler", "TestSupport"],
    "Fairness": ["Fairness"],
    "FieldManagement": ["FieldManagement", "Kinds"],
    "FuzzTargets": ["FuzzTargets", "NetworkFuzzTargets", "ObjectFuzzTargets"],
    "HTTP": ["PKI", "TestSupport"],
    "History": ["History"],
    "HostState": ["HostState", "TestSupport"],
    "Host": ["Host"],
    "Ingress": ["Ingress", nioEmbedded],
    "Joining": ["Joining", "TestSupport"],
    "Keyspace": ["TestSupport"],
    "Kinds": ["Kinds"],
    "LMDB": ["LMDB"],
    "ManifestFolder": ["ManifestFolder"],
    "MartletStore": ["MartletStore", "PKI"],
    "NodeAgent": ["CRI", "NodeAgent", "ProcessRuntime"],
    "ObjectCache": ["Reconciling", "TestSupport"],
    "Objects": ["Kinds"],
    "PKI": ["PKI"],
    "RE2": ["RE2"],
    "Raft": ["Raft"],
    "Reconciling": ["Reconciling"],
    "Recovery": ["Recovery", "TestSupport"],
    "ReplicaCore": ["TestSupport"],
    "Replica": ["PKI", "TestSupport"],
    "Rewinding": ["Rewinding"],
    "Sandbox": ["MartletTesting", "Planning"],
    "Scheduler": ["Scheduler"],
    "ServiceProxy": ["ServiceProxy"],
    "Settings": ["Settings", "TestSupport"],
    "Simulator": ["Simulator"],
    "StoreJudgement": ["StoreJudgement"],
    "Streams": ["PKI", "Streams"],
    "WriteAheadLog": ["WriteAheadLog"],
]

/// The programs, and the libraries that only they and the tests use.
let tools: [Target] = [
    program("martlet", "Sources/Programs/martlet", ["CJemalloc", "CLI"], isStandalone: true),
    library("TestSupport", "Tests/TestSupport", ["LocalStore"]),
    library("NetworkFuzzTargets", "fuzz/NetworkFuzzTargets", ["ClusterDNS", "Ingress"]),
    library("ObjectFuzzTargets", "fuzz/ObjectFuzzTargets", ["CEL", "FieldManagement"]),
    library("Simulator", "fuzz/Simulator", ["ReplicaCore"]),
    library("ClusterSimulator", "fuzz/ClusterSimulator", ["Sandbox"]),
    program(
        "cluster-fuzz", "fuzz/cluster-fuzz", ["CJemalloc", "ClusterSimulator", arguments],
        isStandalone: true),
    library("FuzzTargets", "fuzz/Targets", ["Backup", "Bolt", "EtcdMessages", "ReplicaCore"]),
    program("crash-images", "fuzz/crash-images", ["CRecorder", "ReplicaCore"]),
    program(
        "raft-fuzz", "fuzz/raft-fuzz", ["CJemalloc", "Simulator", arguments], isStandalone: true),
    program("json-bench", "tools/programs/json-bench", ["CJemalloc", "Host", "ObjectCache"]),
    program("keyspace-bench", "tools/programs/keyspace-bench", ["Keyspace", arguments]),
    program(
        "martlet-dump", "tools/programs/martlet-dump", ["Backup", "Migration", arguments],
        isStandalone: true
    ),
    program(
        "node-load", "tools/programs/node-load",
        ["CJemalloc", "GateCalls", "Host", "PKI", arguments], isStandalone: true),
    program("store-bench", "tools/programs/store-bench", ["EtcdMessages", "HTTP", arguments]),
    library("StoreJudgement", "tools/programs/store-judgement", ["Simulator"]),
    program(
        "store-load", "tools/programs/store-load", ["RemoteStore", "StoreJudgement", arguments]),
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
    let cold: Set<String> = [
        "CLI", "Settings", "Joining", "Recovery", "ManifestFolder", "Maintenance", "Supervisor",
        "Dashboard", "CRIClient", "DriverClient", "CSI", "Devices", "SignIn", "ConfigFiles",
    ]
    let loadTests: Set<String> = [
        "RaftTests", "LMDBTests", "WriteAheadLogTests", "KeyspaceTests", "ReplicaCoreTests",
        "BackupTests", "ReplicaTests", "HTTPTests", "EtcdAPITests", "SimulatorTests",
    ]
    let isCold: Bool = cold.contains(name) || name.hasSuffix("Tests") && !loadTests.contains(name)
    return house + (isCold ? [.unsafeFlags(["-Onone"], .when(configuration: .release))] : [])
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
        .package(url: "https://github.com/apple/swift-protobuf.git", from: "1.39.0"),
        .package(url: "https://github.com/apple/swift-argument-parser.git", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log.git", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-collections.git", from: "1.6.0"),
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
// dependency would keep the old layouts of its types, and crash.
for target in package.targets {
    let direct: [String] = dependencyNames(of: target)
    target.dependencies += reachable(from: direct).subtracting(direct).sorted().map {
        .byName(name: $0)
    }
}

// MARTLET_TESTS=Objects,Scheduler builds only those test targets and what they import.
if let selection: String = Context.environment["MARTLET_TESTS"] {
    let needed: Set<String> = reachable(from: selection.split(separator: ",").map { $0 + "Tests" })
    package.targets.removeAll { !needed.contains($0.name) }
    package.products = []
}
