import AgentCore
import Basics
import CRIClient
import Host
import PodRuntime

/// Ready means that a pod can start. What that takes is restored, or else named in `problem`.
extension CRIRuntime {
    /// Pods that fail for reasons of their own cause no more trials than this allows.
    private static let trialPauseMilliseconds: UInt64 = 30_000

    /// Checks the host, and tries a sandbox unless one runs with this configuration. Returns what
    /// is wrong but leaves the node Ready; `monitor` reports that, and removes the sandbox.
    public func checkHost() async -> [String] {
        let hasSandbox: Bool = state.value.sandboxes.values.contains(where: \.pod.isReady)
        if let daemon, daemon.isOnTrial || !hasSandbox {
            await runTrial(leavesSandbox: true)
            await concludeTrial(of: daemon)
        } else if await tryCrun() {
            state.update { $0.hasLeftTrial = true }
        }
        var found: [(reason: String, message: String)] = []
        for case (let name, let problem?) in (try? await host.blocking { HostNeeds.examine() })
            ?? []
        {
            found.append(("HostCheckFailed", "this host lacks \(name): \(problem)"))
        }
        if let refusal: String = daemon?.refusal { found.append(("InvalidDropIn", refusal)) }
        state.update { [found] in $0.startWarnings = found }
        return found.map(\.message)
    }

    private func concludeTrial(of daemon: Containerd) async {
        guard daemon.isOnTrial else { return }
        let failure: String? = state.value.trialProblem
        do {
            try await daemon.concludeTrial(failure: failure)
            guard failure != nil else { return }
            _ = try await Self.version(of: client)
            await trySandbox()
        } catch {
            log.warning("containerd's drop-in files: \(error)")
        }
    }

    /// Runs until the task is cancelled or the node stops.
    func keepReady() async {
        for (reason, message) in state.value.startWarnings { warn(reason, message) }
        await removeLeftTrial()
        var nextTrial = MonotonicTime.now()
        while await Pulse.deadlines.nextBeat(ofMilliseconds: 5_000) {
            // A stop waits for this round, and then removes what it has made.
            state.update { $0.sandboxesStarting += 1 }
            defer { state.update { $0.sandboxesStarting -= 1 } }
            if state.value.isStopping { return }
            let loss: String? = await restore()
            state.update { $0.loss = loss }
            guard loss == nil, daemon != nil else { continue }
            if let problem: String = state.value.trialProblem {
                await daemon?.recover(from: problem)
                await trySandbox()
            } else if state.value.hasSandboxFailed, nextTrial <= .now() {
                state.update { $0.hasSandboxFailed = false }
                await trySandbox(excusesShortage: true)
                nextTrial = MonotonicTime.now().advanced(milliseconds: Self.trialPauseMilliseconds)
            }
        }
    }

    /// Keeps the links and host ports of Martlet's own pod network until the task is cancelled.
    func keepConnected() async {
        guard daemon != nil || networkFile != nil else { return }
        await network.keepConnected(hostPorts: hostPorts) {
            self.state.value.sandboxes.values.filter(\.pod.isReady)
                .map { ($0.pod, PodNetwork.PodLink.ofSandbox(id: $0.runtimeID)) }
        } report: { event in
            if case .warning(_, let message) = event { self.log.warning(message) }
            self.state.value.handler(event)
        }
    }

    /// Returns what is gone and cannot be brought back.
    private func restore() async -> String? {
        func note(_ what: String) { warn("RuntimeRepaired", "\(what) was gone, and is restored") }
        do {
            if let networkFile, try await host.blocking("Error", { try networkFile.restore() }) {
                note("the CNI configuration")
            }
            if daemon != nil || networkFile != nil, network.lacksBridge {
                try network.makeBridge()
                note("the bridge \(network.bridge)")
            }
            guard let daemon else { return nil }
            if try await host.blocking("Error", { try daemon.restoreFiles() }) {
                note("the CNI configuration")
            }
            let missing: [String] = try await host.blocking { daemon.missingPrograms() }
            guard missing.isEmpty else { return "cannot find \(missing.joined(separator: ", "))" }
            let id: String? = try await client.image(BuiltInImages.sandbox)?.id
            let hasImage: Bool = try await host.blocking {
                try BuiltInImages.isOwnSandbox(id, in: daemon.files)
            }
            if !Files.exists(daemon.files.socket) {
                // It has answered on the old connection, but `ctr` cannot reach it.
                await daemon.terminate()
                note("containerd's socket")
            } else if !hasImage {
                try await importBuiltInImages()
                let fate: String = id == nil ? "gone" : "replaced"
                warn("RuntimeRepaired", "the sandbox image was \(fate), and is restored")
            }
            return nil
        } catch is CRIError {
            // `checkHealth` judges an outage.
            return nil
        } catch {
            let cause: String = (error as? RuntimeError)?.message ?? "\(error)"
            return "cannot restore what pods need: \(cause)"
        }
    }

    static func buildImages(_ files: ContainerdFiles) -> Task<String, any Error> {
        Task { try await onThread { try BuiltInImages.build(in: files.imageBuild) } }
    }

    /// - Parameter building: from `buildImages`, if that has been called already.
    func importBuiltInImages(_ building: Task<String, any Error>? = nil) async throws {
        guard let daemon, let images else { return }
        let folder: String = daemon.files.imageBuild
        var failure: (any Error)?
        do {
            let id: String = try await (building ?? Self.buildImages(daemon.files)).value
            try await images.importFolder(folder)
            try await images.wait(for: BuiltInImages.sandbox, isPresent: true, id: id)
            try await images.wait(for: BuiltInImages.busybox, isPresent: true)
            try await onThread { try BuiltInImages.recordSandbox(id, in: daemon.files) }
        } catch { failure = error }
        try await onThread { Files.remove(folder) }
        if let failure { throw failure }
    }

    func warn(_ reason: String, _ message: String) {
        log.warning(message)
        state.value.handler(.warning(reason: reason, message: message))
    }
}
