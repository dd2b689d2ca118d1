public import Basics
public import Keyspace
public import WriteAheadLog

/// Why a replica could not start, or had to stop.
public struct ReplicaFailure: Error, Sendable, CustomStringConvertible {
    /// Set for the conditions that a restart cannot mend.
    public var fatalExit: FatalExit?
    public var description: String
    /// This replica is no member of its cluster any more.
    public var isRemoval = false
    /// This replica has lost what it acknowledged, and only its leader could tell.
    public var isForgetful = false
    /// A file system had no room.
    package var isNoSpace: Bool = false
    /// The keyspace file is damaged here: it is rebuilt at the next start.
    public var damage: String?

    public init(_ fatalExit: FatalExit?, _ description: String) {
        self.fatalExit = fatalExit
        self.description = description
    }

    public static func removed(_ directory: String) -> ReplicaFailure {
        var failure = ReplicaFailure(
            .foreignDirectory,
            "this replica was removed from the cluster; \(directory) is of no more use to it")
        failure.isRemoval = true
        return failure
    }

    /// As after an older copy of the directory was put in its place: a vote may be forgotten, too.
    public static func forgot(_ index: UInt64, _ directory: String) -> ReplicaFailure {
        var failure = ReplicaFailure(
            .corrupt,
            "this replica acknowledged entry \(index), and the log in \(directory) ends before it:"
                + " remove the directory and have the replica rebuilt: martlet store member replace"
        )
        failure.isForgetful = true
        return failure
    }

    /// Nothing acknowledged is lost: the next start finds all of it in the log.
    public static func noSpace(_ place: String) -> ReplicaFailure {
        var failure = ReplicaFailure(nil, "no space left on \(place): free some and start again")
        failure.isNoSpace = true
        return failure
    }

    /// What the process ends with; 1 if it may be started again.
    public var exitCode: Int32 { fatalExit?.rawValue ?? 1 }

    public init(_ error: LogError) {
        if error.kind == .full {
            self = .noSpace(error.file)
        } else {
            self.init(error.fatalExit, error.description)
        }
    }

    public init(_ error: KeyspaceError) {
        if error.code == .noSpace {
            self = .noSpace("the keyspace's file system (\(error.message))")
            return
        }
        let fatal: FatalExit? =
            switch error.code {
            case .corrupt: .corrupt
            case .foreignFormat, .unknownFormat: .foreignDirectory
            case .syncFailed: .syncFailed
            default: nil
            }
        self.init(fatal, error.message)
        if error.code == .corrupt { damage = error.message }
    }

    public init(wrapping error: any Error) {
        switch error {
        case let failure as ReplicaFailure: self = failure
        case let failure as LogError: self.init(failure)
        case let failure as KeyspaceError: self.init(failure)
        default: self.init(nil, "\(error)")
        }
    }
}
