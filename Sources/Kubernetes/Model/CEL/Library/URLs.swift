import Basics
import Documents

/// An absolute URL or an absolute path.
struct RequestURL: OpaqueValue, Equatable {
    static let celType: CELType = .opaque("kubernetes.URL")

    private(set) var scheme: String = ""
    private(set) var host: String = ""
    private(set) var hostname: String = ""
    private(set) var port: String = ""
    private(set) var escapedPath: String = ""
    private(set) var query: JSONObject = JSONObject()
    private let text: String

    init(_ text: String) throws {
        self.text = text
        if text.utf8.contains(where: { $0 < 32 || $0 == 127 }) { throw invalid("character") }
        query = Self.parameters(text.cut("#").head.cut("?").1 ?? "")
        // A request has no fragment, so one before the query must be valid as a part of the path.
        let location: String = text.cut("?").head
        var path: String = location
        if !location.hasPrefix("/"), location != "*" {
            let (name, rest) = location.cut(":")
            guard let rest, name.unicodeScalars.first?.isLetter == true,
                name.unicodeScalars.allSatisfy({ $0.isLetter || $0.isDigit || $0.isAny(of: "+-.") })
            else { throw invalid("URI for request") }
            scheme = name.lowercased()
            path = rest.hasPrefix("/") ? rest : ""
        }
        if path.hasPrefix("//") {
            let (authority, rest) = String(path.dropFirst(2)).cut("/")
            let parts: [String] = authority.parts("@")
            guard parts.dropLast().allSatisfy(Self.isUserInfo) else { throw invalid("userinfo") }
            try setHost(parts.last ?? "")
            path = rest.map { "/" + $0 } ?? ""
        }
        guard Self.unescape(path) != nil else { throw invalid("URL escape") }
        escapedPath += PercentCoding.encode(path.cut("#").head.utf8) {
            $0 < 128 && !Unicode.Scalar($0).isAny(of: " \"<>\\^`{|}")
        }
    }

    private func invalid(_ part: String) -> CELError {
        CELError("URL parse error during conversion from string: \(text.quoted): invalid \(part)")
    }

    private mutating func setHost(_ text: String) throws {
        (host, hostname) = (text, text)
        if !text.hasSuffix("]"), let colon: String.Index = text.lastIndex(of: ":") {
            hostname = String(text[..<colon])
            port = String(text[colon...].dropFirst())
            guard port.isEmpty || port.isDigits else { throw invalid("port") }
        }
        if hostname.hasPrefix("[") {
            guard hostname.hasSuffix("]") else { throw invalid("host") }
            hostname = String(hostname.dropFirst().dropLast())
        }
        if text.unicodeScalars.contains(where: { $0.isAny(of: " #\\^`{|}") }) {
            throw invalid("host")
        }
        // Only the zone of an IPv6 address and bytes beyond ASCII are escaped in a host.
        for piece in text.parts("%").dropFirst() where !piece.hasPrefix("25") {
            let byte: UInt8? = UInt8(String(utf8: piece.utf8.prefix(2)), radix: 16)
            guard byte ?? 0 >= 128 else { throw invalid("URL escape") }
        }
    }

    private static func isUserInfo(_ text: String) -> Bool {
        unescape(text) != nil
            && text.unicodeScalars.allSatisfy {
                $0.isLetter || $0.isDigit || $0.isAny(of: "-._:~!$&'()*+,;=%")
            }
    }

    private static func unescape(_ text: String) -> String? {
        PercentCoding.decodeStrictly(Bytes(text.utf8)).map { String(utf8: $0) }
    }

    private static func parameters(_ query: String) -> JSONObject {
        var values: [String: [JSON]] = [:]
        for pair in query.substituting("+", by: " ").parts("&") where !pair.isEmpty {
            let (name, value) = pair.cut("=")
            guard let name = unescape(name), let value = unescape(value ?? "") else { continue }
            values[name, default: []].append(.string(value))
        }
        var object = JSONObject()
        for name in values.keys.sorted() { object[name] = .array(values[name] ?? []) }
        return object
    }
}

extension Library {
    mutating func addURLs() {
        addParser("url", test: "isURL", testCost: .unestimated(.scanFirst), size: .first) {
            try RequestURL($0)
        }
        let url: RequestURL.Type = RequestURL.self
        addGetter(".getScheme", of: url, .string, size: .first) { .string($0.scheme) }
        addGetter(".getHost", of: url, .string, size: .first) { .string($0.host) }
        addGetter(".getHostname", of: url, .string, size: .first) { .string($0.hostname) }
        addGetter(".getPort", of: url, .string, size: .first) { .string($0.port) }
        addGetter(".getEscapedPath", of: url, .string, size: .first) { .string($0.escapedPath) }
        addGetter(".getQuery", of: url, .map(.string, .list(.string))) {
            CELValue(JSON.object($0.query))
        }
    }
}
