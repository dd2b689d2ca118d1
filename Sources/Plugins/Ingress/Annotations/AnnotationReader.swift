import Basics

/// Reads the ingress-nginx annotations of one Ingress, and notes those that cannot be honoured.
struct AnnotationReader {
    private static let prefix: String = "nginx.ingress.kubernetes.io/"
    private static let knownPrefixes: [String] = [
        prefix, "traefik.ingress.kubernetes.io/", "ingress.kubernetes.io/",
    ]
    /// An annotation with one of these words in its name may keep clients out.
    private static let accessWords: Set<Substring> = [
        "auth", "allowlist", "whitelist", "denylist", "snippet", "modsecurity", "owasp",
        "middlewares", "passthrough", "verify",
    ]

    private var unread: [String: String]
    private var invalid: [String: String] = [:]

    init(_ annotations: [String: String]) {
        unread = annotations.filter { key, _ in Self.knownPrefixes.contains { key.hasPrefix($0) } }
    }

    var isEmpty: Bool { unread.isEmpty }

    var hasNginxAnnotations: Bool { unread.keys.contains { $0.hasPrefix(Self.prefix) } }

    func has(_ name: String) -> Bool { unread[Self.prefix + name] != nil }

    /// Whether serving the route would drop a restriction that its author asked for.
    var closesRoute: Bool { (Array(unread.keys) + invalid.keys).contains(where: controlsAccess) }

    func warnings(mayClose: Bool) -> [String] {
        let problems: [String: String] = invalid.merging(unread.mapValues { _ in "has no effect" })
        {
            first, _ in first
        }
        return problems.sorted { $0.key < $1.key }.prefix(20).map { key, problem in
            let closes: Bool = mayClose && controlsAccess(key)
            return "annotation \(key) \(problem)" + (closes ? "; the route is closed" : "")
        }
    }

    /// Values may end up in headers, so only printable ASCII reaches `parse`.
    mutating func read<Value>(
        _ name: String, expecting: String, bytesMax: Int = IngressLimits.annotationBytes,
        _ parse: (String) -> Value?
    ) -> Value? {
        guard let raw = unread.removeValue(forKey: Self.prefix + name) else { return nil }
        guard raw.utf8.count <= bytesMax else {
            reject(name, "must be at most \(bytesMax) bytes long")
            return nil
        }
        let text: String = raw.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        let value: Value? = text.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7f } ? parse(text) : nil
        if value == nil { reject(name, "must be \(expecting)") }
        return value
    }

    mutating func reject(_ name: String, _ problem: String) {
        invalid[Self.prefix + name] = problem
    }

    mutating func text(_ name: String, without banned: String = "") -> String? {
        read(name, expecting: "ASCII text" + (banned.isEmpty ? "" : " without [\(banned)]")) {
            $0.isEmpty || $0.contains(where: { banned.contains($0) }) ? nil : $0
        }
    }

    mutating func choice(_ name: String, _ choices: String...) -> String? {
        read(name, expecting: choices.joined(separator: " or ")) { text in
            choices.first { $0.lowercased() == text.lowercased() }
        }
    }

    mutating func flag(_ name: String) -> Bool? {
        choice(name, "true", "false").map { $0 == "true" }
    }

    mutating func number(_ name: String, from least: Int = 0) -> Int? {
        read(name, expecting: "a whole number from \(least) to \(Int32.max)") {
            Int32($0).flatMap { $0 >= least ? Int($0) : nil }
        }
    }

    mutating func size(_ name: String) -> Int? {
        read(name, expecting: "a size such as 8m") { text in
            let shift: Int? = ["k": 10, "m": 20, "g": 30][text.suffix(1).lowercased()]
            return UInt32(text.dropLast(shift == nil ? 0 : 1)).map { Int($0) << (shift ?? 0) }
        }
    }

    mutating func ranges(_ name: String) -> [IPNetwork]? {
        read(name, expecting: "a list of addresses or ranges", bytesMax: .max) { text in
            let items: [String] = text.listItems
            let ranges: [IPNetwork] = items.compactMap {
                IPNetwork($0) ?? IPAddress($0).flatMap { IPNetwork($0, prefixLength: $0.bitWidth) }
            }
            return ranges.count == items.count && !items.isEmpty ? ranges : nil
        }
    }

    private func controlsAccess(_ key: String) -> Bool {
        !["false", "off"].contains(unread[key])
            && !Self.accessWords.isDisjoint(with: key.split { !$0.isLetter })
    }
}

extension String {
    var listItems: [String] { split { $0 == "," || $0 == " " }.map(String.init) }
}
