import Basics
import Documents
import Objects

/// The string formats of OpenAPI schemas that Kubernetes validates.
public enum StringFormat: String, Sendable {
    case bsonobjectid, uri, email, hostname, ipv4, ipv6, cidr, mac, uuid, uuid3, uuid4, uuid5
    case isbn, isbn10, isbn13, creditcard, ssn, hexcolor, rgbcolor, byte, date, duration, datetime
    case k8sshortname, k8slongname

    /// Dashes are ignored, so `date-time` is `datetime`.
    public init?(_ name: String) { self.init(rawValue: name.filter { $0 != "-" }) }

    public func accepts(_ text: String) -> Bool {
        switch self {
        case .bsonobjectid: Self.isHex(text, counts: [24])
        case .uri: (try? RequestURL(text)) != nil
        case .email: Self.isEmail(text)
        case .hostname: text.utf8.count <= 255 && text.parts(".").allSatisfy(Self.isHostLabel)
        case .ipv4: IPAddress(text) != nil && text.contains(".")
        case .ipv6: IPAddress(text)?.isIPv6 == true
        case .cidr: IPNetwork(text) != nil
        case .mac: Self.isHardwareAddress(text)
        case .uuid, .uuid3, .uuid4, .uuid5: isUUID(text)
        case .isbn: Self.isbn10.accepts(text) || Self.isbn13.accepts(text)
        case .isbn10: Self.checksum(text, counts: 10...10, modulus: 11) { ($0 + 1) * $1 }
        case .isbn13:
            Self.checksum(text, counts: 13...13, modulus: 10) { $0.isMultiple(of: 2) ? $1 : 3 * $1 }
        case .creditcard: Self.checksum(text, counts: 13...16, modulus: 10, term: Self.luhnTerm)
        case .ssn:
            text.substituting(" ", by: "-").parts("-").map { $0.isDigits ? $0.count : 0 }
                == [3, 2, 4]
        case .hexcolor: Self.isHex(String(text.trimmingPrefix("#")), counts: [3, 6])
        case .rgbcolor: Self.isRGB(text)
        case .byte: (try? Base64.decode(text).get()) != nil
        case .date: Time.timestamp(text + "T00:00:00Z") != nil
        case .duration: Time.schemaDuration(text) != nil
        case .datetime: Time.timestamp(text.uppercased()) != nil
        case .k8sshortname: NameRules.dnsLabel(text).isEmpty
        case .k8slongname: NameRules.dnsSubdomain(text).isEmpty
        }
    }

    private static func isHex(_ text: String, counts: [Int]) -> Bool {
        counts.contains(text.utf8.count)
            && text.unicodeScalars.allSatisfy { $0.properties.isASCIIHexDigit }
    }

    private static func isHostLabel(_ label: String) -> Bool {
        guard (1...63).contains(label.utf8.count), label.first != "-", label.last != "-" else {
            return false
        }
        return label.allSatisfy { $0.isLetter || $0.isNumber || $0.isSymbol || $0 == "-" }
    }

    private static func isEmail(_ text: String) -> Bool {
        let address: String? = text.hasSuffix(">") ? String(text.dropLast()).cut("<").tail : text
        guard let halves: [String] = address?.parts("@"), halves.count == 2 else { return false }
        let isQuoted: Bool =
            halves[0].count > 2 && halves[0].first == "\"" && halves[0].last == "\""
        for atom in halves.dropFirst(isQuoted ? 1 : 0).flatMap({ $0.parts(".") }) {
            let hasSpecial: Bool = atom.unicodeScalars.contains {
                $0.value <= 32 || $0.isAny(of: "()<>[]:;\\,\"")
            }
            if atom.isEmpty || hasSpecial { return false }
        }
        return true
    }

    private static func isHardwareAddress(_ text: String) -> Bool {
        [(":", 2), ("-", 2), (".", 4)].contains { (separator: String, width: Int) -> Bool in
            let groups: [String] = text.parts(separator)
            return [12, 16, 40].contains(groups.count * width)
                && groups.allSatisfy { isHex($0, counts: [width]) }
        }
    }

    private func isUUID(_ text: String) -> Bool {
        var rest: Substring = text[...]
        var initials: [Character] = []
        for width in [8, 4, 4, 4, 12] {
            if width != 8, rest.first == "-" { rest.removeFirst() }
            guard Self.isHex(String(rest.prefix(width)), counts: [width]) else { return false }
            initials += rest.prefix(1)
            rest = rest.dropFirst(width)
        }
        if !rest.isEmpty || self == .uuid { return rest.isEmpty }
        return initials[2] == rawValue.last && (self == .uuid3 || "89abAB".contains(initials[3]))
    }

    private static func isRGB(_ text: String) -> Bool {
        guard text.hasPrefix("rgb("), text.hasSuffix(")") else { return false }
        let channels: [String] = String(text.dropFirst(4).dropLast()).parts(",")
        return channels.count == 3
            && channels.allSatisfy { UInt8($0.substituting(" ", by: "")) != nil }
    }

    private static func luhnTerm(position: Int, digit: Int) -> Int {
        if position.isMultiple(of: 2) { return digit }
        return digit < 5 ? digit * 2 : digit * 2 - 9
    }

    /// `term` takes a digit's position from the right and its value.
    private static func checksum(
        _ text: String, counts: ClosedRange<Int>, modulus: Int, term: (Int, Int) -> Int
    ) -> Bool {
        let digits: [Character] = text.filter { $0 != " " && $0 != "-" }.reversed()
        guard counts.contains(digits.count) else { return false }
        var sum: Int = 0
        for (position, digit) in digits.enumerated() {
            let isTen: Bool = modulus == 11 && position == 0 && digit == "X"
            guard let value: Int = isTen ? 10 : Int(String(digit)) else { return false }
            sum += term(position, value)
        }
        return sum.isMultiple(of: modulus)
    }
}
