import Basics

/// The `hosts` and `rewrite` rules in a ConfigMap of CoreDNS: its `Corefile`, or k3s's keys
/// `*.override` and `*.server`.
package struct CustomNames: Sendable {
    /// It differs from the zone's, so that equal records of both can be taken out separately.
    private static let ttl: UInt32 = 30
    private static let rewritesMax: Int = 200
    /// The cluster's DNS server does the work of these by itself.
    private static let builtIn: Set<String> = [
        "cache", "errors", "health", "import", "kubernetes", "loadbalance", "loop", "prometheus",
        "ready", "reload",
    ]

    private(set) var records: [DNSRecord] = []
    private(set) var rewrites: [NameRewrite] = []
    /// What has no effect, and why.
    package private(set) var problems: [String] = []

    /// - Parameter data: that of the ConfigMap.
    package init(_ data: [String: String]) {
        for (key, text) in data.sorted(by: { $0.key < $1.key }) {
            let hasServers: Bool = key == "Corefile" || key.hasSuffix(".server")
            guard hasServers || key.hasSuffix(".override") else { continue }
            guard let entries: [CorefileEntry] = CorefileEntry.all(in: text) else {
                problems.append("\(key): its braces do not match")
                continue
            }
            for server in hasServers ? entries : [CorefileEntry(words: ["."], block: entries)] {
                let zones: [String] = server.words.flatMap { $0.split(separator: ",") }
                    .map { String($0.trimmingPrefix("dns://").prefix { $0 != ":" }) }
                for entry in server.block {
                    guard let reason: String = take(entry, zones: zones, data) else { continue }
                    let line: String = entry.words.joined(separator: " ")
                    problems.append("\(key): \"\(line.prefix(80))\" \(reason)")
                }
            }
        }
    }

    /// Returns why the entry has no effect, if it has none.
    private mutating func take(_ entry: CorefileEntry, zones: [String], _ data: [String: String])
        -> String?
    {
        let arguments = Array(entry.words.dropFirst())
        switch entry.words.first ?? "" {
        case "hosts": return takeHosts(entry, data)
        case "rewrite":
            guard rewrites.count < Self.rewritesMax else { return "is one rewrite too many" }
            guard let rule = NameRewrite(arguments + entry.block.flatMap(\.words), zones: zones)
            else { return "is not a valid rewrite of a name" }
            rewrites.append(rule)
            return nil
        case "forward":
            return arguments == [".", "/etc/resolv.conf"] ? nil : "needs --dns-upstream instead"
        case let name: return Self.builtIn.contains(name) ? nil : "is not supported"
        }
    }

    private mutating func takeHosts(_ entry: CorefileEntry, _ data: [String: String]) -> String? {
        let options: [String] = ["fallthrough", "no_reverse", "reload", "ttl"]
        let lines: [[String]] = entry.block.map(\.words).filter { !options.contains($0[0]) }
        var problem: String? = lines.first { $0.count < 2 || IPAddress($0[0]) == nil }
            .map { "has a line that is no address with names: \($0[0].prefix(80))" }
        var text: String = lines.map { $0.joined(separator: " ") + "\n" }.joined()
        // CoreDNS sees each key of the ConfigMap as a file.
        if let path: String = entry.words.dropFirst().first, path != "/etc/hosts" {
            let file: String? = path.split(separator: "/").last.flatMap { data[String($0)] }
            if file == nil { problem = "names a file that is no key of this ConfigMap" }
            text += file ?? ""
        }
        guard records.count < DNSRecord.hostsMax else { return "has too many names" }
        records += DNSRecord.all(inHostsFile: text, ttl: Self.ttl) { address, _ in address }
        return problem
    }
}
