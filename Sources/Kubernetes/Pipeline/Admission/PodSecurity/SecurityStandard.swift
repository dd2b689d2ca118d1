import Objects
import Views

/// A level of the Pod Security Standards, at one Kubernetes version.
struct SecurityStandard: Equatable {
    enum Mode: String, CaseIterable { case enforce, warn, audit }
    enum Level: String, CaseIterable { case privileged, baseline, restricted }

    static let labelPrefix = "pod-security.kubernetes.io/"

    private let level: Level
    /// `Int.max` for `latest`.
    private let minor: Int

    /// Reads a namespace's labels. An invalid label selects the strictest standard.
    init(_ mode: Mode, _ labels: [String: String]) {
        var key: String = Self.labelPrefix + mode.rawValue
        if mode == .warn, labels[key] == nil { key = Self.labelPrefix + Mode.enforce.rawValue }
        level = Level(rawValue: labels[key] ?? "privileged") ?? .restricted
        minor = Self.parseMinor(labels[key + "-version"] ?? "latest") ?? .max
    }

    /// Names the standard and what the pod violates; nil if it complies.
    func report(_ pod: CoreV1.Pod) -> String? {
        guard level != .privileged else { return nil }
        var controls = SecurityControls(pod, minor: minor)
        controls.checkBaseline()
        if level == .restricted { controls.checkRestricted() }
        guard !controls.faults.isEmpty else { return nil }
        let version: String = minor == .max ? "latest" : "v1.\(minor)"
        let faults: String = controls.faults.joined(separator: ", ")
        return "PodSecurity \"\(level.rawValue):\(version)\": \(faults)"
    }

    static func labelErrors(_ labels: [String: String]) -> [FieldError] {
        var errors: [FieldError] = []
        for mode in Mode.allCases {
            let key: String = labelPrefix + mode.rawValue
            if let value = labels[key], Level(rawValue: value) == nil {
                let detail = "must be privileged, baseline or restricted"
                errors.append(.invalid("metadata.labels[\(key)]", value, detail))
            }
            if let value = labels[key + "-version"], parseMinor(value) == nil {
                let detail = "must be latest or a version such as v1.36"
                errors.append(.invalid("metadata.labels[\(key)-version]", value, detail))
            }
        }
        return errors
    }

    private static func parseMinor(_ text: String) -> Int? {
        if text == "latest" { return .max }
        guard let minor = Int(text.dropFirst(3)), minor >= 0, text == "v1.\(minor)" else {
            return nil
        }
        return minor
    }
}
