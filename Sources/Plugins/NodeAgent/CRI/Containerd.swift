import AgentCore
import Basics
import CMartlet
import Glibc
import Host
import NIOPosix
import PluginParameters
import PodRuntime
import Resources

/// Supervises a node's private containerd. It ends with the agent, unless it `outlivesAgent`. Its
/// containers keep running either way.
public final class Containerd: Sendable {
    private struct State: Sendable {
        var pid: Int32?
        var isStopping: Bool = false
        var exits: Int = 0
        /// How many runs in a row have ended over a damaged database.
        var damagedRuns: Int = 0
        var hasNamedDamage: Bool = false
        /// Why the damaged folder was not set aside.
        var damage: String?
        var configuration: ContainerdConfiguration
    }

    private static let programs: [String] = [
        "containerd", "containerd-shim-runc-v2", "ctr", "runc",
    ]

    let files: ContainerdFiles
    private let outlivesAgent: Bool
    private let program: String
    private let network: PodNetwork
    let addresses: AddressFolder
    /// This is nil where the CNI plugins are the user's.
    private let plugins: NetworkPluginServer?
    private let state: Watched<State>
    /// The kernel ties containerd's life to the thread that started it.
    private let thread = NIOThreadPool(numberOfThreads: 1)

    /// Why containerd cannot run on this host, or nil.
    public static func obstacle() -> String? {
        guard martlet_can_isolate() else { return "it needs root" }
        var missing: [String] = programs.filter { HostProgram.find($0) == nil }
        if HostPortKeeper.needsPortmap, portmap == nil { missing.append("the CNI plugins") }
        if !BuiltInImages.hasBusybox { missing.append("a static busybox") }
        guard !missing.isEmpty else {
            return ShimProgram.isPresent ? nil : "cannot find martlet-shim beside this program"
        }
        return "cannot find \(missing.joined(separator: ", ")); install the packages containerd,"
            + (BuiltInImages.hasBusybox
                ? " runc and containernetworking-plugins"
                : " runc, containernetworking-plugins and busybox-static")
    }

    /// The host's plugin for host ports, if this host needs it.
    private static let portmap: String? = ["/usr/lib/cni", "/usr/libexec/cni", "/opt/cni/bin"]
        .map { $0 + "/portmap" }.first { HostPortKeeper.needsPortmap && Files.exists($0) }

    /// Writes its files. Blocking.
    init(_ files: ContainerdFiles, network: PodNetwork, outlivesAgent: Bool) throws {
        guard let program = HostProgram.find("containerd") else {
            throw RuntimeError("RuntimeNotReady", Self.obstacle() ?? "cannot find containerd")
        }
        (self.files, self.network, self.outlivesAgent) = (files, network, outlivesAgent)
        self.program = program
        try files.prepare()
        let own: String = files.run + "/plugins"
        addresses = AddressFolder("\(files.addressFolder)/\(network.bridge)")
        let plugin = NetworkPlugin(network, addresses: addresses)
        plugins =
            network.node.cni == nil
            ? NetworkPluginServer(folder: own, plugin: plugin, portmap: Self.portmap) : nil
        let folders = network.node.cni ?? (configuration: files.networks, plugins: own)
        let base = files.baseSettings(plugins: folders.plugins, networks: folders.configuration)
        let configuration = try ContainerdConfiguration(files, base: base, program: program)
        state = Watched(State(configuration: configuration))
        try configuration.write()
        _ = try files.writeConfiguration(of: network)
        try SandboxSeccomp.keep(in: files)
        try plugins?.start()
    }

    /// Whether the configuration has a handler `crun` that may stand in for the default. Blocking.
    func allowsCrunAsDefault() throws -> Bool {
        try TOMLSettings(Files.loadText(files.config), file: files.config).allowsCrunAsDefault
    }

    /// Whether it runs with drop-in files under which no sandbox has started yet.
    var isOnTrial: Bool { state.value.configuration.isOnTrial }

    var pid: Int32? { state.value.pid }

    /// What keeps a damaged database in place, and what its owner can do.
    var damage: String? { state.value.damage }

    var driver: CgroupDriver { state.value.configuration.driver }

    /// Why the drop-in files are not in use.
    var refusal: String? { state.value.configuration.refusal }

    /// Names the drop-in files in use, for the end of a failure's text.
    var advice: String { state.value.configuration.advice }

    /// Keeps the drop-in files, or after a failure restarts containerd as it was before them.
    func concludeTrial(failure: String?) async throws {
        try await onThread { [state, files] in
            var configuration: ContainerdConfiguration = state.value.configuration
            defer { state.update { [configuration] in $0.configuration = configuration } }
            guard let failure else { return try configuration.accept() }
            configuration.refuse(failure)
            try configuration.write()
            try Files.replace(files.loadedConfig, with: try Files.read(files.config))
        }
        if failure != nil { await terminate() }
    }

