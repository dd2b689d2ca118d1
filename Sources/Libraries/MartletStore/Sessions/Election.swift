/// The leader of an election, and then each new one or each new value that it proclaims.
///
/// An element is nil while nobody leads. Otherwise its value is the leader's, and its
/// `createRevision` is the leader's fencing token.
public struct Leaders: AsyncSequence, Sendable {
    let claims: ListAndWatch

    public func makeAsyncIterator() -> Iterator { Iterator(claims.makeAsyncIterator()) }

    public final class Iterator: AsyncIteratorProtocol {
        private let updates: ListAndWatch.Iterator
        private var claims: [[UInt8]: Entry] = [:]
        /// Nil before the first element.
        private var shown: Entry??

        fileprivate init(_ updates: ListAndWatch.Iterator) { self.updates = updates }

        public func next() async throws(EmbeddedStoreError) -> Entry?? {
            while let update: ListAndWatch.Element = try await updates.next() {
                switch update {
                case .list(let entries, _):
                    claims = Dictionary(entries.map { ($0.keyBytes, $0) }) { $1 }
                case .changes(let revision):
                    for change in revision.changes { claims[change.keyBytes] = change.current }
                }
                let leader: Entry? = claims.values.min {
                    ($0.createRevision, $0.key) < ($1.createRevision, $1.key)
                }
                guard shown != .some(leader) else { continue }
                shown = .some(leader)
                return shown
            }
            return .none
        }
    }
}

extension KeyValueStore {
    /// Waits until this process leads, runs `body`, and resigns. An election is a lock whose holder
    /// shows a value, such as its address, and `etcdctl elect` takes part in the same one.
    ///
    /// If the leadership is lost or may be, `body` is cancelled, and this throws `lockLost`.
    public func withLeadership<Value: Sendable>(
        of name: some KeyConvertible, value: some Sequence<UInt8>, seconds: Int = 10,
        _ body: @escaping @Sendable (HeldLock) async throws -> Value
    ) async throws -> Value {
        try await hold(LockQueue(name, in: handle), value: Array(value), seconds, waits: true, body)
    }

    /// The entry with the leader's value; nil if nobody leads.
    public func leader(of name: some KeyConvertible) async throws(EmbeddedStoreError) -> Entry? {
        try await LockQueue(name, in: handle).oldestClaim()
    }

    /// Follows an election without taking part in it.
    public func leaders(of name: some KeyConvertible) -> Leaders {
        Leaders(claims: listAndWatch(.prefix(LockQueue(name, in: handle).prefix)))
    }
}
