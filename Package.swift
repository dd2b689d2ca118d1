// swift-tools-version: 6.2
import PackageDescription

/// Bugs to put back, for `tools/mutants` alone; no other build has them (docs/MUTANTS.md).
let mutants: [SwiftSetting] =
    Context.environment["MARTLET_MUTANTS"] == "1" ? [.define("MUTANTS")] : []

/// For speed: docs/decisions/0012-compiler-flags.md. `tools/mutants` and `tools/fuzz` build
/// without, and so with the checks of exclusive access at run time.
let isFast =
    Context.environment["MARTLET_MUTANTS"] != "1" && Context.environment["MARTLET_CHECKED"] != "1"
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
/// toolchain is (docs/decisions/0014-static-runtime.md). The compiler does not name all that
/// Foundation needs then.
let standalone: [LinkerSetting] = [
    .unsafeFlags([
        "-static-stdlib", "-use-ld=lld", "-lCoreFoundation", "-l_FoundationICU",
        "-l_FoundationCShims", "-l_FoundationCollections", "-lswiftDispatch", "-ldispatch",
        "-lBlocksRuntime", "-lm", "-lstdc++",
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
let arguments: Target.Dependency = .product(
    name: "ArgumentParser", package: "swift-argument-parser")

// Dependencies that many targets share.
let objects: [Target.Dependency] = ["Basics", "Keyspace", "Store", "Documents", "Views", "Objects"]
let plugin: [Target.Dependency] =
    objects + ["Host", "Kinds", "ObjectCache", "Admission", "Informers"]
let network: [Target.Dependency] = ["HTTP", nioCore, nioPosix, nioHTTP1, nioTLS, nioSSL]

/// One library target of a floor; a target imports only lower floors (docs/ARCHITECTURE.md).
func floor(_ path: String, _ dependencies: [Target.Dependency]) -> Target {
    .target(
        name: String(path.split(separator: "/")[1]), dependencies: dependencies,
        path: "Sources/" + path, swiftSettings: house)
}

/// The tests of one target.
func tests(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(name: name + "Tests", dependencies: dependencies, swiftSettings: house)
}

let package = Package(
    name: "martlet",
    products: [
        .library(name: "MartletPlugin", targets: ["MartletPlugin"]),
        .library(name: "MartletStore", targets: ["MartletStore"]),
        .executable(name: "martlet", targets: ["martlet"]),
        .executable(name: "martlet-dump", targets: ["martlet-dump"]),
        .executable(name: "martlet-shim", targets: ["martlet-shim"]),
        .executable(name: "raft-fuzz", targets: ["raft-fuzz"]),
        .executable(name: "store-load", targets: ["store-load"]),
        .executable(name: "crash-images", targets: ["crash-images"]),
        .executable(name: "store-bench", targets: ["store-bench"]),
        .executable(name: "node-load", targets: ["node-load"]),
        .executable(name: "keyspace-bench", targets: ["keyspace-bench"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio.git", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-certificates.git", from: "1.21.0"),
        .package(url: "https://github.com/apple/swift-asn1.git", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-crypto.git", from: "4.5.0"),
        .package(url: "https://github.com/apple/swift-protobuf.git", from: "1.39.0"),
        .package(url: "https://github.com/apple/swift-argument-parser.git", from: "1.8.0"),
    ],
    targets: [
        // Floor 0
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
            name: "CLDNS", path: "Sources/Support/CLDNS", pkgConfig: "ldns",
            providers: [.apt(["libldns-dev"])]),
        // Linked, and so in place of the C library's allocator: docs/decisions/0010-allocator.md.
        .systemLibrary(
            name: "CJemalloc", path: "Sources/Support/CJemalloc", pkgConfig: "jemalloc",
            providers: [.apt(["libjemalloc-dev"])]),
        // Of glibc's development files: `libcrypt-dev` comes with `libc6-dev`.
        .systemLibrary(name: "CCrypt", path: "Sources/Support/CCrypt"),
        .target(name: "CMartlet", path: "Sources/Support/CMartlet"),
        .target(name: "CCrashGuard", path: "Sources/Support/CCrashGuard"),
        floor("Support/Basics", ["CMartlet"]),
        // Floor 1
        floor("Storage/Raft", ["Basics"]),
        floor("Storage/LMDB", ["CLMDB", "CMartlet", "Basics"]),
        floor("Support/Documents", ["Basics"]),
        floor("Etcd/Bolt", ["Basics"]),
        // Floor 2
        floor("Storage/WriteAheadLog", ["CMartlet", "Basics", "Raft"]),
        floor("Storage/Keyspace", ["CMartlet", "CZlib", "CZstd", "Basics", "LMDB"]),
        // Floor 2.5
        floor("Storage/ReplicaCore", ["Basics", "Raft", "WriteAheadLog", "Keyspace"]),
        floor("Storage/Backup", ["Basics", "Raft", "WriteAheadLog", "Keyspace"]),
        // Floor 3
        floor(
            "Support/HTTP",
            ["CNGHTTP2", "CZlib", "Basics", nioCore, nioPosix, nioHTTP1, nioTLS, nioSSL]),
        floor("Support/Streams", network + ["CZlib", "Basics", "Documents", nioWebSocket, crypto]),
        floor("Etcd/EtcdMessages", ["Basics", "Keyspace"]),
        floor(
            "Storage/Replica",
            [
                "CMartlet", "Basics", "Raft", "WriteAheadLog", "LMDB", "Keyspace", "ReplicaCore",
                "HTTP", nioCore, nioPosix, nioTLS, nioSSL,
            ]),
        // Floor 4
        floor(
            "Storage/Store",
            ["Basics", "Keyspace", "ReplicaCore", "HTTP", "EtcdMessages", "Replica", nioCore]),
        // Floor 5
        floor(
            "Etcd/EtcdAPI",
            [
                "CCrypt", "Basics", "Documents", "Keyspace", "ReplicaCore", "HTTP", "EtcdMessages",
                "Store", "Bolt", nioCore, nioPosix, crypto, cryptoExtras,
            ]),
        floor("Support/PKI", ["Basics", x509, asn1, crypto]),
        .target(name: "CHost", path: "Sources/Support/CHost"),
        floor("Support/Host", ["CHost", "Basics"]),
        .target(
            name: "CRE2", path: "Sources/Support/CRE2", linkerSettings: [.linkedLibrary("re2")]),
        floor("Support/RE2", ["CRE2"]),
        // Kubernetes libraries
        floor("Kubernetes/Views", ["Basics", "Documents"]),
        floor(
            "Kubernetes/Objects", ["Basics", "Documents", "Keyspace", "Store", "Views", "CYAML"]),
        floor("Kubernetes/CEL", ["Basics", "Documents", "Objects", "RE2"]),
        floor("Kubernetes/CustomSchemas", ["Basics", "Documents", "Objects", "CEL", "RE2"]),
        floor("Kubernetes/Kinds", objects + ["CEL", "CustomSchemas", x509, asn1]),
        floor("Kubernetes/FieldManagement", objects),
        floor("Kubernetes/ObjectCache", objects + ["Kinds"]),
        floor(
            "Kubernetes/Admission",
            objects + ["Kinds", "FieldManagement", "ObjectCache", "HTTP", "Streams"]),
        floor(
            "Kubernetes/CustomResources",
            objects + ["CustomSchemas", "Kinds", "ObjectCache", "Admission", "Streams"]),
        floor(
            "Kubernetes/Access",
            objects + ["Host", "Kinds", "ObjectCache", "Admission", "PKI", crypto]),
        floor("Kubernetes/NodeResources", objects + ["Host", "Kinds"]),
        floor(
            "Kubernetes/NodeGate",
            objects + ["Kinds", "NodeResources", "ObjectCache", "Admission"]),
        floor(
            "Kubernetes/Informers",
            objects + [
                "CCrashGuard", "Host", "Kinds", "ObjectCache", "Admission", "CustomResources",
                "Streams",
            ]),
        floor(
            "Kubernetes/History",
            objects + ["Kinds", "FieldManagement", "ObjectCache", "Admission"]),
        floor(
            "Kubernetes/Joining",
            objects + network + ["Kinds", "ObjectCache", "Admission", "PKI", crypto]),
        floor(
            "Kubernetes/DynamicAdmission",
            objects + [
                "CEL", "Kinds", "FieldManagement", "ObjectCache", "Admission", "Access", "Streams",
            ]),
        floor("Kubernetes/Fairness", objects + ["Kinds", "ObjectCache", "Admission"]),
        // Plugins
        floor(
            "Plugins/Dashboard",
            objects + ["Host", "Backup", "HTTP", "Kinds", "Admission", crypto]),
        floor(
            "Plugins/APIServer",
            objects + [
                "DynamicAdmission", "Fairness",
                "Kinds", "ObjectCache", "Access", "Admission", "FieldManagement", "HTTP", "Streams",
                "History", "CustomResources", nioPosix, nioCore,
            ]),
        floor("Plugins/Controllers", plugin + ["Access", "PKI"]),
        floor("Plugins/Scheduler", plugin + network + ["Streams"]),
        .target(name: "CNode", path: "Sources/Support/CNode"),
        .target(
            name: "CRI", dependencies: ["Basics", "HTTP", nioCore, protobuf],
            path: "Sources/Plugins/CRI", exclude: ["cri.proto"], swiftSettings: house),
        floor("Plugins/PodModel", objects + ["Host", "Kinds", "NodeResources"]),
        floor(
            "Plugins/NodeAgent",
            plugin + network
                + ["CMartlet", "CNode", "CRI", "Streams", "NodeResources", "PodModel", crypto]),
        floor("Plugins/ServiceProxy", plugin + network + [crypto]),
        floor("Plugins/Ingress", plugin + network + ["PKI", "RE2", "CCrypt", crypto]),
        floor("Plugins/ClusterDNS", plugin + ["CLDNS", nioCore, nioPosix]),
        // C only: otherwise every pod's shim would load the Swift runtime.
        .executableTarget(
            name: "martlet-shim", path: "Sources/Programs/martlet-shim",
            linkerSettings: [.unsafeFlags(["-static-stdlib", "-nostartfiles"])]),
        floor(
            "Libraries/MartletStore",
            network + ["Basics", "Host", "Keyspace", "ReplicaCore", "Replica", "Store"]),
        floor("Libraries/MartletPlugin", plugin + network + ["Streams", "DynamicAdmission"]),
        // Floor 8
        floor(
            "Programs/Cluster",
            [
                "CMartlet", "Basics", "Raft", "WriteAheadLog", "LMDB", "Keyspace", "HTTP",
                "ReplicaCore", "Replica", "EtcdMessages", "Store", "EtcdAPI", "PKI", "Documents",
                "Objects",
                "Access", "APIServer", "Informers", "Backup", "MartletPlugin", "Joining",
                "Dashboard",
                "Controllers", "Scheduler", "NodeAgent", "NodeGate", "ServiceProxy", "ClusterDNS",
                "Ingress", nioCore, nioPosix, nioSSL,
            ]),
        floor(
            "Programs/CLI",
            objects + network + ["History", "Host", "Scheduler"]
                + ["Cluster", "Backup", "EtcdAPI", "Replica", "NodeAgent", arguments]),
        .executableTarget(
            name: "martlet", dependencies: ["CLI", "CJemalloc"], path: "Sources/Programs/martlet",
            swiftSettings: house,
            linkerSettings: standalone),
        .executableTarget(
            name: "martlet-dump",
            dependencies: [
                "CMartlet", "Basics", "Raft", "WriteAheadLog", "LMDB", "Keyspace", "Backup",
                "Store", "Documents", "Objects", "Kinds", arguments,
            ], path: "tools/martlet-dump", swiftSettings: house, linkerSettings: standalone),
        .executableTarget(
            name: "store-load",
            dependencies: [
                "Basics", "Keyspace", "HTTP", "Store", "Simulator", "StoreJudgement", arguments,
                nioCore, nioPosix,
            ], path: "tools/store-load", swiftSettings: house),
        // Apart from the program that loads, so that tests can give it histories made by hand.
        .target(
            name: "StoreJudgement", dependencies: ["Basics", "Keyspace", "Simulator"],
            path: "tools/store-judgement", swiftSettings: house),
        .executableTarget(
            name: "store-bench",
            dependencies: [
                "Basics", "Keyspace", "HTTP", "EtcdMessages", arguments, nioCore, nioPosix,
            ], path: "tools/store-bench", swiftSettings: house),
        .executableTarget(
            name: "node-load",
            dependencies: objects + network + ["Host", "PKI", "CJemalloc", arguments],
            path: "tools/node-load", swiftSettings: house, linkerSettings: standalone),
        .executableTarget(
            name: "keyspace-bench", dependencies: ["Basics", "Keyspace", arguments],
            path: "tools/keyspace-bench", swiftSettings: house),
        .target(
            name: "Simulator",
            dependencies: [
                "CMartlet", "Basics", "Raft", "WriteAheadLog", "LMDB", "Keyspace", "ReplicaCore",
            ], path: "fuzz/Simulator", swiftSettings: house),
        // Replaces calls of the C library in the one program that links it.
        .target(name: "CRecorder", path: "fuzz/CRecorder"),
        .executableTarget(
            name: "crash-images",
            dependencies: [
                "CRecorder", "Basics", "Raft", "WriteAheadLog", "Keyspace", "ReplicaCore",
            ], path: "fuzz/crash-images", swiftSettings: house),
        .executableTarget(
            name: "raft-fuzz", dependencies: ["Basics", "Simulator", "CJemalloc", arguments],
            path: "fuzz/raft-fuzz", swiftSettings: house, linkerSettings: standalone),
        .target(
            name: "FuzzTargets",
            dependencies: [
                "Basics", "Raft", "LMDB", "Bolt", "WriteAheadLog", "Keyspace", "ReplicaCore",
                "Backup", "EtcdMessages",
            ], path: "fuzz/Targets", swiftSettings: house),
        .target(
            name: "ObjectFuzzTargets",
            dependencies: ["Basics", "Documents", "Objects", "FieldManagement", "CEL"],
            path: "fuzz/ObjectFuzzTargets", swiftSettings: house),
        .target(
            name: "TestSupport", dependencies: ["Basics", "Keyspace", "Store"],
            path: "Tests/TestSupport", swiftSettings: house),
        // Tests: one target each; Tests/EndToEnd drives the built binaries from outside.
        tests("Basics", ["Basics"]),
        tests("RE2", ["RE2"]),
        tests("MartletStore", ["MartletStore", "Basics", "Host", "PKI"]),
        tests("Streams", network + ["Streams", "Basics", "PKI"]),
        tests("Host", ["Host"]),
        tests("Raft", ["Raft", "Basics"]),
        tests("LMDB", ["LMDB", "Basics"]),
        tests("WriteAheadLog", ["WriteAheadLog", "Basics", "Raft"]),
        tests("Keyspace", ["Keyspace", "TestSupport", "Basics", "LMDB"]),
        tests(
            "ReplicaCore",
            ["ReplicaCore", "TestSupport", "Basics", "Raft", "WriteAheadLog", "Keyspace"]),
        tests(
            "Backup",
            ["Backup", "TestSupport", "Basics", "Raft", "WriteAheadLog", "Keyspace"]),
        tests(
            "HTTP",
            ["HTTP", "TestSupport", "Basics", "PKI", nioCore, nioPosix, nioEmbedded, nioSSL]),
        tests("EtcdMessages", ["EtcdMessages", "Basics", "Keyspace"]),
        tests(
            "Replica",
            [
                "Replica", "ReplicaCore", "Basics", "Raft", "WriteAheadLog", "LMDB", "Keyspace",
                "HTTP", "PKI", "Store", "TestSupport",
                nioCore, nioPosix, nioEmbedded, nioSSL,
            ]),
        tests(
            "EtcdAPI",
            [
                "EtcdAPI", "TestSupport", "Basics", "Keyspace", "HTTP", "EtcdMessages", "Store",
                "Bolt", nioCore, nioPosix, nioEmbedded, crypto, cryptoExtras,
            ]),
        tests("Documents", ["Documents", "Basics"]),
        tests("FieldManagement", objects + ["Kinds", "FieldManagement"]),
        tests("ObjectCache", plugin + ["TestSupport"]),
        tests("Admission", plugin + ["Access", "Controllers", "NodeGate", "PKI", "TestSupport"]),
        tests("ExtremeValues", plugin + ["TestSupport", "Controllers", "Scheduler", "NodeAgent"]),
        tests("CEL", ["CEL", "Basics", "Documents", "RE2"]),
        tests("History", objects + ["History", "Admission"]),
        tests("Dashboard", ["Dashboard", "Basics", "Admission", "TestSupport"]),
        tests("CustomSchemas", ["CustomSchemas", "Documents", "Objects"]),
        tests("Fairness", ["Fairness", "Basics"]),
        tests("Bolt", ["Bolt", "Basics"]),
        tests("Kinds", objects + ["Kinds"]),
        tests("PKI", ["PKI", "Basics"]),
        .testTarget(
            name: "ObjectsTests",
            dependencies: objects + ["Kinds"],
            exclude: ["Golden"], swiftSettings: house),
        tests(
            "APIServer",
            [
                "APIServer", "TestSupport", "Basics", "HTTP", "Keyspace", "Store", "EtcdAPI",
                "Documents", "Objects", nioCore, nioPosix, nioEmbedded,
            ]),
        tests("Informers", ["Informers", "Basics", "Keyspace", "Store", "Documents", "Objects"]),
        tests(
            "Controllers",
            [
                "Controllers", "Scheduler", "TestSupport", "Basics", "Keyspace", "Store",
                "Documents", "Objects",
                "Informers", "Kinds", "Views",
            ]),
        tests(
            "Scheduler",
            ["Scheduler", "Basics", "Keyspace", "Store", "Documents", "Objects", "Informers"]),
        tests(
            "NodeAgent",
            [
                "NodeAgent", "Basics", "CMartlet", "CRI", "Kinds", "HTTP", "Keyspace", "Store",
                "Documents",
                "Objects",
                "Informers", "Host", "NodeResources", "Views", nioCore, nioPosix, nioEmbedded,
            ]),
        tests("ServiceProxy", plugin + ["ServiceProxy"]),
        tests("ClusterDNS", objects + ["ClusterDNS"]),
        tests("Joining", ["Joining"]),
        tests("Ingress", plugin + network + ["Ingress", nioEmbedded]),
        tests("CLI", ["CLI", "Basics", "Store"]),
        tests("FuzzTargets", ["FuzzTargets", "ObjectFuzzTargets", "Basics"]),
        tests("StoreJudgement", ["StoreJudgement", "Simulator", "Basics", "Keyspace"]),
        tests(
            "Simulator",
            [
                "Simulator", "Basics", "Raft", "WriteAheadLog", "LMDB", "Keyspace", "ReplicaCore",
            ]),
    ]
)

// Optimizing test code takes longer than running it, except where tests generate heavy load.
// The modules under test are optimized either way.
let loadTests: Set<String> = [
    "RaftTests", "LMDBTests", "WriteAheadLogTests", "KeyspaceTests", "ReplicaCoreTests",
    "BackupTests", "ReplicaTests", "HTTPTests", "EtcdAPITests", "SimulatorTests",
]
for target in package.targets where target.isTest && !loadTests.contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-Onone"], .when(configuration: .release)))
}

// MARTLET_TESTS=Objects,Scheduler builds only those test targets and what they import.
if let selection: String = Context.environment["MARTLET_TESTS"] {
    var pending: [String] = selection.split(separator: ",").map { $0 + "Tests" }
    var needed: Set<String> = []
    while let name: String = pending.popLast() {
        guard needed.insert(name).inserted else { continue }
        for case .byNameItem(let dependency, _) in package.targets.first(where: { $0.name == name }
        )?.dependencies ?? [] {
            pending.append(dependency)
        }
    }
    package.targets.removeAll { !needed.contains($0.name) }
    package.products = []
}
