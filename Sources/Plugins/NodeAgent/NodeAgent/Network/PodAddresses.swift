import AgentCore
import Basics
import Host
import HostState
import Kinds
import Logging
import ObjectCache
import Objects
import PodRuntime
import Views

/// Tells the network process which pod holds which address, from before a pod's first container
/// starts until its last has ended.
final class PodAddresses: Sendable {
    private struct State {
        /// Pods that wait to be published, by uid.
        var starting: [String: Object] = [:]
        var roundsBegun: UInt64 = 0
        var roundsDone: UInt64 = 0
        /// What the file holds, by uid.
        var published: [String: PodRecord] = [:]
        var failure: String?
        /// Whether a pod has changed since the last round began.
        var isOutdated: Bool = false
        /// Whether `run` waits for a change.
        var isResting: Bool = false
    }

    private static let patienceMilliseconds: UInt64 = 15_000

    private let directory: String
    private let runtime: any ContainerRuntime
    private let state: Locked<State> = Locked(State())
    private let wakeup: Wakeup = Wakeup()

    init(directory: String, runtime: any ContainerRuntime) {
        self.directory = directory
        self.runtime = runtime
    }

    /// Keeps the file current until the task is cancelled. `pods` gives the pods by uid, each with
    /// its present status.
    func run(pods: () -> [String: Object]) async {
        var random = SystemRandomNumberGenerator()
        var ledger = AddressLedger(PodRecord.read(in: directory) ?? [], using: &random)
        var written: [String: PodRecord]?
        var isLast: Bool = false
        while !isLast {
            isLast = Task.isCancelled
            let starting: [String: Object] = state.withLock { state in
                state.roundsBegun += 1
                (state.isOutdated, state.isResting) = (false, false)
                defer { state.starting = [:] }
                return state.starting
            }
            await update(&ledger, starting.merging(pods()) { _, known in known })
            var failure: String?
            if ledger.records != written || !Files.exists(PodRecord.path(in: directory)) {
                do {
                    try PodRecord.write(ledger.sorted, in: directory)
                    written = ledger.records
                } catch {
                    failure = "cannot record the pod's address: \(error)"
                }
            }
            state.withLock { [written, failure] state in
                state.published = written ?? [:]
                state.failure = failure
                state.roundsDone = state.roundsBegun
            }
            // Changes share one round a second, unless a pod waits for its start.
            await wakeup.wait(until: .now().advanced(milliseconds: 1_000))
            let rests: Bool = state.withLock { state in
                state.isResting =
                    !state.isOutdated && state.starting.isEmpty && state.failure == nil
                return state.isResting
            }
            if rests { await wakeup.wait(until: .now().advanced(milliseconds: 60_000)) }
        }
    }

    /// Services lead to the addresses in these pods' statuses, even if their sandboxes are gone.
    func holdBack(of pods: [Object]) async {
        let statuses: [CoreV1.PodStatus] = pods.map { CoreV1.Pod($0) }
            .filter { !$0.spec.hostNetwork }.map(\.status)
            .filter { !["Succeeded", "Failed"].contains($0.phase) }
        await runtime.holdBack(addresses: statuses.flatMap { [$0.podIP] + $0.podIPs.map(\.ip) })
    }

    /// Call after a change of a pod or of its sandbox.
    func noteChange() {
        let wasResting: Bool = state.withLock { state in
            state.isOutdated = true
            return exchange(&state.isResting, with: false)
        }
        if wasResting { wakeup.signal() }
    }

    /// Returns once the kernel has the NetworkPolicy rules for the pod's present address.
    func waitForRules(of pod: Object, isObsolete: Watched<Bool>) async throws(RuntimeError) {
        guard !CoreV1.Pod(pod).spec.hostNetwork else { return }
        let round: UInt64 = state.withLock { state in
            state.starting[pod.uid] = pod
            return state.roundsBegun + 1
        }
        wakeup.signal()
        let start: MonotonicTime = .now()
        var waited: UInt64 = 0
        while waited < Self.patienceMilliseconds {
            guard !isObsolete.value,
                (try? await Task.sleep(for: .milliseconds(min(2 + waited / 4, 100)))) != nil
            else { throw RuntimeError(RuntimeError.interrupted, "the pod has changed") }
            waited = MonotonicTime.now().milliseconds(since: start)
            let now: State = state.withLock { $0 }
            guard now.roundsDone >= round else { continue }
            if let failure = now.failure { throw Self.notReady(failure) }
            guard let record = now.published[pod.uid] else {
                throw Self.notReady("the pod has no address")
            }
            switch AddressLedger.verdict(on: record, Clearance.read(in: directory)) {
            case .waiting: continue
            case .cleared: return
            case .refused(let problem): throw Self.notReady(problem)
            }
        }
        throw Self.notReady("the host's network process has not confirmed the pod's rules")
    }

    private func update(_ ledger: inout AddressLedger, _ pods: [String: Object]) async {
        let sandboxes: [PodSandbox] = await runtime.listPodSandboxes()
        var running: Set<String> = []
        for id in AddressLedger.doubtful(sandboxes, pods: pods)
        where await runtime.listContainers(sandbox: id).contains(where: { $0.state == .running }) {
            running.insert(id)
        }
        let own: [IPAddress?] = [
            IPAddress(runtime.host.address), runtime.host.podRange.address(at: 1),
        ]
        var random = SystemRandomNumberGenerator()
        ledger.update(
            sandboxes, running: running, pods: pods, hostAddresses: own.compactMap { $0 },
            using: &random)
    }

    private static func notReady(_ cause: String) -> RuntimeError {
        RuntimeError("NetworkNotReady", "NetworkPolicies are not in effect: \(cause)")
    }
}
