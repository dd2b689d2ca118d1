import Basics
public import Disks
public import Documents
import Objects

/// What an operator can set on a node, under the names of the kubelet's flags.
public struct NodeSettings: Sendable {
    public struct Problem: Error, CustomStringConvertible {
        public let description: String
    }

    var hardThresholds: [PressureSignal: Threshold] = [
        .memory: Threshold(amount: 100 << 20), .processIDs: Threshold(amount: 100),
        .nodeBytes: .diskBytes, .imageBytes: .diskBytes, .nodeInodes: .diskFiles,
    ]
    var softThresholds: [PressureSignal: Threshold] = [:]
    var softMilliseconds: [PressureSignal: UInt64] = [:]
    var transitionMilliseconds: UInt64 = 300_000
    /// Free space below which images are removed, and at which their removal stops.
    var imageCollectionStart: Threshold = Threshold(amount: 10 << 30, percent: 15)
    var imageCollectionEnd: Threshold = Threshold(amount: 15 << 30, percent: 20)
    var imageAgeMilliseconds: UInt64 = 120_000
    /// Names, or prefixes that end in `*`.
    public var unsafeSysctls: [String] = []
    public var housekeepingMilliseconds: UInt64 = 10_000
    public var podsMax: Int64 = 110
    public var reserved: ResourceAmounts = [:]
    public var manifestDirectory: String?
    public var offlineStart: OfflineStart = .safe
    /// How long the pods get to stop when the host shuts down. Zero leaves them to the host.
    public var shutdownGrace: Duration = .zero
    /// The part of it that is kept for the critical pods, which stop last.
    public var criticalShutdownGrace: Duration = .zero
    /// Of the HTTPS port. Nil is the default for this kind of node, and the port 0 is none.
    public var port: Int?
    public var address: String?
    public var certificateFile: String?
    public var keyFile: String?
    /// The CredentialProviderConfig, and the folder of the programs that it names.
    public var providerConfiguration: String?
    public var providerPrograms: String?
    public var containerLogs: LogLimits = LogLimits()
    /// Whether a cloud controller manager initializes the Node and keeps its addresses.
    public var hasCloudProvider: Bool = false
    public var providerID: String?
    /// The cluster's, which no argument sets. Nil for the default.
    package var nodePorts: ClosedRange<Int>?

    public init() {}

    /// Each argument is `NAME=VALUE`.
    public init(arguments: [String]) throws {
        for argument in arguments {
            do {
                let (name, value) = try Self.pair(argument.trimmingPrefix("--"), "=")
                try set(name, value)
            } catch {
                throw Problem(description: "\(argument): \(error)")
            }
        }
        for signal in softThresholds.keys where softMilliseconds[signal] == nil {
            throw Problem(description: "eviction-soft-grace-period lacks \(signal.rawValue)")
        }
        guard criticalShutdownGrace <= shutdownGrace else {
            throw Problem(
                description: "shutdown-grace-period-critical-pods is above shutdown-grace-period")
        }
        guard (certificateFile == nil) == (keyFile == nil) else {
            throw Problem(description: "tls-cert-file and tls-private-key-file need each other")
        }
        guard (providerConfiguration == nil) == (providerPrograms == nil) else {
            throw Problem(
                description: "image-credential-provider-config and"
                    + " image-credential-provider-bin-dir need each other")
        }
        guard imageCollectionStart.percent ?? 0 <= imageCollectionEnd.percent ?? 0 else {
            throw Problem(description: "image-gc-low-threshold is above image-gc-high-threshold")
        }
    }