    /// Writes again what is gone. Returns whether that was the CNI configuration or its
    /// plugin. Blocking.
    func restoreFiles() throws -> Bool {
        if !Files.exists(files.run) { try files.prepare() }
        try Files.makeDirectories(files.run + "/tmp", mode: 0o711)
        if !Files.exists(files.config) { try state.value.configuration.write() }
        try SandboxSeccomp.keep(in: files)
        let hadPlugins: Bool = plugins?.isIntact ?? true
        if !hadPlugins { try plugins?.start() }
        let hadFolder: Bool = Files.exists(files.networks)
        guard try files.writeConfiguration(of: network) else { return !hadPlugins }
        // containerd watches the folder that it found at its start.
        if !hadFolder { try blockOn { await self.terminate() } }
        return true
    }

    /// What a sandbox needs of the host and does not find. Blocking.
    func missingPrograms() -> [String] {
        let needsPortmap: Bool = plugins != nil && HostPortKeeper.needsPortmap
        return (Self.programs + (needsPortmap ? [Self.portmap ?? "portmap"] : []))
            .filter { HostProgram.find($0) == nil }
    }

    /// Returns when containerd has ended. Until `stop`, another follows. Containers run on.
    /// With `dumpsStacks`, it is first asked to write its goroutines to its log.
    func terminate(dumpsStacks: Bool = false) async {
        guard let pid: Int32 = state.value.pid else { return }
        for signal in [dumpsStacks ? SIGQUIT : SIGTERM, SIGKILL] {
            state.update { if $0.pid == pid { kill(pid, signal) } }
            await state.wait(milliseconds: 1_000) { $0.pid != pid }
        }
    }

    /// Begins anew if this error of a running containerd names a damaged database.
    func recover(from error: String) async {
        guard DatabaseDamage.isNamed(in: error) || DatabaseDamage.isInconsistent(in: error),
            damage == nil
        else { return }
        state.update { $0.hasNamedDamage = true }
        await terminate()
    }

