// swift-tools-version: 6.2
import PackageDescription

// MARK: Profiles (docs/internals/decisions/0012-compiler-flags.md)

/// Only the scripts in `tools` set this, so any other release build is optimized.
let profile: String? = Context.environment["MARTLET_PROFILE"]
let isQuick: Bool = profile == "quick"

/// The store, the simulated cores and the transport: all that the quick profile optimizes.
let hot: [String] = words(
    "Basics Documents HTTP Store Raft LMDB WriteAheadLog Keyspace ReplicaCore Replica LocalStore "
        + "RemoteStore Backup EtcdMessages EtcdAPI Simulator Catalogue BackupPlanner"
        + " BackupPlannerTests Watchdog KeyspaceInspection store-bench")

/// A simulation spends its time in these, so they are also optimized in the debug build of a
/// package that depends on this one.
let simulated: [String] = words(
    "Basics Store Raft LMDB WriteAheadLog Keyspace ReplicaCore Simulator")

/// No request, packet or pod start spends time in these, so they are optimized for size.
let cold: [String] = words(
    "CLI HostFiles Joining Restoring ManifestFolder Maintenance Supervisor Dashboard CRIClient "
        + "DriverClient CSI Devices SignIn Inspection EtcdMember ClusterSettings SettingsSync "
        + "Health HostPlan Isolation Kubeconfigs Launcher Configuration VolumeCopies Destinations "
        + "Credentials BackupFiles ServerOptions MemberFiles Operations Processes")

/// These generate heavy load. Other tests take longer to optimize than to run.
let loadTests: [String] = words(
    "Raft LMDB WriteAheadLog Keyspace ReplicaCore Backup Replica HTTP EtcdAPI Simulator"
        + " BackupPlanner"
).map { $0 + "Tests" }

/// Bugs to put back, for `tools/campaigns/mutants` alone (docs/internals/mutants.md).
let hasMutants: Bool = Context.environment["MARTLET_MUTANTS"] == "1"

/// The modules that `tools/campaigns/fuzz` instruments for libFuzzer and AddressSanitizer.
let fuzzed: [String] =
    Context.environment["MARTLET_FUZZED"]?.split(separator: ",").map(String.init) ?? []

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
    ] + (hasMutants ? [.define("MUTANTS")] : []) + (isQuick ? [.define("DEBUG")] : [])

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

/// Quick and debug builds send these calls through `CBlockingCalls`.
let whenChecked: BuildSettingCondition? = isQuick ? nil : .when(configuration: .debug)
let wrappers: [LinkerSetting] = words(
    "fsync fdatasync syncfs read write pread pwrite unlinkat umount2 flock sleep usleep nanosleep "
        + "poll waitpid pthread_join pthread_cond_wait pthread_cond_timedwait sem_wait "
        + "sem_timedwait crypt_r getaddrinfo epoll_wait abort _swift_stdlib_reportFatalErrorInFile"
).map { .unsafeFlags(["-Xlinker", "--wrap=\($0)"], whenChecked) }

func releaseFlags(_ name: String) -> [String] {
    if isQuick, !hot.contains(name) { return ["-Onone", "-no-emit-module-separately-wmo"] }
    let isLightTest: Bool = name.hasSuffix("Tests") && !loadTests.contains(name)
    return (hasMutants ? [] : ["-cross-module-optimization", "-enforce-exclusivity=unchecked"])
        + (isLightTest ? ["-Onone"] : cold.contains(name) ? ["-Osize"] : [])
}

func settings(_ name: String) -> [SwiftSetting] {
    if fuzzed.contains(name) { return house + [.unsafeFlags(["-O", "-sanitize=fuzzer,address"])] }
    // ArgumentParser can bring CoreFoundation in, which the compiler may then take for the module
    // that defines the C library's `stat`.
    let imports: [SwiftSetting] =
        name == "CLI"
        ? [.unsafeFlags(["-disable-upcoming-feature", "MemberImportVisibility"])] : []
    let isOptimized: Bool = profile == nil && simulated.contains(name)
    let debug: [SwiftSetting] =
        isOptimized ? [.unsafeFlags(["-O"], .when(configuration: .debug))] : []
    return house + imports + debug + [
        .unsafeFlags(releaseFlags(name), .when(configuration: .release))
    ]
}

// MARK: The module graph

/// The products that we use of other packages.
let products: [String: String] = [
    "swift-nio": "NIOCore NIOPosix NIOEmbedded NIOHTTP1 NIOWebSocket NIOTLS",
    "swift-nio-ssl": "NIOSSL", "swift-certificates": "X509", "swift-asn1": "SwiftASN1",
    "swift-crypto": "Crypto CryptoExtras", "jwt-kit": "JWTKit", "swift-log": "Logging",
    "swift-subprocess": "Subprocess", "swift-system": "SystemPackage",
    "swift-collections": "HeapModule DequeModule", "swift-argument-parser": "ArgumentParser",
]

