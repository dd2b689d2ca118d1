import Basics
import EtcdAPI
import ReplicaCore

/// Evaluates the other members' reports while a member that has converted etcd's data waits for
/// them.
final class ConversionMeeting: Sendable {
    private let contents: EtcdDirectory.Contents
    private let hasMet: Locked<Bool> = Locked(false)
    private let taken: Locked<Bytes?> = Locked(nil)
    private let onMeeting: @Sendable () -> Void

    /// - Parameter onMeeting: called once, when another member is heard to wait with equal data.
    init(_ contents: EtcdDirectory.Contents, onMeeting: @escaping @Sendable () -> Void) {
        self.contents = contents
        self.onMeeting = onMeeting
    }

    /// etcd 3.4 salts a password on each member by itself, so all take the first member's hashes.
    var offer: Bytes { contents.members.first?.id == contents.memberID ? contents.users : [] }

    /// The first member's users, once they are known to differ from this one's.
    var usersToTake: Bytes? { taken.withLock { $0 } }

    func heard(_ standing: PeerStanding) {
        guard standing.phase == .new else { return }
        if standing.clusterID == contents.fingerprint {
            guard !hasMet.withLock({ $0 }) else { return }
            hasMet.withLock { $0 = true }
            onMeeting()
        } else if Bootstrap.haveSameKeys(standing.clusterID, contents.fingerprint),
            !standing.offer.isEmpty
        {
            taken.withLock { $0 = standing.offer }
        }
    }
}
