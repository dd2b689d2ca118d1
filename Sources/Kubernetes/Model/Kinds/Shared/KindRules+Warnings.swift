import Documents
import Objects

extension KindRules {
    /// Warns about the pod spec at a path when it is new or has changed.
    mutating func warnAboutPodSpec(at path: String...) {
        warnings = { new, old in
            let spec: JSON? = path.reduce(Optional(new)) { $0?[$1] }
            guard spec != path.reduce(old, { $0?[$1] }) else { return [] }
            return Field.warnings(in: new) { object in
                path.reduce(object) { $0[$1] }.warnAboutPodSpec()
                path.dropLast().reduce(object) { $0[$1] }
                    .warnAboutPodAnnotations(isPod: path.count == 1)
            }
        }
    }
}

extension ValidatedField {
    /// Collects the calls of `warn` as `path: text`.
    static func warnings(in json: JSON, _ rules: (Field) -> Void) -> [String] {
        errors(in: json, rules).map(\.description)
    }

    func warn(_ text: String) { fail { FieldError(.invalid, $0, text) } }
}