/// System calls and libraries that Swift cannot reach directly.
let cModules: [Target] = [
    system("CLMDB", "lmdb", apt: "liblmdb-dev"),
    system("CZlib", "zlib", apt: "zlib1g-dev"),
    system("CZstd", "libzstd", apt: "libzstd-dev"),
    system("CNGHTTP2", "libnghttp2", apt: "libnghttp2-dev"),
    system("CYAML", "yaml-0.1", apt: "libyaml-dev"),
    system("CSodium", "libsodium", apt: "libsodium-dev"),
    system("CSQLite", "sqlite3", apt: "libsqlite3-dev"),
    system("CLDNS", "ldns", apt: "libldns-dev"),
    // Replaces the C library's allocator: docs/internals/decisions/0010-allocator.md.
    system("CJemalloc", "jemalloc", apt: "libjemalloc-dev"),
    // Of glibc's development files: `libcrypt-dev` comes with `libc6-dev`.
    .systemLibrary(name: "CCrypt", path: "Sources/Support/CCrypt"),
    .systemLibrary(name: "CTimer", path: "Sources/Support/CTimer"),
    .target(name: "CMartlet", path: "Sources/Support/CMartlet"),
    // Replaces a call of the C library in the tests that link it.
    .target(name: "CClockWatch", path: "Sources/Support/CClockWatch"),
    .target(name: "CCrashGuard", path: "Sources/Support/CCrashGuard"),
    .target(name: "CTrust", dependencies: dependencies("NIOSSL"), path: "Sources/Support/CTrust"),
    .target(name: "CNode", path: "Sources/Support/CNode"),
    .target(name: "CRE2", path: "Sources/Support/CRE2", linkerSettings: [.linkedLibrary("re2")]),
    .target(
        name: "CRing", path: "Sources/Support/CRing", linkerSettings: [.linkedLibrary("uring")]),
    .target(
        name: "CBatchIO", path: "Sources/Support/CBatchIO",
        linkerSettings: [.linkedLibrary("uring")]),
    // Needs the headers of `libtomlplusplus-dev`.
    .target(name: "CTOML", path: "Sources/Support/CTOML"),
    .target(
        name: "CBlockingCalls", path: "Sources/Support/CBlockingCalls",
        cSettings: [.define("REPORTS_BLOCKING_CALLS", whenChecked)]),
    // Replaces calls of the C library in the one program that links it.
    .target(name: "CRecorder", path: "fuzz/CRecorder"),
    // C only: otherwise every pod's shim would load the Swift runtime.
    .executableTarget(
        name: "martlet-shim", path: "Sources/Programs/martlet-shim",
        linkerSettings: [.unsafeFlags(["-static-stdlib", "-nostartfiles"])]),
]

