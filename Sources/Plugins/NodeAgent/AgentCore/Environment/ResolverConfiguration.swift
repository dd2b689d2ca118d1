/// The content of a `resolv.conf`.
public struct ResolverConfiguration: Sendable, Hashable {
    public var nameservers: [String] = []
    public var searches: [String] = []
    public var options: [String] = []

    public init(_ text: String = "") {
        for line in text.split(separator: "\n") {
            let words: [String] = line.prefix { $0 != "#" && $0 != ";" }
                .split(whereSeparator: \.isWhitespace).map(String.init)
            let values: [String] = Array(words.dropFirst())
            switch words.first {
            case "nameserver": nameservers += values.prefix(1)
            case "search", "domain": searches = values.filter { $0 != "." }
            case "options": options += values
            default: continue
            }
        }
    }

    public var text: String {
        var text: String = searches.isEmpty ? "" : "search \(searches.joined(separator: " "))\n"
        for server in nameservers { text += "nameserver \(server)\n" }
        if !options.isEmpty { text += "options \(options.joined(separator: " "))\n" }
        return text
    }
}
