import Basics
import Keyspace

extension CommitRequest.Mutation {
    var key: Bytes {
        switch self {
        case .put(let key, _, _), .delete(let key): key
        }
    }
}
