/// The content of a `resolv.conf`.
public struct ResolverConfiguration: Sendable, Hashable {
    public static let path: String = "/etc/resolv.conf"

    public var nameservers: [String] = []
    public var searches: [String] = []
    public var options: [String] = []

    public init(_ text: String = "") {
        for line in text.split(whereSeparator: \.isNewline) {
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

    /// The host's configuration for those who cannot use the stub of systemd-resolved. The stub is
    /// out of a pod's reach, answers from the host's own `/etc/hosts`, and does not forward names
    /// under `.local`.
    ///
    /// - Parameter read: gives a file's text, or nil if there is none.
    public static func behindStub<Failure: Error>(read: (String) throws(Failure) -> String?)
        throws(Failure) -> ResolverConfiguration
    {
        let named = ResolverConfiguration(try read(path) ?? "")
        guard named.nameservers == ["127.0.0.53"] else { return named }
        let behind = ResolverConfiguration(try read("/run/systemd/resolve/resolv.conf") ?? "")
        return behind.nameservers.isEmpty ? named : behind
    }

    public var text: String {
        var text: String = searches.isEmpty ? "" : "search \(searches.joined(separator: " "))\n"
        for server in nameservers { text += "nameserver \(server)\n" }
        if !options.isEmpty { text += "options \(options.joined(separator: " "))\n" }
        return text
    }
}
