import Basics

/// Reads the annotations of one Ingress, and notes those that cannot be honoured. A name without a
/// prefix is one of ingress-nginx.
struct AnnotationReader {
    private static let warningsMax: Int = 20

    private var unread: [String: String]
    private var invalid: [String: String] = [:]

    init(_ annotations: [String: String]) {
        unread = annotations.filter { key, _ in
            AnnotationCatalog.prefixes.contains { key.hasPrefix($0) }
        }
    }

    var isEmpty: Bool { unread.isEmpty }

    var hasNginxAnnotations: Bool { has(prefix: AnnotationCatalog.nginx) }

    func has(_ name: String) -> Bool { peek(name) != nil }

    /// Charts render an option that is not set as an empty value.
    func hasValue(_ name: String) -> Bool { peek(name)?.isEmpty == false }

    func has(prefix: String) -> Bool { unread.keys.contains { $0.hasPrefix(prefix) } }

    /// The annotation still counts as not honoured.
    func peek(_ name: String) -> String? { unread[Self.key(name)] }

    /// The restrictions that serving the route would drop, by their keys.
    var lostRestrictions: [String: AnnotationCatalog.Effect] {
        (Array(unread.keys) + invalid.keys).reduce(into: [:]) { lost, key in
            let effect: AnnotationCatalog.Effect = AnnotationCatalog.effect(
                of: key, value: unread[key])
            if effect != .tuning { lost[key] = effect }
        }
    }

    /// Those that close the route come first.
    func warnings(mayClose: Bool) -> [String] {
        let closing: Set<String> = mayClose ? Set(lostRestrictions.keys) : []
        let others: Set<String> = Set(unread.keys).union(invalid.keys).subtracting(closing)
        let texts: [String] = (closing.sorted() + others.sorted()).prefix(Self.warningsMax).map {
            key in
            let isKnown: Bool = AnnotationCatalog.documentedEffect(of: key) != nil
            let problem: String =
                invalid[key] ?? (isKnown ? "has no effect" : "is unknown and has no effect")
            return "annotation \(key) \(problem)"
                + (closing.contains(key) ? "; the route is closed" : "")
        }
        let rest: Int = closing.count + others.count - texts.count
        return texts + (rest > 0 ? ["further annotations without effect: \(rest)"] : [])
    }

    /// Values may end up in headers, so only printable ASCII reaches `parse`.
    mutating func read<Value>(
        _ name: String, expecting: String, bytesMax: Int = IngressLimits.annotationBytes,
        _ parse: (String) -> Value?
    ) -> Value? {
        guard let raw = unread.removeValue(forKey: Self.key(name)) else { return nil }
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
        invalid[Self.key(name)] = problem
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

    private static func key(_ name: String) -> String {
        name.contains("/") ? name : AnnotationCatalog.nginx + name
    }
}

extension String {
    var listItems: [String] { split { $0 == "," || $0 == " " }.map(String.init) }
}
