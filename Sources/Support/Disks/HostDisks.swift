import Glibc
public import Host

/// Finds out what of a data directory is on which file system. All calls block.
public struct HostDisks: Sendable {
    private let directory: String

    public init(directory: String) { self.directory = directory }

    /// The data directory that holds a replica's directory. An embedded store is its own.
    public static func directory(ofReplica path: String) -> String {
        let parent: String = Files.folder(of: path)
        return Files.exists(parent + "/cluster.json") ? parent : path
    }

    /// Whether both paths exist and draw on the same free space.
    public static func isShared(_ path: String, _ other: String) throws(FileError) -> Bool {
        guard let first = try device(of: path), let second = try device(of: other) else {
            return false
        }
        if first == second { return true }
        // Subvolumes are devices of their own, with the same size and free space.
        let (one, two) = (try DiskSpace(at: path), try DiskSpace(at: other))
        return one.totalBytes == two.totalBytes
            && max(one.freeBytes, two.freeBytes) - min(one.freeBytes, two.freeBytes)
                <= one.totalBytes >> 12
    }

    /// The budget of the file system of `path`.
    ///
    /// - Parameter nodes: nil stands for all nodes of the directory, as their agents saved them.
    public func budget(
        at path: String, nodes: [NodeDisks]? = nil
    ) throws(FileError) -> DiskBudget {
        var budget = DiskBudget(try DiskSpace(at: path))
        var saved: [NodeDisks] = []
        for name in try Files.entries(directory) {
            let folder: String = directory + "/" + name
            if Self.isNumbered(name, "replica-"), try Self.isShared(path, folder) {
                budget.holdsReplica = true
            } else if nodes == nil, name == "node" || Self.isNumbered(name, "node-") {
                saved.append(try NodeDisks(savedIn: folder))
            }
        }
        for node in nodes ?? saved {
            let places: [(String, NodeDisks.Thresholds)] = [
                (node.directory, node.node), (node.volumeDirectory, node.node),
                (node.imageDirectory, node.images),
            ]
            for (folder, thresholds) in places where try Self.isShared(path, folder) {
                budget.byteThresholds += thresholds.bytes
                budget.fileThresholds += thresholds.files
            }
            if try Self.isShared(path, node.volumeDirectory + "/.trash") {
                budget.holdsTrash = true
            }
        }
        return budget
    }

    /// The free bytes at `path` as a node counts them; see `DiskBudget.freeBytes`.
    public func freeBytesForNode(at path: String) throws(FileError) -> UInt64 {
        let ledger = try DiskLedger(host: directory, folder: path)
        // Work may begin or end during the measurement.
        let before: UInt64 = try ledger.sumOfOthers(.held)
        let space = try DiskSpace(at: path)
        return DiskBudget.freeBytes(
            of: space, disregarding: max(before, try ledger.sumOfOthers(.held)))
    }

    /// Nil if there is no such path.
    static func device(of path: String) throws(FileError) -> UInt64? {
        var status = stat()
        if unsafe stat(path, &status) == 0 { return UInt64(status.st_dev) }
        guard errno == ENOENT else { throw FileError(operation: "stat", path: path, code: errno) }
        return nil
    }

    private static func isNumbered(_ name: String, _ prefix: String) -> Bool {
        name.hasPrefix(prefix) && UInt(name.dropFirst(prefix.count)) != nil
    }
}
