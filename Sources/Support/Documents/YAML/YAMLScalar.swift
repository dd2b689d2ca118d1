/// A scalar, typed as Kubernetes types it: YAML 1.1 without base-60 numbers and timestamps.
struct YAMLScalar {
    let text: String
    let tag: String?
    let isPlain: Bool

    func value() throws(JSONError) -> JSON {
        guard let tag else { return isPlain ? try resolved() : .string(text) }
        let fits: Bool
        switch tag {
        case "tag:yaml.org,2002:null": fits = try resolved().isNull
        case "tag:yaml.org,2002:bool": fits = try resolved().boolValue != nil
        case "tag:yaml.org,2002:int": fits = try resolved().intValue != nil
        case "tag:yaml.org,2002:float": fits = try resolved().doubleValue != nil
        case "tag:yaml.org,2002:binary":
            guard let bytes = try? Base64.decode(text.filter { !$0.isWhitespace }).get() else {
                throw YAML.error("a !!binary value is not Base64")
            }
            return .string(String(decoding: bytes, as: UTF8.self))
        default: return .string(text)
        }
        guard fits else { throw YAML.error("a value does not match its tag \(tag)") }
        return try resolved()
    }

    private func resolved() throws(JSONError) -> JSON {
        switch text {
        case "", "~", "null", "Null", "NULL": return .null
        case "y", "Y", "yes", "Yes", "YES", "on", "On", "ON", "true", "True", "TRUE": return true
        case "n", "N", "no", "No", "NO", "off", "Off", "OFF", "false", "False", "FALSE":
            return false
        case ".nan", ".NaN", ".NAN", ".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF", "-.inf",
            "-.Inf", "-.INF":
            throw YAML.error("\(text) is not a number that JSON has")
        default: return number ?? .string(text)
        }
    }

    private var number: JSON? {
        guard let first = text.utf8.first, "+-.0123456789".utf8.contains(first) else { return nil }
        let plain: String = text.filter { $0 != "_" }
        if let whole = Self.integer(plain) { return .integer(whole) }
        guard plain.utf8.allSatisfy({ "+-.0123456789eE".utf8.contains($0) }),
            let value = Double(plain), value.isFinite
        else { return nil }
        return Int64(exactly: value).map(JSON.integer) ?? .double(value)
    }

    private static func integer(_ text: String) -> Int64? {
        let hasSign: Bool = text.hasPrefix("-") || text.hasPrefix("+")
        var digits: Substring = text.dropFirst(hasSign ? 1 : 0)
        var radix: Int = digits.hasPrefix("0") ? 8 : 10
        for (prefix, base) in [("0x", 16), ("0o", 8), ("0b", 2)]
        where digits.prefix(2).lowercased() == prefix {
            radix = base
            digits = digits.dropFirst(2)
            break
        }
        let sign: String = text.hasPrefix("-") ? "-" : "+"
        return Int64(sign + digits, radix: radix)
    }
}
