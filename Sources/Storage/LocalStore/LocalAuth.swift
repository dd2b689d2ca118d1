public import Keyspace
public import Replica

/// The auth state of the replica of this process.
public struct LocalAuth: StoreAuth {
    private let replica: Replica
    private let whole: LocalStore

    public init(_ replica: Replica) {
        self.replica = replica
        whole = LocalStore(replica)
    }

    public var auth: AuthSnapshot? { replica.keyspace?.auth }

    public func newestAuth(_ done: @escaping Completion<AuthSnapshot>) {
        replica.readBarrier { done($0.map(\.auth)) }
    }

    public func change(
        _ change: AuthChange, by permit: AuthPermit, _ done: @escaping Completion<Int64>
    ) {
        LocalStore(whole, permit: permit).change(change, done)
    }

    public func store(for permit: AuthPermit) -> any Store {
        LocalStore(whole, permit: permit)
    }
}