    private mutating func set(_ name: String, _ value: String) throws {
        switch name {
        case "eviction-hard": hardThresholds = try Self.bySignal(value, "<", Self.threshold)
        case "eviction-soft": softThresholds = try Self.bySignal(value, "<", Self.threshold)
        case "eviction-soft-grace-period":
            softMilliseconds = try Self.bySignal(value, "=", Self.milliseconds)
        case "eviction-pressure-transition-period":
            transitionMilliseconds = try Self.milliseconds(value)
        case "image-gc-high-threshold":
            imageCollectionStart = Threshold(percent: Double(100 - (try Self.number(value, 100))))
            imageCollectionEnd.amount = nil
        case "image-gc-low-threshold":
            imageCollectionEnd = Threshold(percent: Double(100 - (try Self.number(value, 100))))
        case "minimum-image-ttl-duration": imageAgeMilliseconds = try Self.milliseconds(value)
        case "housekeeping-interval":
            housekeepingMilliseconds = max(100, try Self.milliseconds(value))
        case "max-pods": podsMax = try Self.number(value, 100_000)
        case "shutdown-grace-period": shutdownGrace = try Self.grace(value)
        case "shutdown-grace-period-critical-pods": criticalShutdownGrace = try Self.grace(value)
        case "offline-start":
            guard let choice = OfflineStart(rawValue: value) else {
                throw Self.expected("safe, all or none", value)
            }
            offlineStart = choice
        case "allowed-unsafe-sysctls": unsafeSysctls = value.split(separator: ",").map(String.init)
        case "pod-manifest-path": manifestDirectory = try Self.absolute(value)
        case "tls-cert-file": certificateFile = try Self.absolute(value)
        case "tls-private-key-file": keyFile = try Self.absolute(value)
        case "image-credential-provider-config": providerConfiguration = try Self.absolute(value)
        case "image-credential-provider-bin-dir": providerPrograms = try Self.absolute(value)
        case "container-log-max-size":
            containerLogs.bytesMax = Int(clamping: try Self.quantity(value).value)
            guard containerLogs.bytesMax >= 1_024 else { throw Self.expected("1Ki or more", value) }
        case "container-log-max-files":
            guard let count = Int(value), (2...100).contains(count) else {
                throw Self.expected("a number from 2 to 100", value)
            }
            containerLogs.filesMax = count
        case "cloud-provider":
            guard ["external", ""].contains(value) else { throw Self.expected("external", value) }
            hasCloudProvider = !value.isEmpty
        case "provider-id":
            guard value.utf8.count <= 1_024 else { throw Self.expected("a provider's id", value) }
            providerID = value.isEmpty ? nil : value
        case "port": port = Int(try Self.number(value, 65_535))
        case "address":
            guard IPAddress(value) != nil else { throw Self.expected("an IP address", value) }
            address = value
        case "system-reserved", "kube-reserved":
            for entry in value.split(separator: ",") {
                let (resource, text) = try Self.pair(entry, "=")
                guard ["cpu", "memory", "ephemeral-storage"].contains(resource) else {
                    throw Self.expected("cpu, memory or ephemeral-storage", resource)
                }
                let quantity: Quantity = try Self.quantity(text)
                reserved[resource] = (reserved[resource] ?? 0).saturatingAdd(
                    resource == "cpu" ? quantity.milliValue : quantity.value)
            }
        default: throw Problem(description: "Martlet's node agent has no such setting")
        }
    }

    private static func expected(_ form: String, _ text: String) -> Problem {
        Problem(description: "\"\(text)\" is not \(form)")
    }

    private static func absolute(_ path: String) throws -> String {
        guard path.hasPrefix("/") else { throw expected("an absolute path", path) }
        return path
    }

    private static func pair(_ text: Substring, _ mark: Character) throws -> (String, String) {
        guard let index = text.firstIndex(of: mark) else {
            throw expected("NAME\(mark)VALUE", String(text))
        }
        return (String(text[..<index]), String(text[index...].dropFirst()))
    }

    private static func bySignal<Value>(
        _ text: String, _ mark: Character, _ parse: (String) throws -> Value
    ) throws -> [PressureSignal: Value] {
        var result: [PressureSignal: Value] = [:]
        for entry in text.split(separator: ",") {
            let (name, value) = try pair(entry, mark)
            guard let signal = PressureSignal(rawValue: name) else {
                throw expected("one of \(PressureSignal.allCases.map(\.rawValue))", name)
            }
            result[signal] = try parse(value)
        }
        return result
    }

