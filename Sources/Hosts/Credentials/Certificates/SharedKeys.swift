package import Basics
package import Host
package import HostFiles

/// The key material that a joining server receives.
package struct SharedKeys: Sendable {
    /// Each host has its own files with these names.
    private static let ownPrefixes: [String] = [
        "client.", "network.", "node.", Authorities.pendingName,
    ]
    private static let etcdFiles: [String] = ["etcd-ca.crt", "etcd-client.crt", "etcd-client.key"]

    private let directory: DataDirectory

    package init(_ directory: DataDirectory) { self.directory = directory }

    package var hasSecretsKey: Bool { Files.mayExist(directory.secretsKeyPath) }

    /// The other files directly in `pki`, and the credentials for an external etcd.
    package func read(etcd: ExternalStore?) throws(HostError) -> [String: Bytes] {
        var files: [String: Bytes] = [:]
        for name in try Files.names(directory.pkiPath) {
            let path: String = "\(directory.pkiPath)/\(name)"
            if Files.isDirectory(path) || Self.ownPrefixes.contains(where: { name.hasPrefix($0) }) {
                continue
            }
            files[name] = try Files.load(path)
        }
        let paths: [String?] = [etcd?.authorityPath, etcd?.certificatePath, etcd?.keyPath]
        for case (let name, let path?) in zip(Self.etcdFiles, paths) {
            files[name] = try Files.load(path)
        }
        return files
    }

    /// An external etcd with the credentials that were received.
    package func externalStore(_ endpoints: [String]) -> ExternalStore {
        let paths: [String?] = Self.etcdFiles.map { name in
            let path: String = "\(directory.pkiPath)/\(name)"
            return Files.mayExist(path) ? path : nil
        }
        return ExternalStore(
            endpoints: endpoints, authorityPath: paths[0], certificatePath: paths[1],
            keyPath: paths[2])
    }
}
