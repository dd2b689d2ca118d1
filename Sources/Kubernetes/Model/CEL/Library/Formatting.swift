import Glibc

extension CELValue {
    /// What `string()` returns; nil for values that contain others.
    var scalarText: String? {
        switch self {
        case .null: "null"
        case .bool(let value): String(value)
        case .int, .uint: String(wide)
        case .double(let value): Formatting.shortest(value)
        case .string(let text), .type(let text): text
        case .bytes(let bytes): String(utf8: bytes)
        case .duration(let nanos): Time.text(duration: nanos)
        case .timestamp(let nanos): Time.text(timestamp: nanos)
        case .list, .map, .optional, .opaque: nil
        }
    }
}

/// The `format` function of strings.
enum Formatting {
    static func shortest(_ value: Double) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
        let text = String(value)
        return text.hasSuffix(".0") ? String(text.dropLast(2)) : text
    }

    static func format(_ template: String, _ arguments: CELList) throws -> String {
        var rest: ArraySlice<Unicode.Scalar> = ArraySlice(template.unicodeScalars)
        var result: String = ""
        var used: Int = 0
        while let scalar: Unicode.Scalar = rest.popFirst() {
            if scalar != "%" || rest.first == "%" {
                result.unicodeScalars.append(scalar)
                if scalar == "%" { rest.removeFirst() }
                continue
            }
            var precision: UInt8? = 6
            if rest.first == "." {
                let digits: ArraySlice<Unicode.Scalar> = rest.dropFirst().prefix { $0.isDigit }
                precision = UInt8(String(scalars: digits))
                rest.removeFirst(digits.count + 1)
            }
            guard let precision, let verb: Unicode.Scalar = rest.popFirst() else {
                throw CELError("could not parse formatting clause")
            }
            guard used < arguments.count else { throw CELError("index \(used) out of range") }
            result += try clause(verb, precision: precision, arguments[used])
            guard result.utf8.count <= Footprint.bytesMax else { throw Footprint.exceeded }
            used += 1
        }
        return result
    }

    private static func clause(
        _ verb: Unicode.Scalar, precision: UInt8, _ value: CELValue
    ) throws -> String {
        switch (verb, value) {
        case ("s", _): return try value.scalarText ?? literal(value)
        case ("X", _): return try clause("x", precision: precision, value).uppercased()
        case ("d", .int), ("d", .uint): return String(value.wide)
        case ("b", .int), ("b", .uint), ("b", .bool): return String(value.wide, radix: 2)
        case ("o", .int), ("o", .uint): return String(value.wide, radix: 8)
        case ("x", .int), ("x", .uint): return String(value.wide, radix: 16)
        case ("x", .string), ("x", .bytes):
            return value.octets.map { String($0, radix: 16).padded(to: 2) }.joined()
        case ("f", .double), ("f", .int), ("f", .uint), ("e", .double), ("e", .int), ("e", .uint):
            return decimal(value.real, "%.\(precision)\(verb)")
        default: throw CELError("formatting clause %\(verb) does not take \(value.typeName)")
        }
    }

    private static func decimal(_ value: Double, _ specifier: String) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Infinity" : "Infinity" }
        var buffer: [CChar] = [CChar](repeating: 0, count: 600)
        _ = unsafe withVaList([value]) { unsafe vsnprintf(&buffer, 600, specifier, $0) }
        return String(utf8: buffer.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) })
    }

    /// Lists and maps print as CEL source.
    private static func literal(_ value: CELValue) throws -> String {
        switch value {
        case .null, .bool, .int, .uint, .type: return value.scalarText ?? ""
        case .string(let text): return text.quoted
        case .bytes(let bytes): return "b" + String(utf8: bytes).quoted
        case .double(let number):
            return number.isFinite ? decimal(number, "%.6f") : shortest(number).quoted
        case .duration, .timestamp: return "\(value.shallowType)(\"\(value.scalarText ?? "")\")"
        case .list(let list): return "[\(try literals(list).joined(separator: ", "))]"
        case .map(let map):
            let values: [String] = try literals(CELList(map.entries.map { $0.value }))
            let entries: [String] = try zip(map.keys, values).map { "\(try literal($0)):\($1)" }
            return "{\(entries.sorted().joined(separator: ", "))}"
        case .optional, .opaque:
            throw CELError("formatting clause %s does not take \(value.typeName)")
        }
    }

    private static func literals(_ values: CELList) throws -> [String] {
        var total: Int = 0
        return try values.map { (value: CELValue) -> String in
            let text: String = try literal(value)
            total += text.utf8.count
            guard total <= Footprint.bytesMax else { throw Footprint.exceeded }
            return text
        }
    }
}
