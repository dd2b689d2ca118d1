public import Basics

extension CommitRequest.Mutation {
    public var key: Bytes {
        switch self {
        case .put(let key, _, _), .delete(let key): key
        }
    }
}