    private static func number(_ text: String, _ limit: Int64) throws -> Int64 {
        guard let number = Int64(text), (0...limit).contains(number) else {
            throw expected("a number from 0 to \(limit)", text)
        }
        return number
    }

    private static func quantity(_ text: String) throws -> Quantity {
        guard let quantity = Quantity(text), quantity.nanos >= 0 else {
            throw expected("a quantity such as 500Mi", text)
        }
        return quantity
    }

    private static func threshold(_ text: String) throws -> Threshold {
        guard text.hasSuffix("%") else { return Threshold(amount: try quantity(text).value) }
        guard let percent = Double(text.dropLast()), percent >= 0, percent <= 100 else {
            throw expected("a percentage", text)
        }
        // For the kubelet, 100% turns a threshold off.
        return Threshold(percent: percent == 100 ? 0 : percent)
    }

    private static func milliseconds(_ text: String) throws -> UInt64 {
        guard let duration = Duration(parsing: text, allowsDays: true), duration >= .zero,
            duration.wholeSeconds / 3_600 <= UInt32.max
        else {
            throw expected("a duration such as 1m30s", text)
        }
        return UInt64(min(duration.wholeMilliseconds, 1 << 40))
    }

    /// The packaged service gives a stop a little more than five minutes.
    private static func grace(_ text: String) throws -> Duration {
        let length: UInt64 = try milliseconds(text)
        guard length <= 300_000 else { throw expected("a duration of at most 5m", text) }
        return .milliseconds(length)
    }

    /// The node's part in the budgets of its file systems.
    public func disks(directory: String, imageDirectory: String) -> NodeDisks {
        func all(_ signal: PressureSignal) -> [Threshold] {
            [hardThresholds[signal], softThresholds[signal]].compactMap { $0 }
        }
        var disks = NodeDisks(directory: directory)
        disks.imageDirectory = imageDirectory
        disks.node = NodeDisks.Thresholds(bytes: all(.nodeBytes), files: all(.nodeInodes))
        disks.images = NodeDisks.Thresholds(bytes: all(.imageBytes), files: all(.imageInodes))
        return disks
    }

    /// The settings as a KubeletConfiguration, with the thresholds that apply to this node.
    public func document(for node: NodeUsage) -> JSON {
        var json: JSON = [
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
        ]
        for (key, list) in [("evictionHard", hardThresholds), ("evictionSoft", softThresholds)] {
            for (signal, threshold) in list {
                let amount: Int64 = threshold.value(for: signal.supply(of: node))
                json.set(.string("\(amount)"), at: key, signal.rawValue)
            }
        }
        for (signal, period) in softMilliseconds {
            json.set(.string("\(period)ms"), at: "evictionSoftGracePeriod", signal.rawValue)
        }
        for (name, amount) in reserved {
            json.set(.string(quantityText(amount, of: name)), at: "systemReserved", name)
        }
        json["evictionPressureTransitionPeriod"] = .string("\(transitionMilliseconds)ms")
        json["imageGCHighThresholdPercent"] = .integer(
            100 - Int64(imageCollectionStart.percent ?? 0))
        json["imageGCLowThresholdPercent"] = .integer(100 - Int64(imageCollectionEnd.percent ?? 0))
        json["imageMinimumGCAge"] = .string("\(imageAgeMilliseconds)ms")
        json["allowedUnsafeSysctls"] = .array(unsafeSysctls.map { .string($0) })
        json["containerLogMaxSize"] = .string("\(containerLogs.bytesMax)")
        json["containerLogMaxFiles"] = .integer(Int64(containerLogs.filesMax))
        json["providerID"] = providerID.map(JSON.string)
        json["maxPods"] = .integer(podsMax)
        return json
    }
}
