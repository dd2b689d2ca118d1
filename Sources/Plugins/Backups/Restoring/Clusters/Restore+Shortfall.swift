package import Backup
import Basics
import Host

extension Restore.Shortfall {
    /// Why acknowledged writes may be missing.
    package var reason: String {
        switch self {
        case .unusable(let path): "\(path) cannot be used, and may hold later writes"
        case .archiveEnds(let time):
            "the archive ends at \(WallTime.text(milliseconds: time)), before --to-time"
        }
    }
}

extension Restore.Prepared {
    /// For a restore whose result is used at once, so that no exit code could warn in time.
    @discardableResult
    func requireGoal() throws(HostError) -> Self {
        guard let shortfall else { return self }
        switch shortfall {
        case .unusable:
            throw HostError("\(shortfall.reason); to go on without them, move that file away")
        case .archiveEnds(let time):
            let last: String = WallTime.text(milliseconds: time)
            throw HostError("\(shortfall.reason); to take all that it has, pass --to-time \(last)")
        }
    }
}
