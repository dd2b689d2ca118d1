/// What an import has to know of CoreDNS's configuration. Martlet's DNS server reads its rules.
struct Corefile {
    /// The first words of the lines whose effect stays.
    private static let served: Set<Substring> = [
        "}", "answer", "cache", "disable", "errors", "fallthrough", "health", "hosts", "import",
        "kubernetes", "lameduck", "loadbalance", "loop", "max_concurrent", "name", "no_reverse",
        "pods", "prometheus", "ready", "reload", "rewrite", "ttl",
    ]

    /// The cluster's domain; nil if the file does not serve one.
    private(set) var domain: String?
    private(set) var unservedLines: [String] = []

    init(_ text: String) {
        for line in text.split(whereSeparator: \.isNewline) {
            let words: [Substring] = line.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace)
                .filter { $0 != "{" }
            // Zones begin the block of a server, and addresses the lines of `hosts`.
            guard let first: Substring = words.first, !first.contains(where: ".:".contains) else {
                continue
            }
            if first == "kubernetes", domain == nil, words.count > 1 {
                domain = words[1].split(separator: ".").joined(separator: ".")
            }
            if !Self.served.contains(first), words != ["forward", ".", "/etc/resolv.conf"] {
                unservedLines.append(words.joined(separator: " "))
            }
        }
    }
}