    /// Returns when the socket exists. `onExit` describes each unexpected exit.
    func start(onExit: @escaping @Sendable (String) -> Void) async throws {
        let adopted: Int32? = outlivesAgent ? adoptable(program: program) : nil
        if adopted == nil {
            await Self.endLeftover(files)
            Files.remove(files.socket)
            try Files.replace(files.loadedConfig, with: try Files.read(files.config))
        }
        state.update { $0.pid = adopted }
        thread.start()
        thread.submit { _ in self.supervise(adopting: adopted, onExit) }
        while !Files.exists(files.socket) {
            if state.value.exits >= 3 {
                let line: String = try await onThread { self.damage ?? self.lastLogLine }
                let failure: String = "containerd does not start: \(line)\(advice)"
                guard isOnTrial else { throw RuntimeError("RuntimeNotReady", failure) }
                try await concludeTrial(failure: failure)
                state.update { $0.exits = 0 }
            }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    func stop() async {
        state.update { $0.isStopping = true }
        await terminate()
        try? await thread.shutdownGracefully()
        try? await onThread { [plugins] in plugins?.stop() }
        Files.remove(files.pidFile)
        Files.remove(files.socket)
    }

    /// Removes the run directory, unless a container's file system is still mounted in it.
    func removeState() {
        plugins?.uninstall()
        // containerd 2 leaves this mount behind when a sandbox dies by itself.
        let sandboxes: String = files.run + "/state/io.containerd.grpc.v1.cri/sandboxes"
        // If they cannot be listed, their mounts stay and keep the directory.
        for id in (try? Files.entries(sandboxes)) ?? [] {
            _ = unsafe martlet_unmount("\(sandboxes)/\(id)/shm")
        }
        let run = Files.resolved(files.run) ?? files.run
        guard let mounts = try? MountTable(), !mounts.contains(run), mounts.first(below: run) == nil
        else { return }
        Files.remove(files.run)
        Files.remove(files.socketLink)
    }

    /// The shims of this containerd whose bundle is deleted or is that pod's, by the bundle's id.
    /// None of them runs a process of another pod.
    func leftoverShims(after uid: String) -> [String: Int32] {
        var found: [String: Int32] = [:]
        for pid in Files.kernelEntries("/proc").compactMap({ Int32($0) })
        where Files.kernelText("/proc/\(pid)/comm") == "containerd-shim\n" {
            let line: String = Files.kernelText("/proc/\(pid)/cmdline") ?? ""
            let words: [String] = line.split(separator: "\0").map(String.init)
            guard words.contains(files.socket),
                case .success(let bundle) = Result(catching: {
                    try Files.readTextIfPresent("/proc/\(pid)/cwd/config.json")
                }), bundle.map({ PodCgroups.isNamed(pod: uid, in: $0) }) != false,
                let id: String = words.drop(while: { $0 != "-id" }).dropFirst().first
            else { continue }
            // A busy containerd may start a second shim for a pod, in the bundle of a container.
            // That shim goes on running the pod's later containers after the bundle is deleted.
            let isInUse: Bool = (ProcessTable().children[pid] ?? []).contains {
                !PodCgroups.isNamed(pod: uid, in: Files.kernelText("/proc/\($0)/cgroup") ?? "")
            }
            if bundle != nil || !isInUse { found[id] = pid }
        }
        return found
    }

    private var lastLogLine: String {
        let file = LogFile(files.log)
        file.open(tailLines: 1)
        return String(decoding: file.read().dropLast(), as: UTF8.self)
    }

    private func supervise(adopting adopted: Int32?, _ onExit: (String) -> Void) {
        if let adopted {
            // It is not a child of this process.
            while Self.isRunning(adopted, files) { usleep(250_000) }
            state.update { $0.pid = nil }
            if state.value.isStopping { return }
            onExit("containerd has ended and is restarted; its log: \(files.log)")
        }
        var pause: UInt64 = 100
        let output = LogFile(files.log)
        output.open(tailLines: 0)
        while let started = spawn() {
            let began = MonotonicTime.now()
            let outcome =
                switch started {
                case .success(let pid): wait(for: pid)
                case .failure(let error): "did not start: \(error)"
                }
            let hasRecovered: Bool = recoverIfDamaged(output)
            state.update { state in
                state.pid = nil
                state.exits = hasRecovered ? 0 : state.exits + 1
            }
            if state.value.isStopping { return }
            onExit("containerd \(outcome) and is restarted; \(damage ?? "its log: " + files.log)")
            let now = MonotonicTime.now()
            pause = now.milliseconds(since: began) > 10_000 ? 100 : min(pause * 2, 10_000)
            let end: MonotonicTime = now.advanced(milliseconds: pause)
            while MonotonicTime.now() < end, !state.value.isStopping { usleep(50_000) }
        }
    }

    /// Call it after each exit. One crash is no proof of damage, so this waits for a second one.
    private func recoverIfDamaged(_ output: LogFile) -> Bool {
        var said: Bytes = []
        while case let piece = output.read(), !piece.isEmpty { said = said.suffix(1 << 20) + piece }
        let isBlamed: Bool = DatabaseDamage.isCause(ofExit: String(decoding: said, as: UTF8.self))
        let isDamaged: Bool = state.update { state in
            (state.damagedRuns, state.damage) = (isBlamed ? state.damagedRuns + 1 : 0, nil)
            return exchange(&state.hasNamedDamage, with: false) || state.damagedRuns >= 2
        }
        guard isDamaged else { return false }
        do { try files.setDamagedDataAside() } catch {
            state.update { $0.damage = "\(error)" }
            return false
        }
        state.update { $0.damagedRuns = 0 }
        return true
    }

    /// The process id; nil after `stop`.
    private func spawn() -> Result<Int32, any Error>? {
        var launch = ChildLaunch(
            daemon: [program, "--config", files.config], isTied: !outlivesAgent)
        launch.variables = Self.environment()
        return state.update { [launch] state -> Result<Int32, any Error>? in
            guard !state.isStopping else { return nil }
            let started = Result<Int32, any Error> { try launch.start(logPath: files.log) }
            state.pid = try? started.get()
            return started
        }
    }

    private func wait(for pid: Int32) -> String {
        try? Files.replace(files.pidFile, with: Bytes("\(pid)\n".utf8))
        let exit = ChildExit.wait(for: pid)
        return exit.code.map { "exited with code \($0)" } ?? "was killed by signal \(exit.signal)"
    }

    /// The search path, proxy settings and trusted certificates are passed on.
    static func environment() -> [String] {
        let own: [Substring] = (Files.kernelText("/proc/self/environ") ?? "").split(separator: "\0")
        let path: Substring = own.first { $0.hasPrefix("PATH=") } ?? "PATH=/usr/local/bin"
        let names: [String] = ["HTTP_PROXY=", "HTTPS_PROXY=", "NO_PROXY=", "SSL_CERT_"]
        var result: [String] = ["\(path):/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"]
        for entry in own where names.contains(where: { entry.uppercased().hasPrefix($0) }) {
            result.append(String(entry))
        }
        return result
    }
}
