import Basics
public import Keyspace
import NIOCore
public import ReplicaCore

/// Says how a replica and its peers stand. It works only when asked, so no round pays for it.
public final class ReplicaReporter: Sendable {
    public typealias Completion = @Sendable (Result<MemberSurvey, StoreError>) -> Void

    /// A member in service is always a little behind a busy leader.
    private static let ordinaryLagMax: UInt64 = 1_000

    private let shared: ReplicaShared
    private let transport: PeerTransport
    /// The leader's commit index when this replica was last found to be behind.
    private let catchUpIndex: Locked<UInt64> = Locked(0)
    /// Callers share the survey that is under way, so that they cannot flood the peers.
    private let waiting: Locked<[Completion]> = Locked([])

    init(_ shared: ReplicaShared, _ transport: PeerTransport) {
        self.shared = shared
        self.transport = transport
    }

    /// How far a catch-up is; nil if none is under way.
    public var progress: String? {
        if let text = transport.progress.text { return text }
        let status: ReplicaStatus = shared.status.withLock { $0 }
        let target: UInt64 = catchUpIndex.withLock { $0 }
        guard status.leaderID != 0, status.appliedIndex < target else { return nil }
        return "catching up with the leader's log: entry \(status.appliedIndex) of \(target)"
    }

    /// Why the replica is stalled; nil while it makes progress.
    public var stall: String? {
        if shared.status.withLock({ $0.isDiskStalled }) {
            return "stalled: its disk completes no writes"
        }
        return shared.isCoreStalled ? "stalled: it does no work, and its disk may hang" : nil
    }

    /// Why the replica does not serve current data; nil if it does. It names no key, user or peer.
    public var problem: String? {
        let status: ReplicaStatus = shared.status.withLock { $0 }
        if status.hasConflict {
            return "conflict: it has committed writes that the leader lacks"
                + " (docs/runbooks/corrupt-disk.md)"
        }
        // A stalled replica also lags, but it is not catching up. Installing a snapshot takes long.
        if let stall { return transport.progress.text ?? stall }
        if let progress { return progress }
        if shared.isStopping { return "stopping" }
        if status.isWaitingForReplacement {
            return "no data: it waits for `martlet store member replace`, or to be added"
        }
        if status.isAside { return "no space on its disk" }
        if status.isDivergent { return "diverged: it waits for the leader's snapshot" }
        if shared.keyspace.withLock({ $0 == nil }) {
            return "no data: it waits for the leader's snapshot"
        }
        guard shared.isOutOfService else { return nil }
        if transport.isUp(status.leaderID) { return "catching up with the leader" }
        let voters: [UInt64] = status.members.map(\.id).filter { !status.learners.contains($0) }
        let reached: Int = voters.count { $0 == status.memberID || transport.isUp($0) }
        guard reached <= voters.count / 2 else { return "no quorum has confirmed a leader" }
        return "no quorum: it reaches \(reached) of \(voters.count) voters"
    }

    /// Asks the leader how far its log is, which a follower does not know, for `progress`.
    public func measureCatchUp() async {
        let status: ReplicaStatus = shared.status.withLock { $0 }
        guard status.leaderID != status.memberID,
            let leader = status.members.first(where: { $0.id == status.leaderID }),
            case .report(let report)? =
                try? await ReportRequest.send(to: leader, transport).get()
        else { return }
        let lag: UInt64 = report.commitIndex.saturatingSubtract(status.appliedIndex)
        let isBehind: Bool = shared.isOutOfService || lag > Self.ordinaryLagMax
        catchUpIndex.withLock { $0 = isBehind ? report.commitIndex : 0 }
    }

    /// Collects the reports of all members within a few seconds. It needs no leader or quorum.
    public func survey(_ done: @escaping Completion) {
        let isFirst: Bool = waiting.withLock { waiting in
            waiting.append(done)
            return waiting.count == 1
        }
        guard isFirst else { return }
        let (loop, transport) = (transport.loop.eventLoop, transport)
        let own = loop.makePromise(of: MemberReport.self)
        loop.scheduleTask(in: .seconds(ReportRequest.timeoutSeconds)) {
            own.fail(StoreError.timeout)
        }
        report { own.succeed($0) }
        own.futureResult.flatMap { own in
            let answers: [EventLoopFuture<(UInt64, MemberSurvey.Answer)>] =
                own.entries.map(\.member).filter { $0.id != own.memberID }.map { peer in
                    ReportRequest.send(to: peer, transport).map { (peer.id, $0) }
                }
            return EventLoopFuture.reduce(
                into: MemberSurvey(own: own, answers: [:]), answers, on: loop
            ) { $0.answers[$1.0] = $1.1 }
        }.whenComplete { result in
            for done in self.waiting.withLock({ exchange(&$0, with: []) }) {
                done(result.mapError { _ in .timeout })
            }
        }
    }

    /// Answers on the core's thread, and not at all if the replica hangs or has stopped.
    func report(_ done: @escaping @Sendable (MemberReport) -> Void) {
        _ = shared.inbox.send(
            .report { [self] fromCore in
                var report: MemberReport = fromCore
                report.problem = problem ?? report.problem
                if let keyspace = shared.keyspace.withLock({ $0 }) {
                    report.revision = UInt64(clamping: keyspace.revision)
                    report.fileBytes = UInt64(clamping: keyspace.fileUsage().bytes)
                }
                done(report)
            })
    }
}
