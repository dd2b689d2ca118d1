/// What a member tells all others about itself, unasked. It travels as an answer to no request:
/// docs/internals/formats/peer-protocol.md.
struct Announcement: OptionSet, Sendable, Hashable {
    var rawValue: Int64

    /// As leader it takes commands that have a `CommandOrigin`.
    static let takesOrigins: Announcement = Announcement(rawValue: 1 << 1)
    /// It reads the formats of `ClusterVersion.initial`: such commands, and delta records.
    static let readsInitialFormats: Announcement = Announcement(rawValue: 1 << 0 | 1 << 5)

    /// It is fit to lead: its state is good, and it has space and a quorum.
    static let canLead: Announcement = Announcement(rawValue: 1 << 2)
    static let wantsToDefragment: Announcement = Announcement(rawValue: 1 << 3)
    static let isDefragmenting: Announcement = Announcement(rawValue: 1 << 4)
    /// No watch is open on it, so nobody sees at once when it applies an entry.
    static let isUnwatched: Announcement = Announcement(rawValue: 1 << 6)

    private static let answerNumber: UInt64 = 1

    init(rawValue: Int64) {
        self.rawValue = rawValue
    }

    init?(answer: PeerAnswer) {
        guard answer.number == Self.answerNumber, case .value(let bits) = answer.body else {
            return nil
        }
        rawValue = bits
    }

    /// `ReplicaSettings.leaderPriority`, in bits 8 to 15.
    var priority: Int8 {
        get { Int8(truncatingIfNeeded: rawValue >> 8) }
        set { rawValue = (rawValue & ~0xFF00) | (Int64(UInt8(bitPattern: newValue)) << 8) }
    }

    /// The version that it has stored, in bits 16 to 31.
    var clusterVersion: ClusterVersion {
        get { ClusterVersion(rawValue: UInt16(truncatingIfNeeded: rawValue >> 16)) }
        set { rawValue = (rawValue & ~0xFFFF_0000) | (Int64(newValue.rawValue) << 16) }
    }

    /// The newest version that it supports, in bits 32 to 47. Release 0.7 leaves them empty.
    var newestVersion: ClusterVersion {
        get {
            guard contains(.readsInitialFormats) else { return .unknown }
            let named = ClusterVersion(rawValue: UInt16(truncatingIfNeeded: rawValue >> 32))
            return max(named, .initial)
        }
        set { rawValue = (rawValue & ~0xFFFF_0000_0000) | (Int64(newValue.rawValue) << 32) }
    }

    var answer: PeerAnswer { PeerAnswer(number: Self.answerNumber, body: .value(rawValue)) }
}
