import Keyspace
import LocalStore
import Store
import TestSupport

/// The users and roles of a `KeyspaceStore`.
struct KeyspaceAuth: StoreAuth {
    private let whole: KeyspaceStore

    init(_ store: KeyspaceStore) {
        whole = store
    }

    var auth: AuthSnapshot? { whole.hasState ? whole.keyspace.auth : nil }

    func newestAuth(_ done: @escaping Completion<AuthSnapshot>) {
        done(.success(whole.keyspace.auth))
    }

    func change(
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

    func store(for permit: AuthPermit) -> any Store {
        PermittedStore(whole: whole, permit: permit)
    }
}
