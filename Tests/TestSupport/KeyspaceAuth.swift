public import Keyspace
public import LocalStore
public import Store

/// The users and roles of a `KeyspaceStore`.
public struct KeyspaceAuth: StoreAuth {
    private let whole: KeyspaceStore

    public init(_ store: KeyspaceStore) {
        whole = store
    }

    public var auth: AuthSnapshot? { whole.hasState ? whole.keyspace.auth : nil }

    public func newestAuth(_ done: @escaping Completion<AuthSnapshot>) {
        done(.success(whole.keyspace.auth))
    }

    public func change(
        _ change: AuthChange, by permit: AuthPermit, _ done: @escaping Completion<Int64>
    ) {
        if let error = whole.keyspace.auth.renewed(permit).refusalOfRoot {
            return done(.failure(error))
        }
        guard case .auth(let result) = whole.apply(.auth(change)) else {
            return done(.failure(.stopped))
        }
        done(result)
    }

    public func store(for permit: AuthPermit) -> any Store {
        PermittedStore(whole: whole, permit: permit)
    }
}
