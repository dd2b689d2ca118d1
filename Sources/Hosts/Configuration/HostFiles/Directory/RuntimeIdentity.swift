import Host

/// `NODE/runtime-id.json`: the id that names a node's sandboxes, bridge, cgroups and runtime
/// sockets.
///
/// It begins as the cluster's id, and stays when a recovery or a rejoin changes that.
/// A copy of the directory does not inherit it.
package struct RuntimeIdentity: Codable {
    private static let formatVersion: Int64 = 1

    private var format: Int64 = RuntimeIdentity.formatVersion
    private let id: String
    /// The node's directory when the id was recorded.
    private let directory: String

    /// The recorded id, or else the cluster's.
    package static func of(
        _ node: String, in directory: DataDirectory, _ layout: ClusterLayout
    ) throws -> String {
        let folder: String = directory.nodePath(node)
        guard let found = try read(folder), found.directory == Files.resolved(folder) else {
            return hexadecimal(layout.clusterID)
        }
        return found.id
    }

    /// Records the id of each node that has a directory. Call it before the cluster's id changes.
    package static func keep(in directory: DataDirectory, _ layout: ClusterLayout) throws {
        for node in layout.nodes where try Files.isPresent(directory.nodePath(node)) {
            try keep(node, in: directory, layout)
        }
    }

    /// Records the id of one node, unless that was done before.
    package static func keep(
        _ node: String, in directory: DataDirectory, _ layout: ClusterLayout
    ) throws {
        let folder: String = directory.nodePath(node)
        guard try read(folder) == nil else { return }
        let record = RuntimeIdentity(
            id: hexadecimal(layout.clusterID), directory: Files.resolved(folder) ?? folder)
        try Files.save(path(folder), try JoinCoding.encode(record) + [0x0a], mode: 0o600)
    }

    private static func path(_ folder: String) -> String { folder + "/runtime-id.json" }

    private static func read(_ folder: String) throws -> RuntimeIdentity? {
        try StateFile<RuntimeIdentity>(path(folder)) { bytes in
            let found: RuntimeIdentity = try JoinCoding.decode(bytes)
            guard found.format == formatVersion,
                UInt64(found.id, radix: 16).map(hexadecimal) == found.id
            else { throw HostError("damaged or newer than this martlet") }
            return found
        }.advising("delete it and reboot").get()
    }
}
