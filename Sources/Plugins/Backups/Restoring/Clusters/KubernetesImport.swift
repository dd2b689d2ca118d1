import Backup
import Basics
import Encryption
import EtcdAPI
import Host
import HostFiles
import Keyspace
import Kinds
import Migration
import Objects
import Supervisor

/// Lays out a new cluster with the objects in an etcd snapshot that kube-apiserver wrote.
package struct KubernetesImport {
    package var file: String
    package var encryptionConfiguration: String?
    package var checksHash: Bool = true
    package var revisionBump: Int64 = 0

    private let secretsKey: String = SecretKeys.generate()

    package init(file: String) { self.file = file }

    /// Returns the lines of a report, and the number of objects that could not be read. After an
    /// error, nothing is left at `path`.
    package func run(into path: String, replicas: Int) throws -> ([String], unreadable: Int) {
        var place = try NewClusterPlace(path)
        var conversion = UpstreamImport(keys: try readKeys())
        place.finish = { directory in
            if let range = Self.usableRange(conversion) {
                var network = try directory.load().network
                network.serviceRange = range
                try directory.updateSettings { $0.network = network }
            }
            guard conversion.hadEncryptedSecrets else { return }
            try Files.ensureDirectory(directory.pkiPath, mode: 0o700)
            try Files.save(
                directory.pkiPath + "/secrets.keys", text: secretsKey + "\n", mode: 0o600)
        }
        let start: String = try place.lay(replicas: replicas) { scratch in
            do {
                return try convert(in: scratch, &conversion)
            } catch {
                throw HostError("nothing is imported: \(error)")
            }
        }
        return (Self.report(conversion, start: start), conversion.unreadableCount)
    }

    private func readKeys() throws(HostError) -> UpstreamKeys? {
        guard let path = encryptionConfiguration else { return nil }
        let bytes: Bytes = try Files.load(path)
        do {
            return try UpstreamKeys(configuration: bytes)
        } catch {
            throw HostError("nothing is imported: \(path): \(error)")
        }
    }

    /// Returns the path of a snapshot of the converted objects, and a note on its revision.
    private func convert(in scratch: String, _ conversion: inout UpstreamImport) throws -> (
        path: String, String
    ) {
        func keyspace(_ name: String) throws -> Keyspace {
            try Files.ensureDirectory("\(scratch)/\(name)", mode: 0o700)
            return try Keyspace.open(directory: "\(scratch)/\(name)")
        }
        let (source, target) = (try keyspace("source"), try keyspace("target"))
        defer { for one in [source, target] { one.stop() } }
        var revision = try EtcdDatabase.read(file, into: source, checksHash: checksHash).revision
        let saved: Int64 = revision
        let secrets: KeyRange = ResourceKind.secret.prefix()
        var sealing: SecretKeys?
        try forEach(in: secrets, of: source) { found in
            guard sealing == nil, UpstreamValue.provider(of: found.value) != nil else { return }
            sealing = try SecretKeys(file: secretsKey)
        }
        // Resource versions go on behind the old ones, so that clients list again.
        var history = HistoryImport(into: target, compactRevision: revision)
        func take(_ found: KeyValue) throws {
            guard var value = try conversion.convert(key: found.key, value: found.value) else {
                return
            }
            if let sealing, found.key.hasPrefix(secrets.start) {
                guard let sealed = sealing.seal(value, at: found.key) else {
                    throw HostError("cannot encrypt \(found.key.readable)")
                }
                value = sealed
            }
            revision += 1
            let put = KeyValue(
                key: found.key, value: value, createRevision: revision, modRevision: revision,
                version: 1)
            try history.add(HistoryImport.Change(keyValue: put, sub: 0, isDelete: false))
        }
        try forEach(in: .prefix(UpstreamImport.definitionPrefix), of: source, take)
        try forEach(in: .all, of: source) { found in
            if !found.key.hasPrefix(UpstreamImport.definitionPrefix) { try take(found) }
        }
        guard !conversion.kept.isEmpty else {
            throw HostError("\(file) has no objects of kube-apiserver under /registry/")
        }
        try history.finish(revision: revision, index: 1, term: 1)
        try target.bumpRevision(by: revisionBump, markCompacted: true)
        let path: String = scratch + "/imported.snapshot"
        _ = try SnapshotFile.save(
            target.snapshot(clusterID: 0, createdMilliseconds: WallTime.nowMilliseconds()), to: path
        )
        let first: Int64 = target.revision
        return (path, SavedStore.startNote(revision: first, bump: first - saved, isCompacted: true))
    }

    private func forEach(
        in range: KeyRange, of keyspace: Keyspace, _ body: (KeyValue) throws -> Void
    ) throws {
        var pages = RangePages(RangeRequest(range), isPinned: false)
        while let request: RangeRequest = pages.request {
            let page: RangeResponse = try keyspace.range(request).get()
            try page.keyValues.forEach(body)
            pages.advance(past: page)
        }
    }

    private static func usableRange(_ conversion: UpstreamImport) -> IPNetwork? {
        conversion.serviceRange.flatMap { NetworkOptions.serviceRange($0.description) }
    }

    private static func report(_ conversion: UpstreamImport, start: String) -> [String] {
        var lines: [String] = conversion.omissions.map { omission in
            let more: String = omission.count > omission.names.count ? ", ..." : ""
            return "left out: \(omission.count) \(omission.resource)"
                + " (\(omission.names.joined(separator: ", "))\(more)): \(omission.reason)"
        }
        lines += conversion.droppedFields.sorted().map { "left out: in \($0)" }
        if let range = usableRange(conversion) {
            lines.append("note: Services keep their addresses in \(range)")
        } else {
            lines.append(
                "note: the snapshot names no usable IPv4 range of Services; give --service-cidr")
        }
        if conversion.hadEncryptedSecrets {
            lines.append("note: Secrets are encrypted with a new key, in pki/secrets.keys")
        }
        if conversion.kept.keys.contains(where: { $0.contains("webhookconfigurations.") }) {
            lines.append("note: admission webhooks apply before the pods that serve them run")
        }
        lines.append("note: the old certificates and ServiceAccount tokens are not valid here")
        lines.append("note: \(start)")
        let count: Int = conversion.kept.values.reduce(0, +)
        return lines + [
            "imported \(counted(count, "object")) of \(counted(conversion.kept.count, "resource"))"
        ]
    }
}
