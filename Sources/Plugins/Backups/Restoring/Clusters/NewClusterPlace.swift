import Basics
import Glibc
package import Host
package import HostFiles
import Supervisor

/// The folder of a cluster that is to be: laid out beside its place and moved there whole, so that
/// an error leaves nothing behind.
package struct NewClusterPlace {
    private let target: DataDirectory
    /// Completes the folder before it is moved.
    package var finish: (DataDirectory) throws -> Void = { _ in }

    /// Fills the folder from a snapshot file; nil for a cluster of `martlet up`.
    package var seed: ((_ snapshot: String, DataDirectory) throws -> Void)?

    /// The folder is absent or empty.
    package init(_ path: String) throws(HostError) {
        target = DataDirectory(path)
        if Files.exists(target.path), try !Files.names(target.path).isEmpty {
            throw HostError("\(target.path) is not empty")
        }
    }

    /// - Parameter prepare: answers the path of the snapshot that the replicas begin with, and
    ///   what it knows of it; what is made on the way goes into an empty folder.
    package func lay<Prepared>(
        replicas: Int, _ prepare: (_ scratch: String) throws -> (path: String, Prepared)
    ) throws -> Prepared {
        let staging = DataDirectory(target.path + ".restoring")
        let scratch = target.path + ".scratch"
        for path in [staging.path, scratch] { Files.remove(path) }
        defer { for path in [staging.path, scratch] { Files.remove(path) } }
        // The lock keeps a half-removed folder from being moved into place.
        let lock: Locked<Bool> = Locked(false)
        StopSignals.whenRaised {
            lock.withLock { _ -> Void in
                for path in [staging.path, scratch] {
                    // The restore may still be adding files.
                    for _ in 0..<100 where Files.exists(path) { Files.remove(path) }
                }
                _exit(130)
            }
        }
        try Files.ensureDirectory(scratch, mode: 0o700)
        let (path, prepared) = try prepare(scratch)
        if let seed {
            try seed(path, staging)
        } else {
            try ClusterSeed.lay(snapshot: path, into: staging, replicas: replicas)
        }
        try finish(staging)
        try staging.ignoreInGit()
        unsafe rmdir(target.path)
        guard lock.withLock({ _ in unsafe rename(staging.path, target.path) }) == 0 else {
            throw Files.failure("cannot move into place", target.path)
        }
        return prepared
    }
}
