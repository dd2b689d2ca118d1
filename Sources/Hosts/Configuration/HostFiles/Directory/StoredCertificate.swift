package import Basics
import FoundationEssentials
import Host
import SwiftASN1
import X509

/// A certificate in a data directory, for those who watch its expiry.
package struct StoredCertificate: Sendable {
    package struct Summary: Sendable {
        package let subject: String
        package let issuer: String
        package let expires: WallTime
    }

    /// Relative to the data directory.
    package let name: String
    /// Nil if the file holds no certificate.
    package let summary: Summary?

    /// Those in `pki` and its subfolders, and the one in the kubeconfig.
    package static func all(in directory: DataDirectory) throws -> [StoredCertificate] {
        let folders: [String] = try Files.directories(in: directory.pkiPath)
        let names: [String] = try Files.names(directory.pkiPath).flatMap { name in
            guard folders.contains(name) else { return ["pki/\(name)"] }
            return try Files.names("\(directory.pkiPath)/\(name)").map { "pki/\(name)/\($0)" }
        }
        var files: [StoredCertificate] = try names.filter {
            $0.hasSuffix(".crt") || $0.hasSuffix(".pem")
        }
        .map {
            StoredCertificate($0, pem: try Files.readTextIfPresent("\(directory.path)/\($0)") ?? "")
        }
        let words: [Substring] = try (Files.readTextIfPresent(directory.kubeconfigPath) ?? "")
            .split(whereSeparator: \.isWhitespace)
        if let encoded = words.drop(while: { $0 != "client-certificate-data:" }).dropFirst().first {
            let data: Data = Data(base64Encoded: String(encoded)) ?? Data()
            files.append(
                StoredCertificate("kubeconfig", pem: String(decoding: data, as: UTF8.self)))
        }
        return files
    }

    /// False for those of nodes and replicas that the cluster no longer has, which are not renewed,
    /// and for files that Martlet has not issued.
    package func isInUse(_ layout: ClusterLayout) -> Bool {
        let ofKubernetes: [String] = ["front-proxy-ca", "kubeconfig", DataDirectory.networkName]
        if ofKubernetes.contains(owner) { return !layout.isStoreOnly }
        return (Self.authorities + ["client", "node"] + layout.nodes).contains(owner)
            || layout.replicas.contains { $0.name == owner }
    }

    /// Whether it has less than 30 days left.
    package func expiresSoon(after now: WallTime) -> Bool {
        summary.map { $0.expires < now.adding(seconds: 30 * 86_400) } ?? false
    }

    /// What is wrong with it, and the remedy if it is a CA, which nothing renews unasked.
    package func problem(at now: WallTime) -> String? {
        guard let end = summary?.expires else { return "\(name) is invalid" }
        guard expiresSoon(after: now) else { return nil }
        let text: String = "\(name) expires at \(end.rfc3339)"
        if owner == "front-proxy-ca" { return text + " (remove it and restart to get a new one)" }
        guard Self.authorities.contains(owner) else { return text }
        return text + " (run `martlet certificate rotate-ca`)"
    }

    private static let authorities: [String] = ["ca", "peer-ca", "api-ca"]

    /// The name of its folder in `pki`, or else its own without the extension.
    private var owner: String {
        String(name.dropFirst(name.hasPrefix("pki/") ? 4 : 0).prefix { !"./".contains($0) })
    }

    /// Describes the first certificate in the text.
    package init(_ name: String, pem: String) {
        self.name = name
        let first: PEMDocument? = (try? PEMDocument.parseMultiple(pemString: pem))?.first
        summary = first.flatMap { try? Certificate(pemDocument: $0) }.map {
            Summary(
                subject: $0.subject.description, issuer: $0.issuer.description,
                expires: WallTime(seconds: Int64($0.notValidAfter.timeIntervalSince1970)))
        }
    }
}
