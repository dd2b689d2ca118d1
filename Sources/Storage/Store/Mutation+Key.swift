package import Basics

extension CommitRequest.Mutation {
    package var key: Bytes {
        switch self {
        case .put(let key, _, _), .delete(let key): key
        }
    }
}
