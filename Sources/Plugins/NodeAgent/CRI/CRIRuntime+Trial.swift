package import AgentCore
import Basics
import CRIClient
import Documents
import PodRuntime
import Resources

/// containerd calls itself ready on hosts where no container can start, so one sandbox is tried.
extension CRIRuntime {
    private struct Failure {
        let cause: String
        /// Whether the node is only full or busy.
        let isShortage: Bool
    }

    private static let trialID: String = "trial"
    /// A sandbox whose program neither sleeps nor ends for this long counts as running.
    private static let settleMillisecondsMax: UInt64 = 5_000

    /// The agent does not see a sandbox with these.
    private var trialLabels: [String: String] { ["martlet.io/trial": mapping.owner] }

    /// Whether `problem` is a failed trial.
    public var startsNoSandbox: Bool { problem != nil && problem == state.value.trialProblem }

    /// Starts and removes a sandbox in the private containerd. After a failure, `problem` has the
    /// cause until `monitor` succeeds with another try.
    ///
    /// - Parameter excusesShortage: for a node that is Ready. It must not lose its pods for being
    ///   full or busy.
    public func trySandbox(excusesShortage: Bool = false) async {
        await runTrial(excusesShortage: excusesShortage, leavesSandbox: false)
    }

    /// With `leavesSandbox`, one that has started stays for `removeLeftTrial`. Its removal takes
    /// longer than its start, and tells nothing about the node.
    func runTrial(excusesShortage: Bool = false, leavesSandbox: Bool) async {
        guard let daemon else { return }
        // One that an outage has left would hold the name.
        await removeTrials()
        var problem: String?
        if await !tryCrun(), let failure: Failure = await attempt(handler: "", in: daemon),
            !(excusesShortage && failure.isShortage)
        {
            problem = "no sandbox starts: \(failure.cause)\(daemon.advice)"
        }
        if problem == nil, leavesSandbox {
            state.update { $0.hasLeftTrial = true }
        } else {
            await removeTrials()
        }
        state.update { [problem] in $0.trialProblem = problem }
    }

    /// Makes crun the default for new pods if a sandbox starts with it, and returns whether one
    /// has. That sandbox stays for the caller to remove. A running pod keeps its handler.
    func tryCrun() async -> Bool {
        let name: String = "crun"
        guard let daemon, features.hasAllOfDefault(name), mapping.cgroups.isIndependentOfRuntime,
            (try? await host.blocking { try daemon.allowsCrunAsDefault() }) == true
        else {
            state.update { $0.defaultHandler = "" }
            return false
        }
        guard let failure: Failure = await attempt(handler: name, in: daemon) else {
            state.update { $0.defaultHandler = name }
            return true
        }
        await removeTrials()
        // A node that is full or busy tells nothing about crun.
        if failure.isShortage { return false }
        state.update { $0.defaultHandler = "" }
        if state.value.trialProblem == nil {
            log.info("new pods use runc, because no sandbox starts with crun: \(failure.cause)")
        }
        return false
    }

    /// Nil if a sandbox has started with this handler, and runs.
    private func attempt(handler: String, in daemon: Containerd) async -> Failure? {
        do throws(CRIError) {
            if try await keepsRunning(startTrial(handler: handler), in: daemon.files) { return nil }
            let cause: String =
                "the program of \(BuiltInImages.sandbox) ends at once;"
                + " it may be for another architecture"
            return Failure(cause: cause, isShortage: false)
        } catch {
            await releaseAddresses(after: error)
            // Without the sandbox's id, the same cause is reported only once.
            let cause: String = error.description.replacing(/[0-9a-f]{64}/, with: "ID")
            let isShortage: Bool =
                error.cause == .unavailable || error.cause == .timedOut
                || cause.contains(/no space left|no IP addresses available/)
            return Failure(cause: cause, isShortage: isShortage)
        }
    }

    /// Removes what `checkHost` has left. A stop waits for it, and a cancellation does not end it.
    func removeLeftTrial() async {
        state.update { $0.sandboxesStarting += 1 }
        defer { state.update { $0.sandboxesStarting -= 1 } }
        guard state.update({ Swift.exchange(&$0.hasLeftTrial, with: false) }) else { return }
        await Task { await removeTrials() }.value
    }

    /// Returns the sandbox's id.
    private func startTrial(handler: String) async throws(CRIError) -> String {
        // The user's own CNI plugins may be installed by a pod that has yet to start.
        let usesHostNetwork: Bool = !expectsOwnRange
        var sandbox = SandboxConfiguration(
            uid: Self.trialID, namespace: "", name: Self.trialID, usesHostNetwork: usesHostNetwork)
        sandbox.pod = [
            "metadata": ["uid": .string(Self.trialID)],
            "spec": ["hostNetwork": .bool(usesHostNetwork)],
        ]
        sandbox.hostname = Self.trialID
        var config: CRIPodSandboxConfig = mapping.sandbox(sandbox, attempt: 0)
        config.labels = trialLabels
        return try await runSandbox(config, asDefault: handler)
    }

    /// Waits until the program of the trial's sandbox has gone to sleep, or has ended.
    private func keepsRunning(_ id: String, in files: ContainerdFiles) async throws(CRIError)
        -> Bool
    {
        let process = SandboxProcess(bundle: files.bundle(of: id))
        let start = MonotonicTime.now()
        while process?.hasSettled != true {
            let listed: [CRIPodSandbox] = try await client.sandboxes(labels: trialLabels)
            guard listed.contains(where: { $0.id == id && $0.state == .sandboxReady }) else {
                return false
            }
            let waited: UInt64 = MonotonicTime.now().milliseconds(since: start)
            guard process != nil, waited < Self.settleMillisecondsMax,
                (try? await Task.sleep(for: .milliseconds(min(1 + waited / 4, 100)))) != nil
            else { break }
        }
        return true
    }

    /// What cannot be removed now is found again at the next start.
    func removeTrials() async {
        do {
            for sandbox in try await client.sandboxes(labels: trialLabels) {
                try await client.stopSandbox(sandbox.id)
                try await client.removeSandbox(sandbox.id)
            }
            try await host.blocking { [mapping] in mapping.cgroups.remove(pod: Self.trialID) }
        } catch {
            log.warning("removing the trial sandbox: \(error)")
        }
    }
}

extension RuntimeFeatures {
    /// Whether the named handler has every feature that the runtime's default one reports.
    package func hasAllOfDefault(_ name: String) -> Bool {
        let features: [KeyPath<Handler, Bool>] = [\.hasUserNamespaces, \.hasRecursiveReadOnly]
        return features.allSatisfy { feature in
            let able: [String] = handlers.filter { $0[keyPath: feature] }.map(\.name)
            return !able.contains("") || able.contains(name)
        }
    }
}
