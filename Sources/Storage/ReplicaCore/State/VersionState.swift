/// What a replica knows of its cluster's version.
struct VersionState {
    /// The read index that shows whether this replica knows all members.
    enum Confirmation: Equatable {
        case idle
        case asked(token: UInt64)
        case waiting(index: UInt64)
    }

    /// Durable in the replica's directory. Only this one enables anything, and it never falls.
    var stored: ClusterVersion
    /// At least `stored`, and at most what this program supports.
    private(set) var known: ClusterVersion
    var confirmation: Confirmation = .idle
    /// The earliest tick for another attempt to store `known`; 0 unless one has failed.
    var saveAtTick: UInt64 = 0

    init(stored: ClusterVersion) {
        self.stored = stored
        known = max(stored, .initial)
    }

    mutating func raise(to version: ClusterVersion) { known = max(known, version) }

    /// - Parameter index: nil if the read was abandoned.
    mutating func answered(_ token: UInt64, index: UInt64?) {
        guard confirmation == .asked(token: token) else { return }
        confirmation = index.map { .waiting(index: $0) } ?? .idle
    }

    /// True once, when the read index has been applied.
    mutating func takeConfirmation(applied: UInt64) -> Bool {
        guard case .waiting(let index) = confirmation, index <= applied else { return false }
        confirmation = .idle
        return true
    }

    func check(newest: ClusterVersion) throws(BrokenInvariant) {
        try require(stored <= known && known <= newest, "stored <= known <= supported version")
    }
}
