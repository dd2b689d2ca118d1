extension Library {
    mutating func addConversions() {
        add("dyn", [.dyn], .dyn, size: .first) { $0[0] }
        add("type", [.dyn], .type) { .type($0[0].typeName) }
        for type in Self.ordered { add(type.description, [type], type, size: .first) { $0[0] } }
        add("int", [.uint], .int) { try CELValue(wide: $0[0].wide, as: .int) }
        add("uint", [.int], .uint) { try CELValue(wide: $0[0].wide, as: .uint) }
        for type in [CELType.int, .uint] {
            add("double", [type], .double) { .double($0[0].real) }
            add(type.description, [.double], type) {
                guard let whole = Int128(exactly: $0[0].real.rounded(.towardZero)),
                    whole > Int64.min
                else { throw CELError.overflow }
                return try CELValue(wide: whole, as: type)
            }
            addTextConversion(to: type) { text in
                Int128(text).flatMap { try? CELValue(wide: $0, as: type) }
            }
        }
        addTextConversion(to: .double) { text in Double(text).map { .double($0) } }
        addTextConversion(to: .bool) {
            if ["1", "t", "T", "true", "TRUE", "True"].contains($0) { return .bool(true) }
            return ["0", "f", "F", "false", "FALSE", "False"].contains($0) ? .bool(false) : nil
        }
        for type in Self.numbers + [.bool, .duration, .timestamp] {
            add("string", [type], .string, size: .atMost(32)) { .string($0[0].scalarText ?? "") }
        }
        add("string", [.bytes], .string, cost: .scanFirst, size: .first) {
            guard let text = String(validating: $0[0].octets, as: UTF8.self) else {
                throw CELError("invalid UTF-8 in bytes, cannot convert to string")
            }
            return .string(text)
        }
        add("bytes", [.string], .bytes, cost: .scanFirst, size: .first) { .bytes($0[0].octets) }
    }

    private mutating func addTextConversion(
        to type: CELType, checksLiteral: Bool = false,
        parse: @escaping @Sendable (String) -> CELValue?
    ) {
        let body: Overload.Body = {
            // A conversion costs 1, so it must not scan a long text.
            if $0[0].size <= 1024, let value: CELValue = parse($0[0].text) { return value }
            throw CELError("type conversion error from 'string' to '\(type)'")
        }
        let specializer: Overload.Specializer = { (constants: [CELValue?]) in
            guard checksLiteral, let text: String = constants[0]?.stringValue else { return nil }
            let value: CELValue = try body([.string(text)])
            return { @Sendable _ in value }
        }
        add(type.description, [.string], type, specializer: specializer, body: body)
    }

    mutating func addTime() {
        addTextConversion(to: .duration, checksLiteral: true) { text in
            Time.duration(text).map { .duration($0) }
        }
        addTextConversion(to: .timestamp, checksLiteral: true) { text in
            Time.timestamp(text).flatMap { try? CELValue(wide: $0, as: .timestamp) }
        }
        add("timestamp", [.int], .timestamp) {
            try CELValue(wide: $0[0].wide * Time.second, as: .timestamp)
        }
        add("int", [.timestamp], .int) { .int(Int64(CivilTime($0[0].wide).unixSeconds)) }
        add("int", [.duration], .int) { .int(Int64($0[0].wide)) }
        addCalendarField(".getFullYear") { $0.year }
        addCalendarField(".getMonth") { $0.month - 1 }
        addCalendarField(".getDate") { $0.day }
        addCalendarField(".getDayOfMonth") { $0.day - 1 }
        addCalendarField(".getDayOfWeek") { $0.weekday }
        addCalendarField(".getDayOfYear") { $0.daysIntoYear }
        addCalendarField(".getHours") { $0.hour }
        addCalendarField(".getMinutes") { $0.minute }
        addCalendarField(".getSeconds") { $0.second }
        addCalendarField(".getMilliseconds") { $0.nanosecond / 1_000_000 }
        let units: [String: Int64] = [
            ".getHours": 3_600_000_000_000, ".getMinutes": 60_000_000_000,
            ".getSeconds": 1_000_000_000, ".getMilliseconds": 1_000_000,
        ]
        for (name, unit) in units {
            add(name, [.duration], .int) { .int(Int64($0[0].wide) / unit) }
        }
    }

    private mutating func addCalendarField(
        _ name: String, get: @escaping @Sendable (CivilTime) -> Int
    ) {
        add(name, [.timestamp], .int) { .int(Int64(get(CivilTime($0[0].wide)))) }
        add(name, [.timestamp, .string], .int) {
            .int(Int64(get(try Time.local($0[0].wide, zone: $0[1].text))))
        }
    }
}
