import Basics
package import Documents
package import HTTP
package import Host
import NIOCore
import NIOPosix
import PKI

/// A store that this cluster does not run itself: the client ports of an etcd cluster, or of
/// another Martlet, and the files that open them.
package struct ExternalStore: Codable, Sendable, Hashable {
    /// `https://HOST:PORT`, as they were given.
    package var endpoints: [String]
    /// Absolute paths.
    package var authorityPath: String?
    package var certificatePath: String?
    package var keyPath: String?

    /// For a message.
    package var text: String { endpoints.joined(separator: ",") }

    package var json: JSON {
        var json: JSON = ["endpoints": .array(endpoints.map { .string($0) })]
        for (name, path) in [
            ("cacert", authorityPath), ("cert", certificatePath), ("key", keyPath),
        ] {
            if let path { json[name] = .string(path) }
        }
        return json
    }

    package init(
        endpoints: [String], authorityPath: String? = nil, certificatePath: String? = nil,
        keyPath: String? = nil
    ) {
        self.endpoints = endpoints
        self.authorityPath = authorityPath
        self.certificatePath = certificatePath
        self.keyPath = keyPath
    }

    /// Nil when there are no endpoints in it.
    package init?(json: JSON) {
        let endpoints = (json["endpoints"]?.arrayValue ?? []).compactMap { $0.stringValue }
        guard !endpoints.isEmpty else { return nil }
        self.init(
            endpoints: endpoints, authorityPath: json["cacert"]?.stringValue,
            certificatePath: json["cert"]?.stringValue, keyPath: json["key"]?.stringValue)
    }

    /// What the flags that name the parts are called, for messages.
    package struct Flags: Sendable {
        package var endpoints = "--store-endpoints"
        package var authority = "--store-cacert"
        var pair = "--store-cert and --store-key"

        /// The flags of `martlet store`.
        package static let client: Flags = Flags(
            endpoints: "--endpoints", authority: "--cacert", pair: "--cert and --key")
    }

    package func addresses() throws(HostError) -> [GRPCChannel.Endpoint] {
        try endpoints.map(Self.address)
    }

    /// A channel to all endpoints, which the caller closes.
    ///
    /// - Parameter owner: replaces the certificate of these settings.
    package func channel(as owner: TLSClientOptions? = nil) throws(HostError) -> GRPCChannel {
        let options: TLSClientOptions? = if let owner { owner } else { try tls() }
        return GRPCChannel(
            endpoints: try addresses(), tls: options, group: MultiThreadedEventLoopGroup.singleton)
    }

    /// Nil for plaintext. The files are looked at here, where their names are known.
    package func tls(_ flags: Flags = Flags()) throws(HostError) -> TLSClientOptions? {
        let secure = endpoints.filter { $0.hasPrefix("https://") }
        guard !secure.isEmpty else { return nil }
        guard secure.count == endpoints.count else {
            throw HostError("\(flags.endpoints): some are https and others are not")
        }
        guard let authorityPath else {
            throw HostError("\(flags.authority) is needed for https endpoints")
        }
        var options = TLSClientOptions(authorityPEM: try CertificateFiles.authority(authorityPath))
        options.trustsPartialChains = true
        if certificatePath == nil, keyPath == nil { return options }
        guard let certificatePath, let keyPath else {
            throw HostError("\(flags.pair) are given both or not at all")
        }
        let certificate = try CertificateFiles.shown(certificate: certificatePath, key: keyPath)
        if let reason = CertificatePair.invalidity(certificate.pair.chainPEM, at: .now()) {
            throw HostError("\(certificatePath) \(reason)")
        }
        options.certificate = certificate
        return options
    }

    private static func address(_ url: String) throws(HostError) -> GRPCChannel.Endpoint {
        if url.hasPrefix("unix://") {
            return GRPCChannel.Endpoint(unixPath: String(url.dropFirst("unix://".count)))
        }
        var rest = url[...]
        for scheme in ["https://", "http://"] where rest.hasPrefix(scheme) {
            rest = rest.dropFirst(scheme.count)
        }
        if rest.hasSuffix("/") { rest = rest.dropLast() }
        guard let colon = rest.lastIndex(of: ":"),
            let port = Int(rest[rest.index(after: colon)...]),
            (1...65_535).contains(port), colon > rest.startIndex
        else { throw HostError("bad endpoint \(url): it is [http[s]://]HOST:PORT") }
        return GRPCChannel.Endpoint(host: String(rest[..<colon]), port: port)
    }
}

extension DataDirectory {
    /// The external store of this layout, or else its replicas.
    package func store(of layout: ClusterLayout) -> ExternalStore {
        layout.externalStore ?? ownStore(at: layout.storeEndpoints)
    }

    /// The cluster's own store at these endpoints, with the client's certificate in `pki`.
    package func ownStore(at endpoints: [String]) -> ExternalStore {
        ExternalStore(
            endpoints: endpoints, authorityPath: pkiPath + "/ca.crt",
            certificatePath: pkiPath + "/client.crt", keyPath: pkiPath + "/client.key")
    }
}
