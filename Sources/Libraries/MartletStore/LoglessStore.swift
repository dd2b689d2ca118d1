import Basics
import Keyspace

/// The store protocol on a bare keyspace. Every call is answered before it returns.
final class LoglessStore: Store {
    private struct Writer {
        var lessor: Lessor = Lessor()
        var lastLease: Int64 = 0
        var skippedMilliseconds: UInt64 = 0

        var now: MonotonicTime { .now().advanced(milliseconds: skippedMilliseconds) }
    }

    private let keyspace: Keyspace
    /// Its lock is held while the keyspace changes.
    private let writer: Locked<Writer> = Locked(Writer())

    init(_ keyspace: Keyspace) { self.keyspace = keyspace }

    var newestRevision: Int64? { keyspace.revision }

    func stop() { writer.withLock { _ in keyspace.stop() } }

    func expireLeases(skippingMilliseconds: UInt64 = 0) {
        writer.withLock { writer in
            writer.skippedMilliseconds += skippingMilliseconds
            for id in writer.lessor.expired(now: writer.now, limit: .max) {
                _ = revoke(id, &writer)
            }
        }
    }

    func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        done(keyspace.range(request))
    }

    func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) {
        if request.isReadOnly { return done(keyspace.transaction(request)) }
        done(
            writer.withLock { _ in
                apply(.transaction(request.keepingAnyValues)) {
                    if case .transaction(let answer) = $0 { answer } else { nil }
                }
            })
    }

    func commit(_ request: CommitRequest, _ done: @escaping Completion<CommitResponse>) {
        done(
            writer.withLock { _ in
                apply(.commit(request)) { if case .commit(let answer) = $0 { answer } else { nil } }
            })
    }

    func compact(to revision: Int64, _ done: @escaping Completion<Int64>) {
        done(
            writer.withLock { _ in
                defer { while (try? keyspace.compactStep()) == true {} }
                return apply(.compact(revision), Self.revision)
            })
    }

    func watch(_ request: WatchRequest) -> any WatchStream { keyspace.watch(request) }

    func leaseGrant(id: Int64, ttlSeconds: Int64, _ done: @escaping Completion<LeaseStatus>) {
        guard let granted: Int64 = Lessor.grantable(ttlSeconds, electionMilliseconds: 1) else {
            return done(.failure(.leaseTTLTooLarge))
        }
        done(
            writer.withLock { writer in
                writer.lastLease += 1
                let id: Int64 = id == 0 ? writer.lastLease : id
                let result = apply(.leaseGrant(id: id, ttlSeconds: granted)) {
                    if case .lease(let answer) = $0 { answer } else { nil }
                }
                if case .success = result {
                    writer.lessor.granted(id: id, ttlSeconds: granted, now: writer.now)
                }
                return result
            })
    }

    func leaseRevoke(id: Int64, _ done: @escaping Completion<Int64>) {
        done(writer.withLock { revoke(id, &$0) })
    }

    func leaseKeepAlive(id: Int64, _ done: @escaping Completion<LeaseStatus>) {
        let renewal: Lessor.Renewal = writer.withLock { $0.lessor.keepAlive(id: id, now: $0.now) }
        guard case .done(let ttl) = renewal else { return done(.failure(.leaseNotFound)) }
        done(.success(LeaseStatus(id: id, grantedTTLSeconds: ttl, remainingTTLSeconds: ttl)))
    }

    func leaseTimeToLive(id: Int64, keys: Bool, _ done: @escaping Completion<LeaseStatus>) {
        let seconds: Int64? = writer.withLock { $0.lessor.remainingSeconds(id: id, now: $0.now) }
        done(
            keyspace.lease(id, keys: keys).map {
                LeaseStatus(
                    id: id, grantedTTLSeconds: $0.grantedTTLSeconds,
                    remainingTTLSeconds: seconds ?? 0, keys: $0.keys)
            })
    }

    func leases(_ done: @escaping Completion<[Int64]>) {
        done(keyspace.leases().map { $0.map(\.id) })
    }

    func status(_ done: @escaping Completion<StoreStatus>) {
        var status = StoreStatus()
        (status.memberID, status.leaderID, status.revision) = (1, 1, keyspace.revision)
        status.members = [
            Member(id: 1, name: "memory", peerURLs: [], clientURLs: [], isLearner: false)
        ]
        done(.success(status))
    }

    private func revoke(_ id: Int64, _ writer: inout Writer) -> Result<Int64, StoreError> {
        writer.lessor.revoked(id: id)
        return apply(.leaseRevoke(id: id), Self.revision)
    }

    private static func revision(_ result: CommandResult) -> Result<Int64, StoreError>? {
        if case .revision(let answer) = result { answer } else { nil }
    }

    /// - Parameter pick: the part of the result that belongs to the command.
    private func apply<Answer>(
        _ command: Command, _ pick: (CommandResult) -> Result<Answer, StoreError>?
    ) -> Result<Answer, StoreError> {
        guard command.encode().count <= Limits.requestBytesCeiling else {
            return .failure(.requestTooLarge)
        }
        let entry = AppliedEntry(index: keyspace.appliedIndex + 1, term: 1, command: command)
        do {
            return try keyspace.apply([entry]).first.flatMap(pick) ?? .failure(.stopped)
        } catch {
            return .failure(StoreError(error.code == .noSpace ? .noSpace : .corrupt, error.message))
        }
    }
}
