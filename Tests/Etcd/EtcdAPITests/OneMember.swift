import Basics
import Keyspace
import LocalStore
import ReplicaCore
import Store
import TestSupport

/// What the root of a store with one member may ask of it: its snapshot has bytes of any kind, and
/// its leader is the only one that there can be.
struct OneMember: StoreAdmin {
    static let snapshotBytes = 100_000
    private static let memberID: UInt64 = 0xa1

    let store: KeyspaceStore
    let promotions = Locked(0)
    var problem: String?
    var progress: String?

    func survey(_ done: @escaping @Sendable (Result<MemberSurvey, StoreError>) -> Void) {
        done(.success(MemberSurvey(own: MemberReport(), answers: [:])))
    }

    func openSnapshot(
        _ form: SnapshotForm,
        _ done: @escaping @Sendable (Result<OpenedSnapshot, StoreError>) -> Void
    ) {
        done(
            .success(
                OpenedSnapshot(
                    token: 1, bytes: UInt64(Self.snapshotBytes), revision: store.revision)))
    }

    func readSnapshot(
        _ token: UInt64, offset: UInt64, count: Int,
        _ done: @escaping @Sendable (Result<Bytes, StoreError>) -> Void
    ) {
        let rest = UInt64(Self.snapshotBytes) - min(offset, UInt64(Self.snapshotBytes))
        done(.success(Bytes(repeating: 7, count: min(count, Int(rest)))))
    }

    func openCopy(
        _ form: SnapshotForm,
        _ done: @escaping @Sendable (Result<OpenedSnapshot, StoreError>) -> Void
    ) {
        openSnapshot(form, done)
    }

    func closeSnapshot(_ token: UInt64, _ done: @escaping @Sendable () -> Void) { done() }

    func readCopy(
        _ request: RangeRequest,
        _ done: @escaping @Sendable (Result<RangeResponse, StoreError>) -> Void
    ) {
        store.range(request, done)
    }

    func changeMembers(
        _ request: MemberRequest, _ done: @escaping @Sendable (Result<UInt64, StoreError>) -> Void
    ) {
        if case .add = request { return done(.success(0xa2)) }
        // Accepted but never applied, as on a replica that lags.
        if case .promote(0x77) = request { return done(.success(0x77)) }
        if case .update(0x77, _, _) = request { return done(.success(0x77)) }
        // A learner that has caught up when it is asked for the third time, and one that never has.
        if case .promote(let id) = request, id == 0x78 || id == 0x79 {
            let tries = promotions.withLock { count in
                count += 1
                return count
            }
            return done(id == 0x78 && tries >= 3 ? .success(id) : .failure(.learnerNotReady))
        }
        done(.failure(.memberNotFound))
    }

    func transferLeadership(
        to member: UInt64, _ done: @escaping @Sendable (Result<UInt64, StoreError>) -> Void
    ) {
        done(member == Self.memberID ? .success(member) : .failure(.badTransferee))
    }

    func hash(
        revision: Int64, _ done: @escaping @Sendable (Result<RevisionHash, StoreError>) -> Void
    ) { done(store.keyspace.hash(atRevision: revision)) }

    func defragment(_ done: @escaping @Sendable (Result<Void, StoreError>) -> Void) {
        done(.success(()))
    }

    func scrub(_ done: @escaping @Sendable (Result<String, StoreError>) -> Void) {
        done(.success("nothing to read"))
    }
}
