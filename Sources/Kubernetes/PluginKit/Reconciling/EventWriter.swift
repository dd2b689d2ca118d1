import Basics
import Objects
public import Store

/// Writes the events of a process on a node. Its commits pass the pipeline at the node gate.
public struct EventWriter: Sendable {
    private static let perCommitMax: Int = 100
    private static let attemptsMax: Int = 3
    private static let leaseSeconds: Int64 = 3600
    /// Events of this long share a lease.
    private static let leaseShareMilliseconds: UInt64 = 300_000

    private let store: any Store
    private let source: EventSource
    private var recorder: EventRecorder = EventRecorder()
    private var lease: (id: Int64, until: MonotonicTime)?

    public init(store: any Store, source: EventSource) {
        self.store = store
        self.source = source
    }

    /// Writes many events in each commit. What the store does not take after some tries is lost,
    /// and the last such error is thrown.
    public mutating func write(_ records: [EventRecord]) async throws(StoreError) {
        var random = SystemRandomNumberGenerator()
        let events: [Object] = recorder.events(
            for: records, from: source, now: .now(), clock: .now(), using: &random)
        var failure: StoreError?
        for start in stride(from: 0, to: events.count, by: Self.perCommitMax) {
            failure = await commit(events[start...].prefix(Self.perCommitMax)) ?? failure
        }
        if let failure { throw failure }
    }

    /// Drops what it remembers of an object that has been deleted.
    public mutating func forget(_ object: ObjectReference, uid: String) {
        recorder.forget(object, uid: uid)
    }

    private mutating func commit(_ events: ArraySlice<Object>) async -> StoreError? {
        var failure: StoreError?
        for attempt in 0..<Self.attemptsMax where !Task.isCancelled {
            if attempt > 0 { try? await Task.sleep(for: .milliseconds(500)) }
            do {
                let id: Int64 = try await currentLease()
                let puts: [CommitRequest.Mutation] = events.map {
                    .put(key: $0.key, value: $0.encodeStored(), lease: id)
                }
                _ = try await store.commit(CommitRequest(mutations: puts))
                return nil
            } catch {
                // A restored store does not know the lease.
                if error.code == .notFound { lease = nil }
                failure = error
            }
        }
        return failure
    }

    private mutating func currentLease() async throws(StoreError) -> Int64 {
        let now: MonotonicTime = .now()
        if let lease, now < lease.until { return lease.id }
        let id: Int64 = try await store.leaseGrant(id: 0, ttlSeconds: Self.leaseSeconds).id
        lease = (id, now.advanced(milliseconds: Self.leaseShareMilliseconds))
        return id
    }
}