/// The folders of `Sources`, from the bottom up: a module imports only those listed before it. A
/// target names what it imports, but leaves out those of our modules that the named ones depend on.
/// `tools/lint` checks both rules, and that a module whose comment calls it pure imports no IO.
let modules: [Target] = [
    // Values that every module needs, such as bytes and clocks.
    module("Support/Basics", "CMartlet CSodium Logging"),
    // This host's operating system: files, programs, threads.
    module("Support/Host", "Basics Subprocess SystemPackage"),
    // Document formats: JSON, YAML, the protobuf wire format.
    module("Support/Documents", "Basics CYAML"),
    // The log of this process, and the latch that stops it.
    module("Support/Processes", "Documents Logging"),
    // Tells a stalled part from a slow one, as a pure rule.
    module("Support/Watchdog", ""),
    // Progress counters, and the watchdog of a child process.
    module("Support/Stalls", "Host Watchdog"),
    // The budget of each file system.
    module("Support/Disks", "Host"),
    // Offsets from UTC, read from tzdata.
    module("Support/TimeZones", "Host"),
    // Regular expressions in linear time.
    module("Support/RE2", "CRE2"),
    // HTTP/1.1, HTTP/2 and gRPC transport.
    module(
        "Support/HTTP",
        "Basics CNGHTTP2 CTrust CZlib Logging NIOCore NIOHTTP1 NIOPosix NIOSSL NIOTLS"),
    // Byte streams over WebSocket, SPDY or a tunnel.
    module(
        "Support/Streams",
        "Documents Host HTTP Crypto NIOCore NIOHTTP1 NIOPosix NIOSSL NIOWebSocket"),
    // Certificate authorities (CAs).
    module("Support/PKI", "Basics Crypto SwiftASN1 X509"),
    // Signatures of JSON Web Tokens.
    module("Support/WebTokens", "Documents Crypto CryptoExtras JWTKit"),
    // The protocol that plugins use, with its values.
    module("Storage/Store", "Basics"),
    // The messages of etcd's v3 API.
    module("Etcd/EtcdMessages", "Documents Store"),
    // The store protocol over gRPC.
    module("Storage/RemoteStore", "EtcdMessages HTTP NIOCore"),
    // What the plugins on Kubernetes' objects share with those on plain keys.
    module("Storage/PluginCore", "Host RemoteStore DequeModule HeapModule NIOCore NIOPosix"),
    // The B-tree.
    module("Storage/LMDB", "Basics CLMDB"),
    // Revisioned keys on that B-tree.
    module("Storage/Keyspace", "CZlib CZstd Disks LMDB Store HeapModule"),
    // Consensus, as a pure state machine.
    module("Storage/Raft", "Basics"),
    // The segmented log on disk.
    module("Storage/WriteAheadLog", "CRing Raft"),
    // A replica without threads, sockets or clock.
    module("Storage/ReplicaCore", "Keyspace Watchdog WriteAheadLog"),
    // Reads, checks and salvages keyspace files and snapshots from outside a replica.
    module("Storage/KeyspaceInspection", "ReplicaCore"),
    // Threads and peer transport around that core.
    module("Storage/Replica", "CTimer HTTP ReplicaCore Logging NIOCore NIOPosix NIOSSL NIOTLS"),
    // The store protocol on a replica in this process.
    module("Storage/LocalStore", "Replica"),
    // The files that a store is recovered from.
    module("Storage/Backup", "Documents KeyspaceInspection"),
    // Loads and undoes many plain keys, in guarded batches.
    module("Storage/PlainKeys", "Documents Store"),
    // The format of etcd's database file.
    module("Etcd/Bolt", "Basics"),
    // The services of etcd over a `Store`.
    module(
        "Etcd/EtcdAPI",
        "Bolt CCrypt EtcdMessages LocalStore WebTokens Crypto NIOCore NIOPosix SwiftASN1 X509"),
    // A member's data directory: the cluster's layout, and its certificates.
    module("Etcd/MemberFiles", "HTTP PKI Processes ReplicaCore Logging NIOCore NIOPosix"),
    // A server's periodic work on its store.
    module("Etcd/Housekeeping", "EtcdAPI MemberFiles RemoteStore Logging"),
    // The options of a server's store, which Martlet's flags or etcd's fill in.
    module("Etcd/ServerOptions", "Housekeeping Logging NIOCore NIOPosix"),
    // A store member in the place of one of etcd.
    module("Etcd/EtcdMember", "KeyspaceInspection ServerOptions Logging NIOCore NIOPosix"),
    // Generated typed access to JSON objects.
    module("Kubernetes/Model/Views", "Documents"),
    // What all kinds share, such as schemas, patches and selectors.
    module("Kubernetes/Model/Objects", "Store Views"),
    // The Common Expression Language.
    module("Kubernetes/Model/CEL", "Objects RE2 TimeZones"),
    // OpenAPI schemas of custom resources.
    module("Kubernetes/Model/CustomSchemas", "CEL"),
    // Rules about pods that several components share, such as resource totals.
    module("Kubernetes/Model/PodRules", "Objects"),
    // What the ingress and the node gate share of the Gateway API.
    module("Kubernetes/Model/GatewayKinds", "Objects"),
    // Each built-in kind's rules.
    module("Kubernetes/Model/Kinds", "CustomSchemas PodRules SwiftASN1"),
    // Reads the objects that kube-apiserver stored in etcd.
    module("Kubernetes/Model/Migration", "CSodium Kinds Crypto CryptoExtras"),
    // Field ownership for server-side apply.
    module("Kubernetes/Pipeline/FieldManagement", "Objects"),
    // Who made each commit, when, and whether it was intent or state.
    module("Kubernetes/Pipeline/Journal", "Kinds"),
    // Who is asking.
    module("Kubernetes/Access/Identity", "Objects"),
    // One indexed cache per process.
    module("Kubernetes/PluginKit/ObjectCache", "Kinds Logging"),
    // The stages between a request and its commit.
    module("Kubernetes/Pipeline/Pipeline", "FieldManagement Identity Journal ObjectCache Streams"),
    // What the agent and the network process keep on their host's disk.
    module("Kubernetes/PluginKit/HostState", "GatewayKinds Kinds Crypto Logging"),
    // Built-in admission plugins.
    module("Kubernetes/Pipeline/Admission", "HostState Pipeline"),
    // ServiceAccount tokens.
    module("Kubernetes/Access/Tokens", "Pipeline WebTokens Crypto"),
    // Authorization.
    module("Kubernetes/Access/RBAC", "PKI Tokens"),
    // Admission that users configure: webhooks, policies.
    module("Kubernetes/Pipeline/DynamicAdmission", "Admission RBAC Logging NIOCore NIOPosix"),
    // Registers the kinds that CRDs define.
    module("Kubernetes/Pipeline/CustomResources", "Pipeline Logging"),
    // What the store holds about addresses that move.
    module("Kubernetes/PluginKit/AddressRecords", "Kinds"),
    // What a network process fails to enforce or serve.
    module("Kubernetes/PluginKit/NetworkFaults", "Views"),
    // Reads the cluster at one revision.
    module("Kubernetes/PluginKit/ClusterView", "ObjectCache"),
    // Finds what is broken, as a pure function.
    module("Plugins/Why/Diagnosis", "AddressRecords ClusterView GatewayKinds NetworkFaults PKI"),
    // Decides the writes of an undo, as a pure function.
    module("Plugins/Undo/Rewinding", "FieldManagement Journal"),
    // The reads and routes of the history API.
    module("Plugins/Undo/History", "CustomResources Diagnosis Rewinding"),
    // The format of kubeconfig files.
    module("Kubernetes/Access/Kubeconfigs", "Documents HTTP Host"),
    // Identity providers and access webhooks.
    module(
        "Kubernetes/Access/SignIn",
        "CEL Identity Kubeconfigs Streams WebTokens Crypto Logging NIOCore NIOPosix NIOSSL"),
    // The audit log.
    module("Kubernetes/Access/Audit", "Host Identity Logging"),
    // Secrets encrypted at rest.
    module("Kubernetes/Access/Encryption", "Kinds Crypto"),
    // How other modules serve paths of the API port.
    module("Kubernetes/Access/PortRoutes", "HTTP Identity"),
    // Priority levels and their queues.
    module("Kubernetes/Access/Fairness", "Identity ObjectCache"),
    // Calls to the Kubernetes API over HTTP.
    module("Kubernetes/Access/KubernetesClient", "Streams NIOCore"),
    // What agents and servers say to each other beside the store's protocol.
    module("Kubernetes/Access/GateCalls", "ObjectCache RemoteStore NIOCore"),
    // The values that configure plugins.
    module("Kubernetes/PluginKit/PluginParameters", "Kinds"),
    // Reads the kernel's routes.
    module("Kubernetes/PluginKit/KernelRoutes", "Host PluginParameters"),
    // What the store holds about the cluster's own configuration.
    module("Kubernetes/PluginKit/ClusterSettings", "AddressRecords PluginParameters"),
    // Restricted store access for agents and the network process.
    module("Kubernetes/Access/NodeGate", "AddressRecords GateCalls GatewayKinds Pipeline"),
    // Runs reconcilers on a `ClusterView`.
    module(
        "Kubernetes/PluginKit/Reconciling",
        "CCrashGuard ClusterView CustomResources DynamicAdmission PluginCore Stalls Logging"),
    // Divides the network process's memory among namespaces.
    module("Kubernetes/PluginKit/NetworkBudget", "ClusterView GatewayKinds"),
    // The Kubernetes HTTP API.
    module(
        "Plugins/APIServer",
        "Audit DynamicAdmission Fairness GateCalls History PortRoutes Crypto Logging NIOCore "
            + "NIOPosix"),
    // The reconcilers of Kubernetes' kinds.
    module("Plugins/Controllers", "AddressRecords PluginParameters Reconciling Logging"),
    // Pod placement.
    module("Plugins/Scheduler", "Reconciling Logging NIOCore NIOPosix"),
    // Keeps the kernel's network state as it is wanted.
    module("Plugins/Network/KernelState", "HostState ObjectCache PluginParameters Stalls"),
    // A host's packet rules.
    module(
        "Plugins/Network/ServiceProxy",
        "AddressRecords KernelRoutes KernelState NetworkBudget NetworkFaults Reconciling Crypto "
            + "Logging NIOCore NIOPosix"),
    // Assigns and announces addresses that move between hosts.
    module("Plugins/Network/Addresses", "AddressRecords Reconciling Logging"),
    // The cluster's DNS server.
    module(
        "Plugins/Network/ClusterDNS",
        "CBatchIO CLDNS NetworkBudget NetworkFaults PluginParameters Logging NIOCore NIOPosix"),
    // Compiles Ingresses and Gateways into routes and statuses; pure.
    module(
        "Plugins/Network/IngressRoutes",
        "AddressRecords CCrypt NetworkBudget NetworkFaults PluginParameters Reconciling Crypto "
            + "NIOCore NIOSSL"),
    // The HTTP proxy, and the loops that keep its routes current.
    module(
        "Plugins/Network/Ingress",
        "CBatchIO Disks IngressRoutes DequeModule Logging NIOCore NIOHTTP1 NIOPosix NIOSSL NIOTLS"),
    // Serves the pages in `dashboard/`.
    module("Plugins/Dashboard", "Backup Pipeline PortRoutes SignIn Crypto NIOPosix"),
    // Accounting for a node's resources.
    module("Plugins/NodeAgent/Resources", "Disks Kinds"),
    // The agent's decisions, as one pure core.
    module("Plugins/NodeAgent/AgentCore", "HostState Resources"),
    // The CRI protocol.
    module("Plugins/NodeAgent/CRIClient", "Documents HTTP NIOCore"),
    // What the agent and its runtimes share.
    module(
        "Plugins/NodeAgent/PodRuntime",
        "AgentCore CNode CRIClient GateCalls KernelState Streams Crypto Logging NIOCore "
            + "NIOPosix"),
    // Pods' volumes on the node.
    module("Plugins/NodeAgent/Volumes", "PodRuntime Reconciling Logging"),
    // Registration of, and calls to, the drivers that plug into a node.
    module("Plugins/NodeAgent/DriverClient", "PodRuntime NIOCore NIOPosix"),
    // Volumes that another program mounts.
    module("Plugins/NodeAgent/CSI", "DriverClient Volumes"),
    // The devices of containers.
    module("Plugins/NodeAgent/Devices", "DriverClient"),
    // The runtime that speaks CRI.
    module("Plugins/NodeAgent/CRI", "CTOML PodRuntime Logging NIOCore NIOPosix"),
    // The runtime that runs the host's programs.
    module("Plugins/NodeAgent/ProcessRuntime", "Volumes NIOCore NIOPosix"),
    // The shell around the agent's core.
    module(
        "Plugins/NodeAgent/NodeAgent",
        "CSI Devices KubernetesClient Crypto Logging NIOCore NIOPosix"),
    // A cluster in memory, on simulated time.
    module(
        "Plugins/Plan/Sandbox",
        "APIServer AgentCore Controllers Keyspace NodeGate Scheduler ServiceProxy HeapModule "
            + "Logging"),
    // What a change would do to a copy of a cluster.
    module("Plugins/Plan/Planning", "Sandbox"),
    // The library for writing plugins.
    module("Libraries/MartletPlugin", "KubernetesClient Reconciling Logging NIOCore"),
    // The library for testing plugins.
    module("Libraries/MartletTesting", "MartletPlugin Sandbox"),
    // The store as a library: embedded, as a client, or in memory.
    module("Libraries/MartletStore", "Backup LocalStore PluginCore NIOCore NIOPosix"),
    // Clusters of replicas under faults, in one thread.
    library("fuzz/Simulator", "Documents ReplicaCore"),
    // The library that runs a program's own code in such a cluster.
    module("Libraries/MartletSimulation", "CClockWatch MartletStore Simulator"),
    // The backups that exist, with one verdict on each copy of a claim; pure.
    module("Plugins/Backups/Catalogue", "Basics"),
    // Decides the next work on backups, as a pure function.
    module("Plugins/Backups/BackupPlanner", "Catalogue"),
    // The records and steps of restores and volume moves, for servers and the simulator alike.
    module("Plugins/Backups/Operations", "Catalogue Host Rewinding Store"),
    // Keeps child processes running.
    module("Hosts/Supervisor/Supervisor", "Processes Stalls Logging"),
    // Converts the settings files of earlier releases.
    module("Hosts/Migrations", "Documents MemberFiles"),
    // What flags ask for, as a data directory remembers it; imports no plugin.
    module(
        "Hosts/Configuration/HostFiles",
        "Audit ClusterSettings Migrations SignIn Supervisor Tokens Logging SwiftASN1 X509"),
    // Declares a host's settings, and resolves them from their sources; pure.
    module("Hosts/Configuration/Configuration", "HostFiles"),
    // Decides the set-up of a host, and the steps from what runs to what is wanted; pure.
    module("Hosts/Configuration/HostPlan", "Configuration"),
    // Runs a cluster in namespaces of its own.
    module("Hosts/Supervisor/Isolation", "HostFiles"),
    // A cluster's certificates and keys, their rotation, and the clients that use them.
    module(
        "Hosts/Credentials",
        "Encryption GateCalls HostFiles KernelRoutes KubernetesClient Crypto Logging NIOCore "
            + "NIOPosix SwiftASN1 X509"),
    // Makes a host a member: tokens, names and addresses.
    module(
        "Hosts/Membership/Joining",
        "Addresses CRI Credentials HostPlan LocalStore PortRoutes ServiceProxy Logging NIOPosix"),
    // The registry to which a local cluster's user pushes images.
    module("Hosts/Supervisor/ImageRegistry", "Disks Documents HTTP Crypto NIOCore"),
    // Verifies, encrypts and decrypts one backup file.
    module("Plugins/Backups/BackupFiles", "Backup Catalogue HostFiles"),
    // Carries the data of local volumes to or from their nodes.
    module(
        "Plugins/Backups/VolumeCopies",
        "Backup Credentials NodeGate Operations PortRoutes Volumes Crypto Logging NIOCore NIOPosix"
    ),
    // Repairs a restic repository without losing anything that can still be read.
    module("Plugins/Backups/ResticRepair", "CSodium CZstd Host Crypto CryptoExtras"),
    // Keeps backups in a folder, on a remote or in a repository.
    module(
        "Plugins/Backups/Destinations",
        "BackupFiles BackupPlanner ClusterSettings ImageRegistry Replica ResticRepair VolumeCopies "
            + "Crypto Logging"),
    // Brings back a claim, a namespace or a cluster.
    module(
        "Plugins/Backups/Restoring",
        "Addresses CSQLite Destinations EtcdAPI History Migration Scheduler Logging NIOCore "
            + "NIOPosix"),
    // Keeps hosts in step with the cluster's settings.
    module("Hosts/Configuration/SettingsSync", "Destinations Joining Logging"),
    // Shows what the files of a store hold: `martlet dump`.
    module(
        "Programs/Inspection",
        "BackupFiles Encryption EtcdAPI Migration PlainKeys Rewinding ArgumentParser"),
    // Applies the folder of `--manifests`.
    module("Hosts/Supervisor/ManifestFolder", "Credentials History Logging"),
    // Measures the health of hosts and members.
    module(
        "Hosts/Health/Health",
        "Diagnosis EtcdAPI ServiceProxy VolumeCopies Logging NIOCore NIOPosix"),
    // Runs what a host's specification asks for.
    module(
        "Hosts/Supervisor/Launcher",
        "IngressRoutes Isolation ManifestFolder NodeAgent Restoring SettingsSync Crypto NIOCore "
            + "NIOPosix"),
    // Assembles the modules into processes.
    module(
        "Programs/Server",
        "ClusterDNS Dashboard Health Housekeeping Ingress Launcher MartletPlugin Planning "
            + "ProcessRuntime ServerOptions Logging NIOCore NIOPosix"),
    // Examines or cleans a host: `status`, `check`, `reset`.
    module("Hosts/Health/Maintenance", "Server NIOCore NIOPosix"),
    // The command line.
    module(
        "Programs/CLI",
        "EtcdMember Inspection Maintenance ArgumentParser Logging NIOCore NIOPosix"),
]

