import Documents
import Glibc
import Host
package import HostFiles
import PluginParameters

extension DataDirectory {
    private static let isolationFormat: Int64 = 1

    var namespacesPath: String { path + "/" + OwnNamespaces.folderName }

    /// Whether the cluster runs in namespaces of its own. Once it has, it always does.
    package var isIsolated: Bool { Files.isListed(isolationMarkPath) }

    package func markAsIsolated() throws {
        guard !isIsolated else { return }
        let json: JSON = ["format": .integer(Self.isolationFormat)]
        try Files.save(isolationMarkPath, json.bytes() + [0x0a], mode: 0o600)
    }

    /// Throws if another user isolated the cluster, whose namespace gives its files other owners.
    package func requireOwnIsolation() throws {
        let mark = StateFile<JSON>(isolationMarkPath, formatMax: Self.isolationFormat) { $0 }
        guard try mark.get() != nil else { return }
        var status = stat()
        guard unsafe stat(isolationMarkPath, &status) == 0 else {
            throw Files.failure("cannot read", isolationMarkPath)
        }
        guard status.st_uid == geteuid() else {
            throw HostError(
                "the cluster in \(path) belongs to user \(status.st_uid); run this as that user"
            )
        }
    }
}
