public import CEL
public import Documents

/// The CEL expressions with which a DeviceClass or a request selects devices.
public struct DeviceSelectors: Sendable {
    private var programs: [CELProgram] = []

    /// Compiles a list of `selectors`.
    public init(_ selectors: [JSON]) throws(CELCompileError) {
        let patterns: PatternPool = .forDeviceSelectors()
        for selector in selectors {
            let expression: String = selector.path("cel", "expression")?.stringValue ?? ""
            programs.append(try Self.compile(expression, patterns))
        }
    }

    /// Whether every selector accepts the device. Adds the work done to `cost`.
    public func accept(_ device: JSON, of driver: String, cost: inout UInt64) throws(CELError)
        -> Bool
    {
        guard !programs.isEmpty else { return true }
        let value: CELValue = try Self.value(of: device, driver: driver)
        for program in programs {
            let result: CELValue = try program.evaluate(cost: &cost) { _ in value }
            guard let isAccepted: Bool = result.boolValue else {
                throw CELError("the result is a \(result.typeName), not a bool")
            }
            if !isAccepted { return false }
        }
        return true
    }

    static func compile(_ expression: String, _ patterns: PatternPool) throws(CELCompileError)
        -> CELProgram
    {
        let byDomain: CELType = .map(.string, .map(.string, .dyn))
        let fields: [String: CELType] = [
            "driver": .string, "allowMultipleAllocations": .bool, "attributes": byDomain,
            "capacity": byDomain,
        ]
        var environment = CELEnvironment(variables: [
            "device": .object(CELObjectType("kubernetes.DRADevice", fields: fields))
        ])
        environment.allowsBindings = true
        environment.patterns = patterns
        return try environment.compile(expression)
    }

    private static func value(of device: JSON, driver: String) throws(CELError) -> CELValue {
        let attributes: CELValue = try byDomain(device["attributes"], driver) { attribute in
            if let number = attribute["int"]?.intValue { return .int(number) }
            if let flag = attribute["bool"]?.boolValue { return .bool(flag) }
            if let text = attribute["string"]?.stringValue { return .string(text) }
            return attribute["version"]?.stringValue.flatMap { CELValue(version: $0) }
        }
        let capacity: CELValue = try byDomain(device["capacity"], driver) { capacity in
            capacity["value"].flatMap { CELValue(quantity: $0.stringValue ?? $0.description) }
        }
        let isShared: Bool = device["allowMultipleAllocations"] == true
        let fields: [CELMap.Entry] = [
            (.string("driver"), .string(driver)), (.string("attributes"), attributes),
            (.string("capacity"), capacity), (.string("allowMultipleAllocations"), .bool(isShared)),
        ]
        return .map(try CELMap(fields))
    }

    /// A name without a domain is in that of the driver.
    private static func byDomain(
        _ members: JSON?, _ driver: String, _ read: (JSON) -> CELValue?
    ) throws(CELError) -> CELValue {
        var domains: [String: [String: CELValue]] = [:]
        for member in members?.objectValue ?? JSONObject() {
            let parts: [String] = member.key.split(separator: "/", maxSplits: 1).map(String.init)
            domains[parts.count == 2 ? parts[0] : driver, default: [:]][parts.last ?? ""] =
                read(member.value)
        }
        var entries: [CELMap.Entry] = []
        for (domain, values) in domains.sorted(by: { $0.key < $1.key }) {
            let inner: [CELMap.Entry] = values.sorted { $0.key < $1.key }.map {
                (CELValue.string($0.key), $0.value)
            }
            entries.append((.string(domain), .map(try CELMap(inner))))
        }
        var map = try CELMap(entries)
        map.defaultsToEmptyMap = true
        return .map(map)
    }
}
