import Basics
import Documents
import Keyspace
import ReplicaCore

/// A run in which an application's processes are the only clients. Faults strike for a while, and
/// then the application must reach its goals.
extension Simulation {
    static let second: UInt64 = 1_000_000
    /// Goals must hold for so long, unless every process has finished.
    private static let steadySeconds: UInt64 = 5
    private static let patienceSeconds: UInt64 = 120

    /// A request with its process and its time.
    func requestLine(_ id: Int) -> String {
        let operation: ClientOperation = operations[id]
        let request = String(decoding: HistoryJSON.of(operation.request).bytes(), as: UTF8.self)
        return "\(guest?.name(of: operation.client) ?? "") sends request \(id) to replica"
            + " \(operation.replica) at \(operation.calledAt) µs: \(request)"
    }

    func runApplication(_ guest: ApplicationState) throws(Violation) {
        defer { for process in guest.processes { process.end() } }
        for number in guest.plan.application.processNames.indices {
            guest.processes.append(ClientProcess(self, number: number, life: 0))
        }
        // The processes begin once the new cluster has had time for its first election.
        for process in guest.processes { launch(process, after: 100_000 + below(20_000)) }
        for fault in ClientFault.ofProcesses { disturbNowAndThen(with: fault, guest) }
        if let kept: Int64 = guest.plan.keptRevisions { compactNowAndThen(keeping: kept) }
        var areAllFinished: Bool { guest.processes.allSatisfy(\.isFinished) }
        while now / 1000 < guest.plan.faultMilliseconds, !areAllFinished { try step() }
        try endFaults()
        network.heal()
        guest.draws.stop()
        timeline?.phases.append((now, "healed"))
        trace("the faults end")
        let begin: UInt64 = max(now, guest.disturbedUntil)
        var metSince: UInt64 = now
        while true {
            let model: ModelKeyspace = committed.model
            let unmet: String? = try guest.plan.application.unmetGoal(
                model.items, revision: model.revision)
            if unmet != nil || now < begin { metSince = now }
            if unmet == nil, areAllFinished || now >= metSince + Self.steadySeconds * Self.second {
                break
            }
            let patience: UInt64 = Self.patienceSeconds + guest.longestLeaseSeconds
            if let unmet, now > begin + patience * Self.second {
                throw .liveness("\(unmet), \(patience) simulated seconds after the last fault")
            }
            let next: UInt64 = now + 100_000
            while now < next { try step() }
        }
        try guest.plan.application.check(committed.model.items, revision: committed.model.revision)
        if let leader = currentLeader, let keyspace = leader.process?.environment.keyspace {
            try compareState(keyspace, leader)
        }
    }

    func later(at time: UInt64, _ action: @escaping () throws(Violation) -> Void) {
        queue.add(.action(OneThread(action)), at: time)
    }

    /// Starts another life of a process that has ended.
    func restart(_ old: ClientProcess, after delay: UInt64) {
        let process = ClientProcess(self, number: old.number, life: old.life + 1)
        guest?.processes[old.number] = process
        launch(process, after: delay)
    }

    private func launch(_ process: ClientProcess, after delay: UInt64) {
        later(at: now + delay) { [unowned self] () throws(Violation) in
            guard let guest, !process.hasEnded else { return }
            trace("\(guest.name(of: process.number)) starts")
            process.isRunning = true
            guest.plan.application.start(process)
            try guest.plan.application.settle()
        }
    }

    private func compactNowAndThen(keeping kept: Int64) {
        later(at: now + below(Self.second)) { [unowned self] in
            compactNowAndThen(keeping: kept)
            let target: Int64 = committed.model.revision - kept
            guard target > committed.model.compactRevision, let leader = currentLeader else {
                return
            }
            let deadline: MonotonicTime = leader.clock.time(at: now).advanced(milliseconds: 1_000)
            let write = PendingWrite(payload: Command.compact(target).encode(), deadline: deadline)
            {
                _ in
            }
            tell(leader, .write(write))
        }
    }
}
