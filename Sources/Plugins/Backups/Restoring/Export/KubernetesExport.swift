import Backup
import Basics
import Documents
import Encryption
import EtcdAPI
import Host
package import HostFiles
import Keyspace
import Kinds
import Migration
import Objects
import Tokens

/// Makes a snapshot for kube-apiserver's etcd out of one of a cluster's store. All calls block.
package struct KubernetesExport {
    /// The cluster runs on after the export. Its clients must not find their resource versions in
    /// the snapshot's future, so the snapshot starts far behind them and has no history.
    private static let revisionBump: Int64 = 1_000_000_000
    /// The name of the key in kube-apiserver's EncryptionConfiguration.
    private static let keyName: String = "martlet"

    private let directory: DataDirectory
    private let network: NetworkSettings
    /// Nil if Secrets are not encrypted. The first key also encrypts them for kube-apiserver.
    private let secrets: (keys: SecretKeys, first: Bytes)?

    /// - Parameter directory: that of a server or a local cluster.
    package init(_ directory: DataDirectory) throws {
        self.directory = directory
        network = try directory.load().network
        secrets = try StateFile<(keys: SecretKeys, first: Bytes)>(text: directory.secretsKeyPath) {
            let first = String($0.split(whereSeparator: \.isNewline).first ?? "")
            return (try SecretKeys(file: $0), try Base64.decode(first).get())
        }.get()
    }

    /// Replaces the file, which is in etcd's format. Returns the number of objects, and lines
    /// that say what the user must do.
    package func convert(_ file: String, scratch: String) throws -> (count: Int, lines: [String]) {
        func keyspace(_ name: String) throws -> Keyspace {
            try Files.ensureDirectory("\(scratch)/\(name)", mode: 0o700)
            return try Keyspace.open(directory: "\(scratch)/\(name)")
        }
        let (source, target) = (try keyspace("source"), try keyspace("target"))
        defer { for one in [source, target] { one.stop() } }
        let saved: Int64 = try EtcdDatabase.read(file, into: source, checksHash: false).revision
        let findings: ExportFindings = try copy(
            source, to: target, after: saved + Self.revisionBump)
        guard findings.count > 0 else { throw HostError("the store has no Kubernetes objects") }
        let snapshot: String = scratch + "/converted.snapshot"
        _ = try SnapshotFile.save(
            target.snapshot(clusterID: 0, createdMilliseconds: WallTime.nowMilliseconds()),
            to: snapshot)
        Files.remove(file)
        try EtcdDatabase.write(snapshot: snapshot, to: file)
        return (findings.count, findings.lines + settings(findings))
    }

    private func copy(_ source: Keyspace, to target: Keyspace, after start: Int64) throws
        -> ExportFindings
    {
        var conversion = UpstreamExport()
        var history = HistoryImport(into: target, compactRevision: start)
        var revision: Int64 = start
        let first: [KeyRange] = UpstreamExport.firstKinds.map { $0.prefix() }
        for (index, range) in (first + [.all]).enumerated() {
            var pages = RangePages(RangeRequest(range), isPinned: false)
            while let request: RangeRequest = pages.request {
                let page: RangeResponse = try source.range(request).get()
                for found in page.keyValues
                where !first.prefix(index).contains(where: { $0.contains(found.key) }) {
                    guard let value: Bytes = try converted(found, &conversion) else { continue }
                    revision += 1
                    let put = KeyValue(
                        key: found.key, value: value, createRevision: revision,
                        modRevision: revision, version: 1)
                    try history.add(HistoryImport.Change(keyValue: put, sub: 0, isDelete: false))
                }
                pages.advance(past: page)
            }
        }
        try history.finish(revision: revision, index: 1, term: 1)
        return conversion.findings
    }

    private func converted(_ found: KeyValue, _ conversion: inout UpstreamExport) throws -> Bytes? {
        guard let secrets, ResourceKind.secret.prefix().contains(found.key) else {
            return try conversion.convert(found)
        }
        var opened: KeyValue = found
        opened.value = secrets.keys.open(found.value, at: found.key) ?? found.value
        guard let plain: Bytes = try conversion.convert(opened) else { return nil }
        guard let box: Bytes = SecretBox.encrypt(plain, key: secrets.first) else {
            throw HostError("cannot encrypt \(found.key.readable)")
        }
        return Bytes("k8s:enc:secretbox:v1:\(Self.keyName):".utf8) + box
    }

    private func settings(_ findings: ExportFindings) -> [String] {
        let issuers: [String] = TokenTrust(issuers: network.issuers).issuers
        var flags: [String] = ["--service-cluster-ip-range=\(network.serviceCIDR)"]
        flags += issuers.indices.filter { !issuers[..<$0].contains(issuers[$0]) }.map {
            "--service-account-issuer=\(issuers[$0])"
        }
        let ports: ClosedRange<Int> = findings.nodePorts(covering: network.nodePortRange)
        if ports != ServiceDefaults.nodePorts {
            flags.append("--service-node-port-range=\(ports.lowerBound)-\(ports.upperBound)")
        }
        let pods: String = network.clusterRanges.map(\.description).joined(separator: ",")
        let ring: String = "service-account-keys.pem"
        let keys: String =
            Files.exists("\(directory.pkiPath)/\(ring)") ? ring : "service-account.key"
        var lines: [String] = [
            "note: kube-apiserver needs \(flags.joined(separator: " "))",
            "note: the pods' range is \(pods), and the cluster's domain is \(network.domain)",
            "note: kubeconfigs and ServiceAccount tokens go on working if the new control plane"
                + " takes its CA from api-ca.crt and api-ca.key, and its signing keys from \(keys),"
                + " all in \(directory.pkiPath)",
        ]
        if secrets != nil {
            lines.append(
                "note: Secrets are encrypted, so kube-apiserver needs an"
                    + " --encryption-provider-config with a secretbox key named \(Self.keyName),"
                    + " whose secret is the first line of \(directory.secretsKeyPath)")
        }
        return lines
    }
}
