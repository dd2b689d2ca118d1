import APIServer
import Admission
import Basics
import Configuration
import Controllers
import Credentials
import EtcdAPI
import Glibc
import HTTP
import Host
import HostFiles
import Kinds
import Logging
import NIOCore
import Objects
import PluginCore
import Reconciling
import Store
import Supervisor

/// Runs the controllers and the scheduler in a child process, so that their crashes leave the
/// store and the API serving. There is no child while other servers lead them.
///
/// The child uses the server's own store through a Unix socket, and so needs no credentials.
struct PluginSupervisor: Sendable {
    /// How long a stopping server waits for the child to hand over its leadership.
    static let grace: Duration = .seconds(1)

    let hostFiles: StoredHost
    var directory: DataDirectory { hostFiles.directory }
    let replica: Int
    let store: any Store
    let isOnEtcd: Bool
    let group: any EventLoopGroup
    let kubernetes: KubernetesOptions
    let log: Logger
    let api: APIServer?
    /// False for a store without Kubernetes, which runs only the programs of `--plugin`.
    var servesKubernetes: Bool = true
    /// The index of a `--plugin` program to run instead. Such a child always runs.
    var userPlugin: Int?
    let watchdog: PluginWatchdog = PluginWatchdog()

    private var userProgram: String? { userPlugin.map { kubernetes.pluginPaths[$0] } }

    /// Runs until the task is cancelled.
    func run() async {
        await withTaskGroup(of: Void.self) { tasks in
            for index in kubernetes.pluginPaths.indices {
                var supervisor: PluginSupervisor = self
                supervisor.userPlugin = index
                tasks.addTask { [supervisor] in await supervisor.keepChildRunning() }
            }
            if servesKubernetes { await keepChildRunning() }
        }
    }

    private func keepChildRunning() async {
        let components: [KubernetesOptions.Component] = [.controllers, .scheduler]
        var plugins: [String] = components.filter(kubernetes.isEnabled).map(\.rawValue)
        if !kubernetes.isEnabled(.controllers) { plugins.append(DefinitionService.plugin) }
        var restarts = RestartPolicy()
        var hasFailed: Bool = false
        while !Task.isCancelled {
            // After a crash the child starts at once, to publish which object caused it.
            if !hasFailed, userPlugin == nil, !(await waitForTurn(plugins)) { continue }
            do {
                try await serveChild()
                hasFailed = false
            } catch {
                hasFailed = true
                log.error("plugin \(userProgram ?? "process"): \(error)")
                if case .restart(let delay) = restarts.died(exitCode: nil, now: .now()) {
                    try? await Task.sleep(for: .milliseconds(delay))
                }
            }
        }
    }

    /// Servers take turns, so that usually only one starts a child and leads both plugins.
    private func waitForTurn(_ plugins: [String]) async -> Bool {
        let seats = LeaderSeats(store: store, plugins: plugins)
        do {
            if plugins == [DefinitionService.plugin] { try await waitForDefinition() }
            try await seats.waitForVacancy()
            try await Task.sleep(for: .milliseconds(200 * min(replica - 1, 5)))
            return try await seats.hasVacancy()
        } catch {
            try? await Task.sleep(for: .milliseconds(200))
            return false
        }
    }

    /// A child is sent every write of the cluster, so none starts only to wait for definitions.
    private func waitForDefinition() async throws {
        let definitions: KeyRange = ResourceKind.customResourceDefinition.prefix()
        var request = RangeRequest(definitions, limit: 1)
        request.keysOnly = true
        let found: RangeResponse = try await store.range(request)
        guard found.keyValues.isEmpty else { return }
        try await store.waitForChange(in: definitions, after: found.revision)
    }

    private func serveChild() async throws {
        let socket = try PluginSocket(fallback: directory.path)
        defer { socket.remove() }
        var router = GRPCRouter()
        // A plugin on plain keys compares every key that it has read.
        let limits = RequestLimits(operationsMax: Limits.transactionOperationsCeiling)
        EtcdAPI.register(on: &router, store: store, limits: limits)
        let server: HTTPServer = try await HTTPServer.start(
            host: "", port: 0, unixPath: socket.listenPath, group: group,
            handler: api?.pluginHandler(store: router) ?? router)
        let failure: String? = await runChild(socket)
        await server.stop()
        if let failure { throw HostError(failure) }
    }

    /// Returns why the child failed, or nil after an orderly exit.
    private func runChild(_ socket: PluginSocket) async -> String? {
        var ends: [Int32] = [-1, -1]
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard unsafe socketpair(AF_UNIX, type, 0, &ends) == 0 else {
            return "cannot make a socket pair: \(errnoText(errno))"
        }
        let (link, childLink): (Int32, Int32) = (ends[0], ends[1])
        defer { for end in ends { close(end) } }
        var arguments: [String] = [CommandLine.arguments.first ?? "martlet", "plugins"]
        arguments += ["--data-dir", directory.path, "--replica", String(replica)]
        arguments += ["--socket-folder", socket.folder]
        let folder: String =
            directory.pluginsPath(replica) + (userPlugin.map { "-\($0 + 1)" } ?? "")
        var variables: [String] = (userProgram == nil ? AllocatorProfile.compact : .standard)
            .variables
        do {
            if let userProgram {
                arguments = [userProgram, "--socket-folder", socket.folder, "--crash-dir", folder]
                arguments +=
                    servesKubernetes
                    ? ["--service-cidr", try hostFiles.network.serviceCIDR]
                    : [PluginLink.storeOnlyFlag]
                if servesKubernetes {
                    let admission = try AdmissionSettings(kubernetes.access, on: hostFiles)
                    arguments += [AdmissionSettings.flag, admission.argument]
                }
            } else {
                var specification = HostSpecification(directory: directory)
                specification.kubernetes = kubernetes
                variables.append(try specification.handOver())
            }
        } catch {
            return "cannot start: \(error)"
        }
        if isOnEtcd { arguments.append("--on-etcd") }
        var launch = ChildLaunch(arguments)
        // This is the server's own program even after an upgrade has replaced the file.
        launch.program = userProgram ?? "/proc/self/exe"
        launch.variables = variables
        launch.fourthDescriptor = childLink
        let pid: pid_t
        do { pid = try launch.start(output: STDERR_FILENO) } catch {
            return "cannot start: \(errnoText(error.code))"
        }
        let pidPath: String = folder + "/pid"
        try? Files.ensureDirectory(folder, mode: 0o700)
        try? Files.replace(pidPath, with: Bytes("\(pid)\n".utf8))
        defer { Files.remove(pidPath) }
        async let _: Void = userPlugin == nil ? watchdog.watch(pid, link: link, log: log) : ()
        let exit = await withTaskCancellationHandler {
            await Self.waitForExit(of: pid)
        } onCancel: {
            shutdown(link, Int32(SHUT_RDWR))
        }
        guard let code = exit.code else { return "ended by signal \(exit.signal)" }
        return code == 0 && (userPlugin == nil || Task.isCancelled)
            ? nil : "exited with code \(code)"
    }

    private static func waitForExit(of pid: pid_t) async -> ChildExit {
        await withCheckedContinuation { continuation in
            startThread("plugin-wait") { continuation.resume(returning: .wait(for: pid)) }
        }
    }
}
