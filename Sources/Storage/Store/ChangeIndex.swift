package import Basics

/// A put or a deletion, without its value.
package struct KeyChange: Sendable, Hashable {
    package let key: Bytes
    package let revision: Int64
    package let isDeletion: Bool

    package init(key: Bytes, revision: Int64, isDeletion: Bool) {
        (self.key, self.revision, self.isDeletion) = (key, revision, isDeletion)
    }
}

/// Asks what happened to some keys. A watch answers that too, but passes the changes of all keys.
package struct ChangeRequest: Sendable {
    package let ranges: [KeyRange]
    /// The last revision before the changes. It must be retained.
    package let after: Int64
    /// As for a read, a revision inside a commit stands for the end of that commit.
    package let through: Int64
    /// How many ranges, keys and changes the search may look at.
    package let stepsMax: Int

    package init(_ ranges: [KeyRange], after: Int64, through: Int64, stepsMax: Int) {
        (self.ranges, self.after, self.through, self.stepsMax) = (ranges, after, through, stepsMax)
    }
}

/// A local replica, which finds the changes of keys at the cost of those keys. etcd cannot.
package protocol ChangeIndex: Sendable {
    /// Answers each change once, oldest first, or with nil if that takes too many steps.
    func changes(
        _ request: ChangeRequest,
        _ done: @escaping @Sendable (Result<[KeyChange]?, StoreError>) -> Void)
}
