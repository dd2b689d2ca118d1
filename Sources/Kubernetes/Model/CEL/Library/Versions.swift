/// A version as defined by semver.org. Build metadata is checked and dropped.
private struct SemanticVersion: OpaqueValue, Comparable {
    static let celType: CELType = .opaque("kubernetes.Semver")

    enum Identifier: Comparable {
        case number(Int64)
        case word(String)
    }

    private(set) var numbers: [Int64] = []
    private var prerelease: [Identifier] = []

    /// Normalizing allows a leading `v`, leading zeros, and a missing minor or patch number.
    init(_ text: String, normalizes: Bool) throws {
        let invalid = CELError("\(text.quoted) is not a semantic version")
        let (version, build) = text.cut("+")
        let (core, suffix) = version.cut("-")
        var parts: [String] = core.parts(".")
        if normalizes, core.hasPrefix("v") { parts[0].removeFirst() }
        while normalizes, parts.count < 3, core == text { parts.append("0") }
        guard parts.count == 3, build?.parts(".").allSatisfy(Self.isIdentifier) ?? true else {
            throw invalid
        }
        for part in parts {
            guard let number = Int64(part), normalizes || String(number) == part else {
                throw invalid
            }
            numbers.append(number)
        }
        for part in suffix?.parts(".") ?? [] {
            if part.isDigits {
                guard let number = Int64(part), String(number) == part else { throw invalid }
                prerelease.append(.number(number))
            } else {
                guard Self.isIdentifier(part) else { throw invalid }
                prerelease.append(.word(part))
            }
        }
    }

    private static func isIdentifier(_ text: String) -> Bool {
        !text.isEmpty && text.unicodeScalars.allSatisfy { $0.isLetter || $0.isDigit || $0 == "-" }
    }

    static func < (left: SemanticVersion, right: SemanticVersion) -> Bool {
        if left.numbers != right.numbers {
            return left.numbers.lexicographicallyPrecedes(right.numbers)
        }
        if left.prerelease.isEmpty || right.prerelease.isEmpty { return !left.prerelease.isEmpty }
        return left.prerelease.lexicographicallyPrecedes(right.prerelease)
    }
}

extension CELValue {
    /// What `semver(text)` returns; nil if the text is not a semantic version.
    public init?(version text: String) {
        guard let version = try? SemanticVersion(text, normalizes: false) else { return nil }
        self = .opaque(version)
    }
}

extension Library {
    mutating func addVersions() {
        addParser("semver", test: "isSemver") { try SemanticVersion($0, normalizes: false) }
        let parse: Overload.Body = {
            .opaque(try SemanticVersion($0[0].text, normalizes: $0[1].boolValue == true))
        }
        add("semver", [.string, .bool], SemanticVersion.celType, cost: .scanFirst, body: parse)
        add("isSemver", [.string, .bool], .bool, cost: .scanFirst) {
            .bool((try? parse($0)) != nil)
        }
        addOrdering(of: SemanticVersion.self)
        for (index, name) in [".major", ".minor", ".patch"].enumerated() {
            addGetter(name, of: SemanticVersion.self, .int) { .int($0.numbers[index]) }
        }
    }
}
