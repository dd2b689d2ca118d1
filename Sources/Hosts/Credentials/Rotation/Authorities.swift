package import Basics
package import HTTP
package import Host
package import HostFiles
import PKI

/// The files of the three CAs after some step of a rotation. See docs/internals/formats/join.md.
///
/// Each step works beside the one before it, so hosts can take it one after another.
public struct Authorities: Codable, Sendable {
    package enum Step: String, CaseIterable, Sendable {
        /// The old CAs sign, and the new ones are trusted too.
        case trust
        /// The new CAs sign, and the old ones are still trusted.
        case sign
        /// The old CAs are gone.
        case retire
    }

    private static let formatVersion: Int64 = 1
    private static let names: KeyValuePairs<String, String> = [
        "ca": "martlet-store-ca", "peer-ca": "martlet-peer-ca", "api-ca": "martlet-api-ca",
    ]
    static let pendingName: String = "rotation-pending.json"

    private var format: Int64 = Authorities.formatVersion
    /// How many steps the cluster has taken in all its rotations.
    package private(set) var serial: Int = 0
    /// By name in `pki`. The first certificate in `NAME.crt` signs, with `NAME.key`.
    package var files: [String: String] = [:]
    package private(set) var successors: [Successor] = []
    /// What earlier join tokens pin. Such a token may still stand in a host's configuration.
    package private(set) var formerPins: [String] = []

    /// The last one taken.
    package var step: Step { Step.allCases[(serial % 3 + 2) % 3] }
    /// The CAs of the Kubernetes API that are trusted.
    package var apiTrust: String { files["api-ca.crt"] ?? "" }

    /// The same without private keys.
    package var forAgent: Authorities {
        var copy: Authorities = self
        copy.files = ["api-ca.crt": apiTrust]
        return copy
    }

    /// The files after the next step.
    package func next(now: WallTime) throws -> Authorities {
        var next: Authorities = self
        next.serial += 1
        next.formerPins.append(sha256(apiTrust))
        for (name, commonName) in Self.names {
            let (chain, key, nextKey) = (name + ".crt", name + ".key", name + ".next.key")
            var trusted: [String] = CertificateFiles.certificates(in: try file(chain))
            // A cluster that has moved in may trust further CAs, which go with the one that signs.
            guard trusted.count >= (step == .retire ? 1 : 2) else {
                throw HostError("pki/\(chain) holds \(counted(trusted.count, "certificate"))")
            }
            switch next.step {
            case .trust:
                let made: CertificatePair = try CertificateAuthority.create(
                    commonName: "\(commonName)-\(serial / 3 + 2)", now: now
                ).pair
                trusted.append(made.certificatePEM + "\n")
                next.files[nextKey] = made.keyPEM + "\n"
                guard name == "api-ca" else { break }
                next.successors.append(
                    try Successor(made.certificatePEM + "\n", signedWith: try file(key)))
            case .sign:
                trusted.insert(trusted.removeLast(), at: 0)
                next.files[key] = try file(nextKey)
                next.files[nextKey] = nil
            case .retire: trusted = [trusted[0]]
            }
            next.files[chain] = trusted.joined()
        }
        return next
    }

    private func file(_ name: String) throws(HostError) -> String {
        guard let text = files[name] else { throw HostError("pki/\(name) is missing") }
        return text
    }
}

extension Authorities {
    /// What a process that starts now works with.
    package static func installed(in directory: DataDirectory) throws(HostError) -> Authorities {
        var found: Authorities = try read(directory.pkiPath + "/rotation.json") ?? Authorities()
        for name in names.flatMap({ [$0.key + ".crt", $0.key + ".key", $0.key + ".next.key"] }) {
            if let text = try StateFile(text: "\(directory.pkiPath)/\(name)").get() {
                found.files[name] = text
            }
        }
        return found
    }

    /// The step that the host was given, until all its processes work with it.
    package static func pending(in directory: DataDirectory) throws(HostError) -> Authorities? {
        try read(directory.pendingAuthoritiesPath)
    }

    package static func newest(in directory: DataDirectory) throws(HostError) -> Authorities {
        if let pending = try pending(in: directory) { return pending }
        return try installed(in: directory)
    }

    /// Throws if a CA's files are there but unusable. A pending step replaces them all.
    static func requireReadable(in directory: DataDirectory) throws(HostError) {
        guard try pending(in: directory) == nil else { return }
        let files: [String: String] = try installed(in: directory).files
        for (name, _) in names where files[name + ".crt"] != nil {
            let base: String = "\(directory.pkiPath)/\(name)"
            _ = try CertificateFiles.authority(base + ".crt")
            guard files[name + ".key"] != nil else { continue }
            _ = try CertificateFiles.pair(certificate: base + ".crt", key: base + ".key")
        }
    }

    /// Hands the step to the host's supervisor, in one file, so that a kill leaves all or nothing.
    package func submit(to directory: DataDirectory) throws {
        try Files.save(directory.pendingAuthoritiesPath, try JoinCoding.encode(self), mode: 0o600)
    }

    /// Can be repeated after a kill.
    package func writeFiles(to directory: DataDirectory) throws {
        try directory.install(files.mapValues { Bytes($0.utf8) })
        for (name, _) in Self.names where files[name + ".next.key"] == nil {
            Files.remove("\(directory.pkiPath)/\(name).next.key")
        }
        var record: Authorities = self
        record.files = [:]
        try directory.install(["rotation.json": try JoinCoding.encode(record)])
    }

    private static func read(_ path: String) throws(HostError) -> Authorities? {
        let remedy: String = "copy it from another server or a backup"
        let file = StateFile<Authorities>(decoding: path, formatMax: formatVersion)
        guard let found = try file.advising(remedy).get() else { return nil }
        guard (0..<1 << 30).contains(found.serial) else {
            throw HostError("\(path) is damaged; \(remedy)")
        }
        return found
    }
}

extension DataDirectory {
    package var pendingAuthoritiesPath: String { "\(pkiPath)/\(Authorities.pendingName)" }

    /// The CAs of the Kubernetes API: one, or two during a rotation.
    package func apiTrust() throws(HostError) -> String {
        try CertificateFiles.authority(pkiPath + "/api-ca.crt")
    }

    /// What a joined host shows to its servers, and whom it trusts.
    ///
    /// - Parameter name: of the pair in `pki`, for a process that has another one.
    package func nodeTLS(_ name: String = "node") throws(HostError) -> TLSClientOptions {
        TLSClientOptions(
            authorityPEM: try apiTrust(),
            certificate: try CertificateFiles.shown(
                certificate: "\(pkiPath)/\(name).crt", key: "\(pkiPath)/\(name).key"))
    }
}
