import Basics
import Documents
import Objects

/// Formats of text fields. Each rule returns the problems that it finds.
enum TextRules {
    static func ipAddress(_ text: String) -> [String] {
        guard let address = IPAddress(text) else {
            return ["must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"]
        }
        return address.isIPv6 && address.value >> 32 == 0xffff
            ? ["must not be an IPv4-mapped IPv6 address"] : []
    }

    static func cidr(_ text: String) -> [String] {
        guard let network = IPNetwork(text) else {
            return ["must be a CIDR range, such as 10.9.8.0/24"]
        }
        let address: IPAddress? = IPAddress(String(text.prefix { $0 != "/" }))
        return address == network.base ? [] : ["must have no host bits; did you mean \(network)?"]
    }

    private static let localRanges: [IPNetwork] = [
        "0.0.0.0/32", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/24", "::/127", "fe80::/10",
        "ff02::/16",
    ].compactMap { IPNetwork($0) }
    /// Pods get these addresses in a cluster that runs without root.
    private static let rootlessPodRange: IPNetwork? = IPNetwork("127.64.0.0/10")

    /// An address that Service traffic may be sent to.
    static func routableAddress(_ text: String) -> [String] {
        guard let address = IPAddress(text), rootlessPodRange?.contains(address) != true,
            localRanges.contains(where: { $0.contains(address) })
        else { return ipAddress(text) }
        return ["may not be an unspecified, loopback or link-local address"]
    }

    static func hostName(_ text: String) -> [String] {
        IPAddress(text) == nil
            ? NameRules.dnsSubdomain(text) : ["must be a DNS name, not an IP address"]
    }

    /// A DNS name that may end with the root's dot.
    static func domainName(_ text: String) -> [String] {
        NameRules.dnsSubdomain(text.hasSuffix(".") ? String(text.dropLast()) : text)
    }

    /// A name such as `example.com/controller`.
    static func domainPrefixedPath(_ text: String) -> [String] {
        let parts: [Substring] = text.split(
            separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, consists(String(parts[1]), ofAlphanumericsOr: "/-._~%!$&'()*+,;=:")
        else {
            return ["must be a domain and a path, such as example.com/name"]
        }
        return NameRules.dnsSubdomain(String(parts[0]))
    }

    static func noParentSteps(_ text: String) -> [String] {
        guard text.hasByte(".") else { return [] }
        let steps = text.utf8.split(separator: UInt8(ascii: "/"))
        return steps.contains { $0.elementsEqual("..".utf8) } ? ["must not contain '..'"] : []
    }

    static func relativePath(_ text: String) -> [String] {
        text.utf8.first == UInt8(ascii: "/") ? ["must be a relative path"] : noParentSteps(text)
    }

    static func absolutePath(_ text: String) -> [String] {
        text.hasPrefix("/") ? [] : ["must be an absolute path"]
    }

    /// A file in a projected volume, where names that start with two dots are reserved.
    static func volumeFile(_ text: String) -> [String] {
        let problems: [String] = relativePath(text)
        return problems.isEmpty && text.utf8.starts(with: "..".utf8)
            ? ["must not start with '..'"] : problems
    }

    static func trimmed(_ text: String) -> [String] {
        let printable: ClosedRange<UInt8> = 0x21...0x7e
        if printable.contains(text.utf8.first ?? 0), printable.contains(text.utf8.last ?? 0) {
            return []
        }
        return text.first?.isWhitespace == true || text.last?.isWhitespace == true
            ? ["must not have leading or trailing whitespace"] : []
    }

    static func conditionReason(_ text: String) -> [String] {
        text.first?.isLetter == true && consists(text, ofAlphanumericsOr: "_,:")
            ? [] : ["must be one word that starts with a letter"]
    }

    static func identifier(_ text: String) -> [String] {
        text.first?.isNumber == false && consists(text, ofAlphanumericsOr: "_")
            ? [] : ["must be a C identifier"]
    }

    /// False for empty text.
    static func consists(_ text: String, ofAlphanumericsOr others: String) -> Bool {
        let bytes: Span<UInt8> = text.utf8.span
        for index in bytes.indices {
            let byte: UInt8 = bytes[index]
            if (byte | 0x20) &- 0x61 < 26 || byte &- 0x30 < 10 { continue }
            guard others.hasByte(Unicode.Scalar(byte)) else { return false }
        }
        return !bytes.isEmpty
    }
}
