import Basics
import Host
package import HostFiles
import Supervisor

/// Puts the replicas of a recovered cluster in the place of the old ones: all of them, or none.
///
/// The old ones go to a folder `before-recover`. Until the new layout is written, its file
/// `unfinished` lists the replicas that are being added, so that a killed exchange can be undone.
package struct ReplicaExchange {
    private static let asideName: String = "before-recover"

    private let directory: DataDirectory

    /// The caller holds the directory's lock.
    package init(_ directory: DataDirectory) { self.directory = directory }

    /// Returns the folder with the old replicas.
    func run(from staging: DataDirectory, old: ClusterLayout, new: ClusterLayout) throws -> String {
        let aside: String = try directory.makeAsideFolder(Self.asideName)
        try Files.save(aside + "/cluster.json", try Files.load(directory.layoutPath), mode: 0o600)
        let added: [Int] = try new.replicas.map(\.number).filter {
            try !Files.isPresent(directory.replicaPath($0))
        }
        let list: String = added.map(String.init).joined(separator: " ")
        try Files.save(aside + "/unfinished", text: list, mode: 0o600)
        try Files.sync(directory: directory.path)
        for (place, target) in moves(old, to: aside) where try Files.isPresent(place) {
            try Files.rename(place, to: target)
        }
        for number in new.replicas.map(\.number) {
            try Files.rename(staging.replicaPath(number), to: directory.replicaPath(number))
        }
        try Files.sync(directory: aside)
        try Files.sync(directory: directory.path)
        try directory.write(new)
        Files.remove(aside + "/unfinished")
        try Files.sync(directory: aside)
        return aside
    }

    /// Throws if a recovery was interrupted, and the replicas must not be started.
    package func requireFinished() throws {
        guard try interrupted() != nil else { return }
        throw HostError(
            "a recovery was interrupted in \(directory.path)", remedy: .recoverAgain)
    }

    /// Brings back the old replicas after an exchange that was interrupted.
    func undoInterrupted() throws {
        guard let (aside, old, added) = try interrupted() else { return }
        for number in added { Files.remove(directory.replicaPath(number)) }
        for (place, target) in moves(old, to: aside) where try Files.isPresent(target) {
            Files.remove(place)
            try Files.rename(target, to: place)
        }
        try Files.sync(directory: directory.path)
        Files.remove(aside)
    }

    /// Scheduled snapshots go too: the new cluster's folder is to be its own.
    private func moves(_ old: ClusterLayout, to aside: String) -> [(String, String)] {
        old.replicas.map { (directory.replicaPath($0.number), "\(aside)/\($0.name)") }
            + [(directory.path + "/snapshots", aside + "/snapshots")]
    }

    private func interrupted() throws -> (aside: String, old: ClusterLayout, added: [Int])? {
        for name in try Files.entries(directory.path) where name.hasPrefix(Self.asideName) {
            let aside: String = "\(directory.path)/\(name)"
            guard Files.isDirectory(aside),
                let list = try Files.readTextIfPresent(aside + "/unfinished")
            else { continue }
            let old: ClusterLayout = try DataDirectory(aside).load().layout
            guard try directory.hasLayout && directory.load().layout.clusterID == old.clusterID
            else { continue }
            return (aside, old, list.split(separator: " ").compactMap { Int($0) })
        }
        return nil
    }
}
