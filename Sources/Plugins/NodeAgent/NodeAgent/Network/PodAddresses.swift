import AgentCore
import Basics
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
        var records: [String: PodRecord] = [:]
        for var record in PodRecord.read(in: directory) ?? [] {
            // A reboot may have taken the rules that were confirmed for the old token.
            record.token = Self.newToken()
            records[record.pod.uid] = record
        }
        var written: [String: PodRecord]?
        var isLast: Bool = false
        while !isLast {
            isLast = Task.isCancelled
            let starting: [String: Object] = state.withLock { state in
                state.roundsBegun += 1
                defer { state.starting = [:] }
                return state.starting
            }
            records = await current(records, starting.merging(pods()) { _, known in known })
            var failure: String?
            if records != written {
                do {
                    let sorted: [PodRecord] = records.values.sorted { $0.pod.uid < $1.pod.uid }
                    try PodRecord.write(sorted, in: directory)
                    written = records
                } catch {
                    failure = "cannot record the pod's address: \(error)"
                }
            }
            state.withLock { [written, failure] state in
                state.published = written ?? [:]
                state.failure = failure
                state.roundsDone = state.roundsBegun
            }
            await wakeup.wait(until: .now().advanced(milliseconds: 1_000))
        }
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
            guard let answer = Clearance.read(in: directory)[record.address.description],
                answer.token == record.token
            else { continue }
            guard let problem = answer.problem else { return }
            throw Self.notReady(problem)
        }
        throw Self.notReady("the host's network process has not confirmed the pod's rules")
    }

    private func current(
        _ old: [String: PodRecord], _ pods: [String: Object]
    ) async -> [String: PodRecord] {
        let sandboxes: [PodSandbox] = await runtime.listPodSandboxes()
        let taken: Set<String> = Set(sandboxes.filter(\.isReady).map(\.ip))
        var records: [String: PodRecord] = [:]
        for sandbox in sandboxes {
            let (before, pod) = (old[sandbox.id], pods[sandbox.id])
            guard sandbox.isReady else {
                // Containers can outlive their sandbox.
                if let before, !taken.contains(before.address.description), await runs(sandbox) {
                    records[sandbox.id] = before
                    records[sandbox.id]?.isReady = false
                }
                continue
            }
            guard let address = IPAddress(sandbox.ip) else { continue }
            let bare = PodIdentity(
                uid: sandbox.id, namespace: sandbox.namespace, name: sandbox.name)
            var record = PodRecord(
                pod.map(PodIdentity.init) ?? before?.pod ?? bare, address: address,
                token: before.flatMap { $0.address == address ? $0.token : nil } ?? Self.newToken())
            if let pod {
                record.usesHostNetwork = CoreV1.Pod(pod).spec.hostNetwork
                record.isReady = CoreV1.Pod(pod).status.conditions.contains {
                    $0.type == "Ready" && $0.status == "True"
                }
            } else {
                record.usesHostNetwork =
                    sandbox.ip == runtime.host.address
                    || address == runtime.host.podRange.address(at: 1)
                record.isReady = await runs(sandbox) && before?.isReady != false
            }
            records[sandbox.id] = record
        }
        return records
    }

    private func runs(_ sandbox: PodSandbox) async -> Bool {
        await runtime.listContainers(sandbox: sandbox.id).contains { $0.state == .running }
    }

    private static func newToken() -> String { String(UInt64.random(in: 0 ... .max), radix: 16) }

    private static func notReady(_ cause: String) -> RuntimeError {
        RuntimeError("NetworkNotReady", "NetworkPolicies are not in effect: \(cause)")
    }
}
