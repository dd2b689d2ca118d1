/// What Martlet itself writes to a disk in bulk.
public enum DiskWork: Sendable, Hashable {
    /// A backup or a scheduled snapshot, and the copies that it is made from.
    case backup
    /// The archived log. It goes on after backups have stopped.
    case archive
    /// A snapshot that is read from a replica, whose own copy is deleted afterwards.
    case download
    /// A file that is deleted once it has been sent elsewhere.
    case temporaryCopy
    /// A container image that is being pulled.
    case image
    /// The copy of a keyspace file that has so many free bytes within itself.
    case defragment(reusable: UInt64)
    /// A replica's own snapshot, without which it cannot truncate its log or send its state.
    case logSnapshot
    /// A leader's snapshot, and the keyspace that is made from it.
    case catchingUp

    /// Whether the cluster keeps working without it.
    public var isOptional: Bool { self != .logSnapshot && self != .catchingUp }

    /// Whether it goes on where a node is short already. It leaves the disk no fuller, or is for a
    /// pod that the node takes even then.
    var outlastsShortage: Bool {
        switch self {
        case .temporaryCopy, .defragment, .image: true
        case .backup, .archive, .download, .logSnapshot, .catchingUp: false
        }
    }

    var name: String {
        switch self {
        case .backup, .archive, .download, .temporaryCopy: "backups"
        case .image: "images"
        case .defragment: "defragmenting"
        case .logSnapshot: "snapshots"
        case .catchingUp: "catching up"
        }
    }
}

/// Why work cannot have the space that it asks for.
public struct DiskShortage: Error, Sendable, Hashable, CustomStringConvertible {
    public let description: String
}
