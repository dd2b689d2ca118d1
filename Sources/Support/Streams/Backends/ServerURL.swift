import FoundationEssentials

/// The URL of a server, as a kubeconfig gives it.
package struct ServerURL: Sendable, Hashable {
    private static let ports: [String: Int] = [
        "http": 80, "https": 443, "socks5": 1080, "socks5h": 1080,
    ]

    package let scheme: String
    /// Without brackets.
    package let host: String
    package let port: Int
    /// The host and port as they were written.
    package let authority: String
    /// Clean and percent-encoded. Empty for the root.
    package let prefix: String
    package let user: String?
    package let password: String

    /// Nil without a host, or with an unknown scheme or an invalid port.
    package init?(_ text: String, defaultScheme: String) {
        let whole: String = text.contains("://") ? text : "\(defaultScheme)://\(text)"
        guard let parts = URLComponents(string: whole), let written = parts.encodedHost,
            !written.isEmpty, let scheme = parts.scheme?.lowercased(),
            let usual = Self.ports[scheme], (1...65_535).contains(parts.port ?? usual)
        else { return nil }
        self.scheme = scheme
        host = written.filter { $0 != "[" && $0 != "]" }
        port = parts.port ?? usual
        authority = written + (parts.port.map { ":\($0)" } ?? "")
        let path: String = Self.cleaned(parts.percentEncodedPath)
        prefix = path == "/" ? "" : path
        user = parts.user
        password = parts.password ?? ""
    }

    /// The path as Kubernetes' clients send it: absolute, and without empty, `.` or `..` segments
    /// or a final slash. A Go server would redirect any other spelling.
    package static func cleaned(_ path: String) -> String {
        var segments: [String] = []
        for segment in path.unicodeScalars.split(separator: "/").map({ String($0) }) {
            if segment == ".." {
                _ = segments.popLast()
            } else if segment != "." {
                segments.append(segment)
            }
        }
        return "/" + segments.joined(separator: "/")
    }
}
