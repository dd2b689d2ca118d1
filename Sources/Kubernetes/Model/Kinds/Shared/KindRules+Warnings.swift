import Documents
import Objects

extension KindRules {
    /// Warns on create that nothing in Martlet acts on objects of this kind.
    mutating func warnStoredOnly(_ feature: String) {
        let text: String = "the object is stored, but Martlet does not implement \(feature)"
        warnings = { [others = warnings] new, old in
            others(new, old) + (old == nil ? [text] : [])
        }
    }

    /// Warns about the pod spec at a path when it is new or has changed.
    mutating func warnAboutPodSpec(at path: String...) {
        warnings = { new, old in
            let spec: JSON? = path.reduce(Optional(new)) { $0?[$1] }
            guard spec != path.reduce(old, { $0?[$1] }) else { return [] }
            return Field.warnings(in: new) { path.reduce($0) { $0[$1] }.warnAboutPodSpec() }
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
