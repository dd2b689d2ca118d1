import Basics

/// Keeps the paths that users choose apart from Martlet's own calls to an agent.
///
/// A user's path travels only as a GET, and only if it is on a fixed list. Martlet's own calls are
/// POST requests under `/martlet/`. Servers check the first rule and agents the second, so either
/// protects the calls by itself.
public enum TunnelPaths {
    /// What agents serve, and a kubelet's other read-only paths. A final `/` admits all below it.
    public static let proxied: [String] = [
        "configz", "containerLogs/", "debug/flags/v", "debug/pprof/", "flagz", "healthz/", "logs/",
        "metrics/", "pods", "runningpods", "stats/summary", "statusz",
    ]

    /// The path to send to a node for one that followed `nodes/NAME/proxy`, both still encoded.
    /// Nil unless it is on the list, and stays there however the node decodes and cleans it.
    public static func forProxy(_ path: String) -> String? {
        let parts: [String] = segments(of: path)
        let isListed: Bool = proxied.contains { entry in
            let wanted: [String] = segments(of: entry)
            return entry.hasSuffix("/") ? parts.starts(with: wanted) : parts == wanted
        }
        let decoded: [String] = segments(of: PercentCoding.decode(path))
        guard isListed, !decoded.contains("..") else { return nil }
        return "/" + parts.joined(separator: "/") + (path.utf8.last == 0x2f ? "/" : "")
    }

    /// Whether an agent must refuse the request, because a user may have chosen its path.
    public static func isForbidden(method: String, path: String) -> Bool {
        method != "POST" && segments(of: PercentCoding.decode(path)).first == "martlet"
    }

    /// By bytes, because a slash and a combining mark are one `Character`.
    private static func segments(of path: String) -> [String] {
        path.utf8.split(separator: 0x2f).map { String(decoding: $0, as: UTF8.self) }
    }
}
