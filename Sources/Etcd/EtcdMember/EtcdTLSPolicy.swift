public import HTTP

/// What `--tls-min-version`, `--tls-max-version` and `--cipher-suites` ask of the client ports.
public struct EtcdTLSPolicy: Sendable, Hashable {
    public let versions: ClosedRange<TLSServerOptions.Version>
    public let cipherSuites: [String]

    /// Names that Go knows and that select nothing here: TLS 1.3's, which are always on, and weak
    /// ones that BoringSSL has dropped.
    private static let unselectable: [String] = [
        "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256",
        "TLS_RSA_WITH_RC4_128_SHA", "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
        "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
        "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", "TLS_RSA_WITH_AES_128_CBC_SHA256",
        "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
    ]

    init() {
        (versions, cipherSuites) = (.tls12 ... .tls13, [])
    }

    init(_ flags: EtcdFlags) throws(EtcdFlags.Failure) {
        var lowest: TLSServerOptions.Version = try Self.version(flags, "tls-min-version") ?? .tls12
        let highest: TLSServerOptions.Version = try Self.version(flags, "tls-max-version") ?? .tls13
        let source: String = flags.source("cipher-suites")
        let names: [Substring] = flags.text("cipher-suites", default: "").split(separator: ",")
        var suites: [String] = []
        for name in names {
            // Go has these under two names.
            let standard = String(name.hasSuffix("_POLY1305") ? name + "_SHA256" : name)
            if TLSServerOptions.knownCipherSuites.contains(standard) {
                suites.append(standard)
            } else if !Self.unselectable.contains(standard) {
                throw EtcdFlags.Failure(description: "\(source): \(name) is not a cipher suite")
            }
        }
        guard lowest <= highest else {
            throw EtcdFlags.Failure(description: "--tls-min-version is above --tls-max-version")
        }
        if !names.isEmpty, suites.isEmpty { lowest = .tls13 }
        guard lowest <= highest else {
            throw EtcdFlags.Failure(description: "\(source) has no suite that TLS 1.2 can use here")
        }
        versions = lowest...highest
        cipherSuites = suites
    }

    private static func version(
        _ flags: EtcdFlags, _ name: String
    ) throws(EtcdFlags.Failure) -> TLSServerOptions.Version? {
        switch flags.text(name, default: "") {
        case "": return nil
        case "TLS1.2": return .tls12
        case "TLS1.3": return .tls13
        case let other:
            throw flags.failure(of: name, "\(other) is neither TLS1.2 nor TLS1.3")
        }
    }
}
