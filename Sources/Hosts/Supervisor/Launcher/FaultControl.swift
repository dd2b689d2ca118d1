import Basics
import Glibc
package import Host
package import HostFiles
import HostPlan
package import Supervisor

/// The replicas and nodes on which a local cluster can have faults. It does no IO.
package struct FaultTargets: Sendable {
    private let replicas: [String]
    private let nodes: [String]
    private let hasSimulatedNodes: Bool
    private let isOnEtcd: Bool

    package init(replicas: [String], nodes: [String], hasSimulatedNodes: Bool, isOnEtcd: Bool) {
        (self.replicas, self.nodes) = (replicas, nodes)
        (self.hasSimulatedNodes, self.isOnEtcd) = (hasSimulatedNodes, isOnEtcd)
    }

    /// Throws unless the fault can be set on every one of these names, and would have an effect.
    package func check(_ fault: InjectedFault, on names: [String]) throws(HostError) {
        let valid: [String] = replicas + (hasSimulatedNodes ? [] : nodes)
        for name in names where !valid.contains(name) {
            let isSimulated: Bool = nodes.contains(name) || name == DataDirectory.simulatedNodesName
            let cause: String =
                hasSimulatedNodes && isSimulated
                ? "simulated nodes take their faults from the annotation martlet.io/fault"
                : "there is no replica or node named \(name)"
            throw HostError(
                "\(cause); the targets are \(valid.joined(separator: ", "))", kind: .usage)
        }
        guard fault.connectivity != .healthy, isOnEtcd || replicas.count == 1,
            let alone: String = names.first(where: replicas.contains)
        else { return }
        let cause: String = isOnEtcd ? "its store is an external etcd" : "it is the only replica"
        throw HostError(
            "\(alone) cannot be \(fault.participle): \(cause), so it has no peers", kind: .usage)
    }
}

/// Asks the supervisor of a local cluster to set or heal faults, and waits until they are in
/// effect. It needs neither the store nor the API. Every call blocks.
package struct FaultControl: Sendable {
    /// How long the supervisor has to answer.
    private static let answerMilliseconds: UInt64 = 15_000
    /// How long a fault has to take effect. An agent may need a minute to end its pods.
    private static let effectMilliseconds: UInt64 = 90_000

    private let directory: DataDirectory
    private let targets: FaultTargets

    /// Throws unless the directory holds a local cluster.
    package init(_ directory: DataDirectory) throws(HostError) {
        self.directory = directory
        let rule: String = "faults can be set only on a local cluster, and \(directory.path)"
        guard !directory.isJoinedHost else {
            throw HostError("\(rule) is one host of a cluster of several")
        }
        let hostFiles: StoredHost = directory.load()
        let layout: ClusterLayout = try hostFiles.currentLayout()
        guard layout.holdsAllReplicas else {
            throw HostError("\(rule) is a store member with etcd's flags")
        }
        targets = FaultTargets(
            replicas: layout.activeReplicas.map(\.name),
            nodes: layout.isStoreOnly ? [] : layout.nodes,
            hasSimulatedNodes: try hostFiles.runtime.kind == .simulated,
            isOnEtcd: layout.externalStore != nil)
    }

    /// Sets the fault on all of these targets, or on none. Returns every fault that is then set.
    package func set(_ fault: InjectedFault, on names: [String]) throws -> FaultRecord {
        try targets.check(fault, on: names)
        return try takingTurns { try ask(for: fault, on: names) }
    }

    /// Ends every fault, and returns the names of the targets that had one.
    package func heal() throws -> [String] {
        try takingTurns {
            // A damaged record must not make the cluster impossible to heal.
            let before: FaultRecord? = try? directory.faults()
            _ = try ask(for: nil, on: [])
            return before?.faults.keys.sorted() ?? []
        }
    }

    /// Only one request may be under way. The lock is on the directory itself, so that it leaves
    /// no file behind.
    private func takingTurns<Output>(_ body: () throws -> Output) throws -> Output {
        let descriptor: Int32 = unsafe open(directory.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw Files.failure("cannot open", directory.path) }
        defer { close(descriptor) }
        while flock(descriptor, LOCK_EX) != 0 {
            guard errno == EINTR else { throw Files.failure("cannot lock", directory.path) }
        }
        return try body()
    }

    private func ask(for fault: InjectedFault?, on names: [String]) throws -> FaultRecord {
        let supervisor: Int32 = try readySupervisor()
        let began: MonotonicTime = .now()
        let id: String = "\(getpid())-\(began.nanoseconds)"
        try directory.submit(FaultRequest(id: id, fault: fault, targets: names))
        defer { directory.removeFaultRequest() }
        // This only wakes the supervisor, which otherwise looks once a second.
        kill(supervisor, SIGCHLD)
        while true {
            usleep(20_000)
            let waited: UInt64 = MonotonicTime.now().milliseconds(since: began)
            guard let record: FaultRecord = try? directory.faults(), record.answered == id else {
                guard try readySupervisor() == supervisor else {
                    throw HostError("the cluster was restarted meanwhile, which ends all faults")
                }
                if waited > Self.answerMilliseconds { throw unanswered() }
                continue
            }
            if let refusal: String = record.refusal { throw HostError(refusal) }
            let late: [String] = record.pending.filter { fault == nil || names.contains($0) }
            if late.isEmpty { return record }
            guard waited < Self.effectMilliseconds else {
                throw HostError(
                    "the change has not yet taken effect on \(late.joined(separator: ", "))",
                    remedy: .seeStatus)
            }
        }
    }

    private func unanswered() -> HostError {
        guard directory.removeFaultRequest() else {
            return HostError("the supervisor has recorded no answer", remedy: .seeStatus)
        }
        return HostError(
            "nothing has changed, because the supervisor does not answer; it may be stalled, or"
                + " run a build without faults", remedy: .seeStatus)
    }

    /// Returns the process that holds the directory. Throws unless its cluster has been ready.
    private func readySupervisor() throws -> Int32 {
        guard let running = RunningSupervisor(lockPath: directory.lockPath) else {
            throw HostError("the cluster in \(directory.path) is not running", remedy: .start)
        }
        // A full disk may have cost the record.
        guard case .present(let run) = directory.runRecord, run.holder == running.pid else {
            return running.pid
        }
        if run.obstacles.contains(where: { $0.kind == .stopping }) {
            throw HostError("the cluster is stopping, which ends all faults")
        }
        guard run.isReady else {
            throw HostError("the cluster has not become ready yet", remedy: .seeStatus)
        }
        return running.pid
    }
}
