import Backup
import Basics
import Catalogue
import Credentials
import Documents
import Encryption
import Host
package import HostFiles
import Keyspace
import Kinds
import Migration
import Objects
import Store
import Supervisor

/// Converts the store of a Kubernetes cluster into what a new cluster of Martlet begins with.
/// All calls block.
package struct KubernetesImport {
    package struct Outcome {
        /// For the replicas to begin with.
        package let snapshot: String
        package let settings: ImportedSettings
        /// What is kept, taken over and left out, and what breaks.
        package let report: [String]
        /// The number of objects that could not be decoded.
        package let unreadableCount: Int
    }

    /// The file is a store of something else.
    struct NoObjects: Error, CustomStringConvertible {
        let file: String
        var description: String { "\(file) has no objects of kube-apiserver under /registry/" }
    }

    package var encryptionConfiguration: String?
    package var checksHash: Bool = true
    package var revisionBump: Int64 = 0

    private let file: String
    /// Those of the first server; nil for a local cluster.
    private var options: HostOptions?

    /// For a local cluster.
    package init(file: String) { self.file = file }

    /// For the first server of a cluster, whose options have `--restore`.
    init(_ request: RestoreRequest, _ options: HostOptions) {
        (file, self.options) = (request.source, options)
        // The old cluster may have run on after the snapshot.
        revisionBump = BackupRank.lineRevisions
    }

    /// Lays out a local cluster. After an error, nothing is left at `path`.
    package func run(into path: String, replicas: Int) throws -> Outcome {
        var place = try NewClusterPlace(path)
        var finish: (DataDirectory) throws -> Void = { _ in }
        place.finish = { try finish($0) }
        return try place.lay(replicas: replicas) { scratch in
            let keys = DataDirectory(scratch)
            let outcome: Outcome
            do { outcome = try convert(in: scratch, keysInto: keys) } catch {
                throw HostError("nothing is imported: \(error)")
            }
            finish = { directory in
                try directory.updateSettings { $0.network = outcome.settings.network }
                if Files.exists(keys.pkiPath) {
                    try Files.rename(keys.pkiPath, to: directory.pkiPath)
                }
            }
            return (outcome.snapshot, outcome)
        }
    }

    /// The report of `--dry-run`. It writes only into `scratch`.
    package static func rehearse(
        _ request: RestoreRequest, _ options: HostOptions, scratch: String
    ) throws -> [String] {
        guard let outcome = try run(request, options, scratch, into: DataDirectory(scratch)) else {
            preconditionFailure("with --dry-run, any other file is an error")
        }
        return outcome.report
    }

    /// Puts the keys of a first server into `staging`. Nil if the source is not the store of a
    /// Kubernetes cluster, and no flag says that it should be.
    static func run(
        _ request: RestoreRequest, _ options: HostOptions, _ scratch: String,
        into staging: DataDirectory
    ) throws -> Outcome? {
        guard OldStore.recognizes(request.source) else {
            guard request.asksForImport else { return nil }
            _ = try Files.read(request.source, bytesMax: 1)
            throw HostError(
                "--old-pki and --dry-run need etcd's snapshot, k3s's zipped one or k3s's SQLite"
                    + " file, and \(request.source) is none of these")
        }
        let outcome: Outcome
        do {
            outcome = try KubernetesImport(request, options).convert(in: scratch, keysInto: staging)
        } catch is NoObjects where !request.asksForImport {
            return nil
        }
        guard request.time == nil, !request.isCopy, !request.skipsVolumes else {
            throw HostError("--to-time, --as-copy and --without-volumes need a backup of Martlet")
        }
        return outcome
    }

    private func convert(in scratch: String, keysInto staging: DataDirectory) throws -> Outcome {
        let pki: OldPKI? = try options?.restore?.oldPKIPath.map {
            try OldPKI(folder: $0, now: .now())
        }
        var conversion = UpstreamImport(
            keys: try Self.readKeys(encryptionConfiguration ?? pki?.encryptionPath))
        conversion.keepsTokens = pki != nil
        if let options {
            conversion.keepsNodes = true
            conversion.replacedParts = ImportedSettings.partsToReplace(under: options)
            conversion.keysAdvice =
                "give --old-pki, with kube-apiserver's EncryptionConfiguration as"
                + " encryption-config.yaml in that folder"
        }
        let (sourcePath, targetPath) = (scratch + "/source", scratch + "/target")
        defer { for path in [sourcePath, targetPath] { Files.remove(path) } }
        for path in [sourcePath, targetPath] { try Files.makeDirectories(path) }
        let source = try OldStore(file, checksHash: checksHash, scratch: sourcePath)
        let target = try Keyspace.open(directory: targetPath)
        defer { target.stop() }
        let secretsKey: String? = try fill(target, from: source, &conversion)
        let settings = try ImportedSettings(conversion, serverNames: pki?.serverNames, options)

        try target.bumpRevision(by: revisionBump, markCompacted: true)
        let snapshot: String = scratch + "/imported.snapshot"
        _ = try SnapshotFile.save(
            target.snapshot(clusterID: 0, createdMilliseconds: WallTime.nowMilliseconds()),
            to: snapshot)
        if let pki {
            try pki.install(in: staging)
            try Self.requireAuthority(of: staging, among: conversion.old.rootCAs)
        }
        if let secretsKey { try staging.install(["secrets.keys": Bytes("\(secretsKey)\n".utf8)]) }
        let report = ImportReport(
            conversion: conversion, settings: settings,
            server: options.map { $0.name ?? hostName().lowercased() })
        let start: String = SavedStore.startNote(
            revision: target.revision, bump: target.revision - source.revision, isCompacted: true)
        return Outcome(
            snapshot: snapshot, settings: settings, report: report.lines + ["note: " + start],
            unreadableCount: conversion.unreadableCount)
    }

    /// Throws if the keys are those of another cluster than the one whose pods trusted `bundle`.
    private static func requireAuthority(of keys: DataDirectory, among bundle: String?) throws {
        let trusted: [String] = CertificateFiles.certificates(in: bundle ?? "")
        let own: [String] = CertificateFiles.certificates(
            in: try Files.loadText(keys.pkiPath + "/api-ca.crt"))
        guard !trusted.isEmpty, !own.contains(where: { trusted.contains($0) }) else { return }
        throw HostError(
            "--old-pki lacks the CA in the old cluster's ConfigMap kube-system/kube-root-ca.crt;"
                + " give the folder of that cluster")
    }

    private static func readKeys(_ path: String?) throws(HostError) -> UpstreamKeys? {
        guard let path else { return nil }
        let bytes: Bytes = try Files.load(path)
        do { return try UpstreamKeys(configuration: bytes) } catch {
            throw HostError("\(path): \(error)")
        }
    }

    /// Returns the key that encrypts the Secrets, if the old cluster had encrypted any.
    private func fill(_ target: Keyspace, from source: OldStore, _ conversion: inout UpstreamImport)
        throws -> String?
    {
        let secrets: Bytes = ResourceKind.secret.prefix().start
        var secretsKey: String?
        try source.forEach(under: secrets) { _, value in
            guard secretsKey == nil, UpstreamValue.provider(of: value) != nil else { return }
            secretsKey = SecretKeys.generate()
        }
        let sealing: SecretKeys? = try secretsKey.map { try SecretKeys(file: $0) }
        // Resource versions go on behind the old ones, so that clients list again.
        var revision: Int64 = source.revision
        var history = HistoryImport(into: target, compactRevision: revision)
        func put(_ key: Bytes, _ value: Bytes) throws {
            revision += 1
            let pair = KeyValue(
                key: key, value: value, createRevision: revision, modRevision: revision, version: 1)
            try history.add(HistoryImport.Change(keyValue: pair, sub: 0, isDelete: false))
        }
        func take(_ key: Bytes, _ old: Bytes) throws {
            guard let value = try conversion.convert(key: key, value: old) else { return }
            guard let sealing, key.hasPrefix(secrets) else { return try put(key, value) }
            guard let sealed = sealing.seal(value, at: key) else {
                throw HostError("cannot encrypt \(key.readable)")
            }
            try put(key, sealed)
        }
        let first: [Bytes] = UpstreamImport.firstPrefixes
        for prefix in first { try source.forEach(under: prefix, take) }
        try source.forEach(under: []) { key, value in
            if !first.contains(where: { key.hasPrefix($0) }) { try take(key, value) }
        }
        guard !conversion.kept.isEmpty else { throw NoObjects(file: file) }
        for (name, node) in conversion.old.nodes where options != nil {
            try put(HostKeys.formerNodeKey(name), node.bytes())
        }
        try history.finish(revision: revision, index: 1, term: 1)
        return secretsKey
    }
}
