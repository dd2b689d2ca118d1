import AgentCore
public import Basics
import CRIClient
import Host
import PodRuntime
import Resources

extension CRIRuntime: MetricSource {
    public func write(to text: inout MetricsText) {
        client.metrics.write(to: &text)
        text.histogram(
            "kubelet_pleg_relist_duration_seconds", "Listing the runtime's containers.", relistTimes
        )
        text.histogram(
            "kubelet_pleg_relist_interval_seconds", "From the start of one list to the next.",
            relistIntervals)
        mapping.cgroups.write(to: &text)
    }
}

extension CRIRuntime {
    /// A shorter outage, such as a restart of the runtime, leaves the node Ready.
    private static let outageMillisecondsMax: UInt64 = 30_000

    public func monitor() async {
        let exits: Watched<Int> = Watched(0)
        await withDiscardingTaskGroup { group in
            group.addTask { await self.countExits(exits) }
            group.addTask { await self.checkHealth() }
            group.addTask { await self.keepReady() }
            if daemon != nil { group.addTask { await self.keepRecordingImages() } }
            group.addTask { await self.keepConnected() }
            group.addTask { await self.keepKillingAsGroups() }
            group.addTask {
                // Docker rotates its own files, and cannot reopen them.
                while !Task.isCancelled, !self.isDocker {
                    // A container that floods its log is checked more often.
                    if await self.rotateLogs() {
                        try? await Task.sleep(for: .milliseconds(100))
                    } else {
                        await Pulse.polls.poll(everyMilliseconds: 1_000) { self.hasLogToRotate }
                    }
                }
            }
            // containerd announces exits, so its lists are only a safety net.
            let pauseMax: UInt64 = version.hasPrefix("containerd:") ? 10_000 : 1_000
            var pause: UInt64 = 1_000
            var lastStart: MonotonicTime?
            while !Task.isCancelled {
                let seen: Int = exits.value
                try? await relist(lastStart: &lastStart)
                await exits.wait(milliseconds: pause) { $0 != seen }
                // The CRI status trails containerd's event, so look again soon after one.
                pause = exits.value == seen ? min(pause * 2, pauseMax) : 10
            }
        }
    }

    private func countExits(_ exits: Watched<Int>) async {
        while !Task.isCancelled, version.hasPrefix("containerd:") {
            try? await client.watchExits { exits.update { $0 += 1 } }
            // Exits go unannounced until the next subscription.
            exits.update { $0 += 1 }
            try? await Task.sleep(for: .seconds(1))
        }
    }

    /// Finds what has ended. Only what ran before the lists were requested is compared with them.
    /// `lastStart` is nil while there is nothing to list.
    private func relist(lastStart: inout MonotonicTime?) async throws {
        let before: State = state.value
        let running: [RuntimeContainer] = before.containers.values.filter { $0.state == .running }
        let ready: [Sandbox] = before.sandboxes.values.filter { $0.pod.isReady }
        guard !running.isEmpty || !ready.isEmpty else { return lastStart = nil }
        let start = MonotonicTime.now()
        if let last: MonotonicTime = exchange(&lastStart, with: start) {
            relistIntervals.observe(from: last, to: start)
        }
        defer { relistTimes.observe(from: start, to: .now()) }
        var alive: Set<String> = []
        for container in try await client.containers(labels: mapping.selector())
        where container.state == .containerRunning {
            alive.insert(container.id)
        }
        for sandbox in try await client.sandboxes(labels: mapping.selector())
        where sandbox.state == .sandboxReady {
            alive.insert(sandbox.id)
        }
        for sandbox in ready where !alive.contains(sandbox.runtimeID) {
            let uid: String = sandbox.pod.id
            let isLost: Bool = state.update { state in
                guard let current = state.sandboxes[uid], current.pod.isReady,
                    current.runtimeID == sandbox.runtimeID
                else { return false }
                state.sandboxes[uid]?.pod.isReady = false
                // One that ends before any container has started may never have worked.
                let hasRun: Bool = state.containers.values.contains {
                    $0.sandbox == uid && !$0.startedAt.isEmpty
                }
                if !hasRun { state.hasSandboxFailed = true }
                return true
            }
            if isLost { before.handler(.sandboxLost(sandbox: uid)) }
        }
        for container in running where !alive.contains(container.id) {
            try? await refresh(container.id)
        }
    }

    private func checkHealth() async {
        var lastAnswer = MonotonicTime.now()
        while !Task.isCancelled {
            var outage: String?
            do throws(CRIError) {
                let status: CRIRuntimeStatus = try await readStatus()
                // This is how cri-dockerd says that dockerd is down.
                outage = status.problem("RuntimeReady")
                if outage == nil {
                    state.update { $0.problem = status.problem("NetworkReady") }
                    lastAnswer = .now()
                }
            } catch {
                outage = error.description
            }
            if let outage,
                MonotonicTime.now().milliseconds(since: lastAnswer) > Self.outageMillisecondsMax
            {
                state.update { $0.problem = outage }
            }
            await Pulse.deadlines.nextBeat(ofMilliseconds: problem == nil ? 5_000 : 1_000)
        }
    }

    private var hasLogToRotate: Bool {
        state.value.containers.values.contains {
            guard $0.state == .running else { return false }
            let path: String = logPath(sandbox: $0.sandbox, container: $0.name, attempt: $0.attempt)
            return RuntimeLog.isDue(path, logLimits)
        }
    }

    /// Returns whether it rotated any.
    private func rotateLogs() async -> Bool {
        let running: [RuntimeContainer] = state.value.containers.values.filter {
            $0.state == .running
        }
        guard !running.isEmpty else { return false }
        let rotated: [RuntimeContainer]? = try? await host.blocking {
            running.filter {
                RuntimeLog.rotate(
                    self.logPath(sandbox: $0.sandbox, container: $0.name, attempt: $0.attempt),
                    self.logLimits)
            }
        }
        for container in rotated ?? [] { try? await client.reopenLog(container.id) }
        return rotated?.isEmpty == false
    }
}