/// The programs, and the libraries that only they and the tests use.
let tools: [Target] = [
    program("Sources/Programs/martlet", "CBlockingCalls CJemalloc CLI", standalone + wrappers),
    library("Tests/TestSupport", "Keyspace"),
    library("fuzz/NetworkFuzzTargets", "ClusterDNS Ingress NIOCore"),
    library("fuzz/ObjectFuzzTargets", "CEL FieldManagement"),
    library("fuzz/ClusterSimulator", "Operations Planning"),
    program("fuzz/cluster-fuzz", "CJemalloc ClusterSimulator ArgumentParser", standalone),
    library("fuzz/Targets", "Backup Bolt EtcdMessages", name: "FuzzTargets"),
    program("fuzz/crash-images", "CRecorder ReplicaCore"),
    program("fuzz/raft-fuzz", "CJemalloc Simulator ArgumentParser", standalone),
    program("tools/programs/json-bench", "CJemalloc ObjectCache"),
    program("tools/programs/keyspace-bench", "Keyspace ArgumentParser"),
    program("tools/programs/martlet-dump", "Inspection ArgumentParser", standalone),
    program(
        "tools/programs/node-load", "CJemalloc GateCalls PKI ArgumentParser NIOCore NIOPosix",
        standalone),
    program(
        "tools/programs/store-bench", "EtcdMessages HTTP Host ArgumentParser NIOCore NIOPosix"),
    library("tools/programs/store-judgement", "Simulator", name: "StoreJudgement"),
    program(
        "tools/programs/store-load", "RemoteStore StoreJudgement ArgumentParser NIOCore NIOPosix"),
]

