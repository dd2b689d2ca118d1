import Host
package import HostFiles
import VolumeCopies

/// The empty folders that a data directory has before a restore. They may be mount points or links
/// to other disks, so they are filled and never replaced. All calls block.
package struct PreparedFolders {
    /// In a folder of volumes: where they are unpacked, because a rename needs one file system.
    private static let stagingName: String = ".restoring"

    private let directory: DataDirectory

    package init(_ directory: DataDirectory) { self.directory = directory }

    /// Where volumes go below an entry of the data directory; nil if none do.
    static func volumeFolder(below name: String) -> String? {
        if name == RestoredVolumes.folderName { return name }
        return name == "node" || StoredCluster.localNumber(ofNode: name) != nil
            ? name + "/storage" : nil
    }

    /// Nil if this entry of the data directory is such a folder; else a path that is in the way.
    package func obstacle(at name: String) throws -> String? {
        let volumes: String? = Self.volumeFolder(below: name)
        guard volumes != nil || name.hasPrefix("replica-"), Files.isDirectory(path(name)) else {
            return name
        }
        for entry in try contents(name) {
            guard volumes == name + "/storage", Files.isDirectory(path(entry)) else { return entry }
            if let inner: String = try contents(entry).first { return inner }
        }
        return nil
    }

    /// Makes the volume folders of `staging` lead to the disks of those that are prepared.
    package func link(from staging: DataDirectory) throws {
        for folder in try volumeFolders() {
            let (link, target) = ("\(staging.path)/\(folder)", stagingPath(folder))
            Files.remove(target)
            try Files.makeDirectories(target)
            try Files.makeDirectories(Files.folder(of: link))
            try Files.symbolicLink(link, to: target)
        }
    }

    /// Moves all of `staging` into the data directory.
    ///
    /// - Parameter announce: is told first which paths this adds, relative to the directory.
    package func install(_ staging: DataDirectory, announce: ([String]) throws -> Void) throws {
        var moves: [(name: String, from: String, into: String)] = []
        var linked: [String] = []
        for name in try Files.entries(staging.path) {
            guard let folder: String = Self.volumeFolder(below: name),
                Files.linkTarget("\(staging.path)/\(folder)") != nil
            else {
                moves.append((name, staging.path, ""))
                continue
            }
            linked.append(folder)
            moves += try Files.entries(stagingPath(folder)).map {
                ($0, stagingPath(folder), folder + "/")
            }
        }
        try announce(moves.map { $0.into + $0.name })
        for move in moves { try Files.moveVolume(move.name, from: move.from, to: path(move.into)) }
        for folder in linked {
            Files.remove(stagingPath(folder))
            try HostProgram.output(
                "sync", ["--file-system", path(folder)], within: HostProgram.bulkDeadline)
        }
    }

    /// Removes the volumes that are not installed.
    package func discardStaged() throws {
        for folder in try volumeFolders() { Files.remove(stagingPath(folder)) }
    }

    /// The entries of a folder that count, as paths relative to the data directory.
    func contents(_ folder: String) throws -> [String] {
        try Files.entries(path(folder)).filter {
            $0 != Files.lostAndFound && $0 != Self.stagingName
        }
        .map { "\(folder)/\($0)" }
    }

    private func volumeFolders() throws -> [String] {
        try Files.directories(in: directory.path).compactMap(Self.volumeFolder)
    }

    private func path(_ relative: String) -> String { "\(directory.path)/\(relative)" }
    private func stagingPath(_ folder: String) -> String { path("\(folder)/\(Self.stagingName)") }
}
