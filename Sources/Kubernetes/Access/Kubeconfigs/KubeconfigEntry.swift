import Basics
package import Documents
package import HTTP
import Host

/// A cluster, user or context. Its paths are relative to the folder of its file.
package struct KubeconfigEntry: Sendable {
    package let json: JSON
    package let file: String
    /// What errors put before the name of a field.
    package var errorPrefix: String = "kubeconfig: "

    package init(json: JSON = [:], file: String = "./config") {
        self.json = json
        self.file = file
    }

    package var folder: String { Files.folder(of: file) }
    package var skipsVerification: Bool { json["insecure-skip-tls-verify"] == true }

    /// Nil unless the field is a string that is not empty.
    package func text(_ key: String) -> String? {
        json[key]?.stringValue.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The file that the field names.
    package func path(_ key: String) -> String? {
        text(key).map { $0.startsAtRoot ? $0 : folder + "/" + $0 }
    }

    /// Whether `content` has something to read.
    package func has(_ key: String) -> Bool { (text(key) ?? text(key + "-data")) != nil }

    /// From `KEY-data`, or from the file that `KEY` names.
    package func content(_ key: String) throws -> String? {
        guard let data = text(key + "-data") else {
            return try path(key).map { try Files.loadText($0) }
        }
        guard case .success(let bytes) = Base64.decode(data) else {
            throw HostError("\(errorPrefix)\(key)-data is not base64")
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// A user's certificate, if it has one. Throws if the key is missing.
    package func clientCertificate() throws -> TLSCertificate? {
        guard let chain = try content("client-certificate") else { return nil }
        guard let key = try content("client-key") else {
            throw HostError("\(errorPrefix)client-certificate needs a client-key")
        }
        return TLSCertificate(chainPEM: chain, keyPEM: key)
    }
}
