/// A URL as etcd's flags have them: scheme, host and port, or a Unix socket.
public struct EtcdURL: Sendable, Hashable {
    public var isSecure: Bool
    public var host: String
    public var port: Int
    /// Of `unix://PATH` or `unixs://PATH`. As in etcd, `unix://HOST:PORT` is a file of that name.
    public var socketPath: String?

    /// In plaintext on loopback.
    init(localPort: Int) {
        (isSecure, host, port) = (false, "localhost", localPort)
    }

    /// Nil unless the text is a URL that can be dialled.
    ///
    /// - Parameter takesAnyPort: allows port 0, for which the kernel picks a free one.
    public init?(_ text: some StringProtocol, takesAnyPort: Bool = false) {
        let text = String(text)
        for scheme in ["unix:", "unixs:"] where text.hasPrefix(scheme) {
            let path = String(text.dropFirst(scheme.count).trimmingPrefix("//"))
            guard !path.isEmpty else { return nil }
            (isSecure, host, port, socketPath) = (scheme == "unixs:", "localhost", 0, path)
            return
        }
        isSecure = text.hasPrefix("https://")
        guard isSecure || text.hasPrefix("http://") else { return nil }
        let rest: Substring = text.trimmingPrefix(isSecure ? "https://" : "http://")
        guard let colon = rest.lastIndex(of: ":"), colon > rest.startIndex,
            let port = UInt16(rest[rest.index(after: colon)...]), port > 0 || takesAnyPort
        else { return nil }
        host = String(rest[..<colon])
        self.port = Int(port)
        guard !host.contains("/"), !host.contains("@") else { return nil }
    }

    public var text: String {
        let suffix: String = isSecure ? "s" : ""
        return socketPath.map { "unix\(suffix)://\($0)" } ?? "http\(suffix)://\(host):\(port)"
    }

    /// What to bind: names of this machine become its address.
    public var address: String {
        host == "localhost" ? "127.0.0.1" : host.filter { $0 != "[" && $0 != "]" }
    }

    func sharesPort(with other: EtcdURL) -> Bool {
        port != 0 && port == other.port && address == other.address
    }

    public var isLoopback: Bool { address.hasPrefix("127.") || address == "::1" }
}

extension EtcdFlags {
    /// URLs between commas.
    public func urls(_ name: String, default fallback: String) throws(Failure) -> [EtcdURL] {
        // Peers must know each other's ports.
        let takesAnyPort: Bool = !name.contains("peer")
        var urls: [EtcdURL] = []
        for part in list(name, default: fallback) {
            guard let url = EtcdURL(part, takesAnyPort: takesAnyPort) else {
                throw failure(of: name, "\(part) is not http://HOST:PORT or https://…")
            }
            urls.append(url)
        }
        return urls
    }

    /// Where to listen, each place once. Plaintext beyond loopback needs the opt-in.
    func listeners(_ name: String, default fallback: String, _ problems: inout Problems)
        -> [EtcdURL]
    {
        let isAllowed: Bool = problems.take(try isOn("allow-plaintext")) ?? false
        var distinct: [EtcdURL] = []
        for url in problems.take(try urls(name, default: fallback)) ?? [] {
            if !url.isSecure, !url.isLoopback, !isAllowed {
                problems.add(
                    "\(source(name)): \(url.text) is plaintext beyond loopback; use https with"
                        + " certificates, or pass --allow-plaintext")
            }
            guard let same = distinct.first(where: url.sharesPort) else {
                distinct.append(url)
                continue
            }
            guard same.isSecure != url.isSecure else { continue }
            problems.add(
                "\(source(name)): port \(url.port) cannot serve both http and https; give each its"
                    + " own")
        }
        return distinct
    }
}
