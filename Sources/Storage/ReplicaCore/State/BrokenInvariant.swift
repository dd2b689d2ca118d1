/// A bug in `ReplicaCore`, which `checkInvariants` has found.
public struct BrokenInvariant: Error, Sendable, CustomStringConvertible {
    /// What should have held.
    public let description: String
}

func require(_ holds: Bool, _ invariant: StaticString) throws(BrokenInvariant) {
    if !holds { throw BrokenInvariant(description: invariant.description) }
}

extension Array {
    /// For short lists: it compares all pairs, and allocates nothing.
    func isUnique(by key: (Element) -> some Equatable) -> Bool {
        indices.allSatisfy { last in !self[..<last].contains { key($0) == key(self[last]) } }
    }
}