/// The test targets, without the suffix `Tests`. Tests/EndToEnd drives the built programs instead.
let unitTests: [Target] = [
    tests("Addresses", "Addresses"),
    tests("APIServer", "APIServer SignIn TestSupport Crypto CryptoExtras Logging NIOCore NIOPosix"),
    tests("Admission", "Audit Controllers Encryption NodeGate TestSupport"),
    tests("Backup", "Backup TestSupport"),
    tests("BackupPlanner", "BackupPlanner"),
    tests("Basics", "Basics"),
    tests("Bolt", "Bolt"),
    tests("CEL", "CEL"),
    tests("CLI", "CLI TestSupport ArgumentParser Logging"),
    tests("ClusterDNS", "ClusterDNS NIOCore NIOPosix Logging"),
    tests("ClusterSettings", "ClusterSettings"),
    tests("ClusterSimulator", "ClusterSimulator", in: "Fuzz"),
    tests("Configuration", "Configuration"),
    tests("Controllers", "Controllers Scheduler TestSupport Logging"),
    tests("Credentials", "Credentials TestSupport"),
    tests("CustomSchemas", "CustomSchemas"),
    tests("Dashboard", "Dashboard TestSupport"),
    tests("Diagnosis", "Diagnosis"),
    tests("Disks", "TestSupport"),
    tests("Documents", "Documents"),
    tests(
        "EtcdAPI",
        "EtcdAPI PKI RemoteStore TestSupport Crypto CryptoExtras NIOCore NIOEmbedded NIOPosix"),
    tests("EtcdMember", "EtcdMember"),
    tests("EtcdMessages", "EtcdMessages Keyspace"),
    tests("ExtremeValues", "AgentCore Controllers Scheduler TestSupport", in: "Plugins"),
    tests("Fairness", "Fairness"),
    tests("FieldManagement", "FieldManagement Kinds"),
    tests("FuzzTargets", "FuzzTargets NetworkFuzzTargets ObjectFuzzTargets", in: "Fuzz"),
    tests("HTTP", "HTTP PKI TestSupport Logging NIOCore NIOPosix"),
    tests("Health", "Health TestSupport"),
    tests("History", "History"),
    tests("HostPlan", "HostPlan"),
    tests("HostState", "HostState TestSupport Logging"),
    tests("Host", "Host"),
    tests("ImageImport", "PodRuntime TestSupport", in: "Plugins/NodeAgent"),
    tests("ImageRegistry", "ImageRegistry TestSupport NIOCore NIOPosix"),
    tests("Ingress", "Ingress NIOCore NIOEmbedded NIOHTTP1 NIOPosix"),
    tests("Inspection", "Inspection TestSupport ArgumentParser"),
    tests("Isolation", "Isolation"),
    tests("Joining", "Joining TestSupport"),
    tests("Keyspace", "KeyspaceInspection TestSupport"),
    tests("Kinds", "Kinds"),
    tests("KubernetesClient", "KubernetesClient NIOCore NIOPosix"),
    tests("Launcher", "Launcher TestSupport"),
    tests("LMDB", "LMDB"),
    tests("Maintenance", "Maintenance TestSupport"),
    tests("ManifestFolder", "ManifestFolder"),
    tests("MartletStore", "EtcdAPI MartletSimulation PKI TestSupport NIOCore NIOPosix"),
    tests("MartletSimulation", "MartletSimulation"),
    tests("PluginCore", "PluginCore"),
    tests("ResticRepair", "ResticRepair"),
    tests("Migration", "Migration Crypto CryptoExtras"),
    tests("NetworkBudget", "NetworkBudget"),
    tests("NodeAgent", "CRI NodeAgent ProcessRuntime Logging NIOCore NIOPosix"),
    tests("ObjectCache", "Reconciling TestSupport"),
    tests("Objects", "Kinds"),
    tests("Operations", "Operations"),
    tests("PKI", "PKI"),
    tests("PlainKeys", "PlainKeys TestSupport"),
    tests("RE2", "RE2"),
    tests("Raft", "Raft"),
    tests("Reconciling", "Reconciling"),
    tests("Restoring", "Restoring TestSupport"),
    tests("ReplicaCore", "KeyspaceInspection TestSupport"),
    tests("Replica", "LocalStore PKI TestSupport NIOCore NIOEmbedded NIOPosix"),
    tests("Rewinding", "Rewinding"),
    tests("Sandbox", "MartletTesting Planning"),
    tests("Scheduler", "Scheduler"),
    tests("KernelState", "KernelState"),
    tests("ServiceProxy", "ServiceProxy"),
    tests("SettingsSync", "SettingsSync"),
    tests("HostFiles", "HostFiles TestSupport"),
    tests("Simulator", "Simulator", in: "Fuzz"),
    tests("StoreJudgement", "StoreJudgement", in: "Fuzz"),
    tests("Streams", "PKI Streams NIOCore NIOPosix"),
    tests("TimeZones", "TimeZones"),
    tests("Watchdog", "Stalls"),
    tests("WebTokens", "WebTokens Crypto CryptoExtras"),
    tests("WriteAheadLog", "WriteAheadLog"),
]

