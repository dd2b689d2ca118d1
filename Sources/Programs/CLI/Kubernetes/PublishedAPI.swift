package import Host
import HostFiles

/// Where the API of a cluster in a container is reached from outside. No container can see that,
/// so `MARTLET_PUBLISHED_API` says it.
package struct PublishedAPI {
    private static let variable: String = "MARTLET_PUBLISHED_API"
    /// Every API server's certificate has these.
    private static let certifiedHosts: [String] = ["127.0.0.1", "localhost", "[::1]"]

    private let host: String
    /// Nil for the port inside.
    private let port: UInt16?

    /// Nil outside the image, where the variable is not set.
    static func fromEnvironment() throws(HostError) -> PublishedAPI? {
        let usual: String? = ContainerImage.isInside ? "127.0.0.1" : nil
        guard let text: String = Kubeconfig.variable(variable) ?? usual else { return nil }
        return try PublishedAPI(text)
    }

    /// Takes `PORT`, `HOST` or `HOST:PORT`, and so the output of `docker port`.
    package init(_ text: String) throws(HostError) {
        var line = String(text.prefix { !$0.isNewline })
        if line.allSatisfy(\.isNumber) { line = "127.0.0.1:" + line }
        let ipv6: String? = ["[::]", "[::1]"].first(where: line.hasPrefix)
        if let ipv6 { line = "localhost" + line.dropFirst(ipv6.count) }
        guard let address = ServerAddress(url: line), !line.contains("/") else {
            throw HostError("\(Self.variable) is PORT, HOST or HOST:PORT, not \(text)")
        }
        host = ipv6 != nil ? "[::1]" : address.host == "0.0.0.0" ? "127.0.0.1" : address.host
        port = line.contains(":") ? address.port : nil
    }

    /// The name to verify in place of a host that the certificate may lack.
    var serverName: String? { Self.certifiedHosts.contains(host) ? nil : "localhost" }

    /// The URL outside, for one of the form `https://HOST:PORT`.
    package func url(for inside: String) -> String {
        "https://\(host):\(port ?? ServerAddress(url: inside)?.port ?? 6443)"
    }

    /// A data directory's kubeconfig, with the server of its current context as it is outside.
    package func kubeconfig(from text: String) -> String {
        let key: String = "    server: "
        let lines: [Substring] = text.split(separator: "\n", omittingEmptySubsequences: false)
        guard let first: Substring = lines.first(where: { $0.hasPrefix(key) }) else { return text }
        var new: String = key + url(for: String(first.dropFirst(key.count)))
        if let serverName { new += "\n    tls-server-name: " + serverName }
        return lines.map { $0 == first ? new[...] : $0 }.joined(separator: "\n")
    }
}
