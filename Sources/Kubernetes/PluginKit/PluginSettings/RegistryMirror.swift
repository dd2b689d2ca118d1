/// A registry that serves the images of another, written `HOST=URL`.
public struct RegistryMirror: Sendable, Hashable, CustomStringConvertible {
    public let host: String
    public let url: String

    /// Nil unless both parts are well formed, which also makes them safe in paths and in TOML.
    public init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "=", omittingEmptySubsequences: false)
        guard parts.count == 2, Self.isPlain(parts[0], also: ".-:[]"),
            let scheme = ["http://", "https://"].first(where: { parts[1].hasPrefix($0) }),
            Self.isPlain(parts[1].dropFirst(scheme.count), also: ".-:[]/_~")
        else { return nil }
        host = parts[0].lowercased()
        url = String(parts[1])
    }

    public var description: String { "\(host)=\(url)" }

    /// containerd's `hosts.toml` for the mirrors of one host. It tries each `host` table in order,
    /// and the `server` last.
    package static func hostsFile(_ mirrors: [RegistryMirror]) -> String {
        guard let last: RegistryMirror = mirrors.last else { return "" }
        let tables: [String] = mirrors.dropLast().map { "[host.\"\($0.url)\"]\n\($0.pathSetting)" }
        return "server = \"\(last.url)\"\n\(last.pathSetting)"
            + (tables.isEmpty ? "[host]\n" : tables.joined())
    }

    /// containerd appends `/v2` to a URL, unless it is told that the path is the API's root.
    private var pathSetting: String {
        url.split(separator: "/").dropFirst(2).contains("v2") ? "override_path = true\n" : ""
    }

    private static func isPlain(_ text: Substring, also marks: String) -> Bool {
        guard let first = text.first, first.isLetter || first.isNumber || first == "[" else {
            return false
        }
        return text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || marks.contains($0)) }
    }
}