let fuzzers: [Target] =
    fuzzed.isEmpty
    ? []
    : [
        .target(name: "CFuzzer", path: "fuzz/LibFuzzer/Sources/CFuzzer"),
        fuzzer("fuzz-decoders", "FuzzTargets", define: "DECODERS"),
        fuzzer("fuzz-objects", "ObjectFuzzTargets", define: "OBJECTS"),
        fuzzer("fuzz-network", "NetworkFuzzTargets", define: "NETWORK"),
    ]

let programs: [String] = (cModules + tools).filter { $0.type == .executable }.map(\.name)

/// `swift build` takes one product at a time, or else also builds the dependencies' demos.
let groups: [Target] =
    profile == nil
    ? []
    : [
        library("tools/building/ClusterPrograms", "martlet martlet-shim martlet-dump"),
        // The tutorial's test compiles against that library.
        library(
            "tools/building/AllPrograms", programs.joined(separator: " ") + " MartletSimulation"),
    ]

let package = Package(
    name: "martlet",
    products: words("MartletPlugin MartletSimulation MartletStore MartletTesting").map {
        Product.library(name: $0, targets: [$0])
    } + programs.map { Product.executable(name: $0, targets: [$0]) },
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
    targets: cModules + modules + tools + fuzzers + unitTests,
    // As BoringSSL's, so that one precompiled header serves all C++ files.
    cxxLanguageStandard: .cxx17
)

// SwiftPM recompiles a module only when a direct dependency changes. One that imports an indirect
// dependency would keep the old layouts of its types, and crash. The form `.target` marks these
// additions.
for target in package.targets {
    let direct: [String] = dependencyNames(of: target)
    target.dependencies += reachable(from: direct).subtracting(direct).sorted().map {
        .target(name: $0)
    }
}
package.targets += groups

// MARTLET_TESTS=Objects,Scheduler builds only those test targets and what they import.
if let selection: String = Context.environment["MARTLET_TESTS"] {
    let needed: Set<String> = reachable(from: selection.split(separator: ",").map { $0 + "Tests" })
    package.targets.removeAll { !needed.contains($0.name) }
    package.products = []
}

// MARK: Making targets

func words(_ text: String, separator: Character = " ") -> [String] {
    text.split(separator: separator).map(String.init)
}

func dependencies(_ names: String) -> [Target.Dependency] {
    words(names).map { name in
        let origin: String? = products.first { words($0.value).contains(name) }?.key
        return origin.map { .product(name: name, package: $0) } ?? .byName(name: name)
    }
}

func system(_ name: String, _ pkgConfig: String, apt: String) -> Target {
    .systemLibrary(
        name: name, path: "Sources/Support/\(name)", pkgConfig: pkgConfig, providers: [.apt([apt])])
}

func library(_ path: String, _ imports: String, name: String? = nil) -> Target {
    let name: String = name ?? words(path, separator: "/").last ?? path
    let protos = [
        "CRIClient": "cri", "DriverClient": "drivers", "EtcdMessages": "etcd", "GateCalls": "gate",
    ]
    return .target(
        name: name, dependencies: dependencies(imports), path: path,
        exclude: protos[name].map { [$0 + ".proto"] } ?? [],
        swiftSettings: settings(name))
}

func module(_ path: String, _ imports: String) -> Target {
    library("Sources/" + path, imports)
}

func program(_ path: String, _ imports: String, _ linking: [LinkerSetting] = []) -> Target {
    let name: String = words(path, separator: "/").last ?? path
    return .executableTarget(
        name: name, dependencies: dependencies(imports), path: path, swiftSettings: settings(name),
        linkerSettings: linking)
}

/// The tests of Sources/Storage/Raft are in Tests/Storage/RaftTests. Those that are named after no
/// module give their folder.
@MainActor
func tests(_ name: String, _ imports: String, in folder: String? = nil) -> Target {
    let mirrored: String? = modules.first { $0.name == name }?.path.map {
        words($0, separator: "/").dropFirst().dropLast().joined(separator: "/")
    }
    guard let folder: String = folder ?? mirrored else {
        fatalError("there is no module \(name): give the folder of \(name)Tests")
    }
    return .testTarget(
        name: name + "Tests", dependencies: dependencies(imports),
        path: "Tests/\(folder)/\(name)Tests",
        exclude: name == "Objects" ? ["Golden"] : [], swiftSettings: settings(name + "Tests"),
        linkerSettings: [.unsafeFlags(["-use-ld=lld"])])
}

func fuzzer(_ name: String, _ properties: String, define: String) -> Target {
    .executableTarget(
        name: name, dependencies: ["CFuzzer", .byName(name: properties)],
        path: "fuzz/LibFuzzer/Sources/\(name)", swiftSettings: house + [.define(define)],
        // The default linker fails on the sanitizers' sections.
        linkerSettings: [.unsafeFlags(["-sanitize=fuzzer,address", "-use-ld=lld"])])
}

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
