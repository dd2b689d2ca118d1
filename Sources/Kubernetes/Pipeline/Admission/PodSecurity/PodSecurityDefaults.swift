package import Documents
import Objects
import Views

/// The Pod Security levels of namespaces that have no labels for them.
///
/// An exemption lifts only these defaults. A namespace's own labels always hold, because access
/// grants and node agents rely on them.
package struct PodSecurityDefaults: Sendable {
    /// The PodSecurityConfiguration; null if there is none.
    let document: JSON
    /// In the form of a namespace's labels, and without those that allow everything.
    private var labels: [String: String] = [:]
    private var exemptions: [String: Set<String>] = [:]

    package init() { document = .null }

    // Untyped: a configuration file is not an object.
    package init(_ document: JSON) throws(AdmissionSettings.Problem) {
        self.document = document
        try AdmissionSettings.require(
            document, kind: "PodSecurityConfiguration", of: "pod-security.admission.config.k8s.io",
            fields: ["defaults", "exemptions"])
        let modes: [String] = SecurityStandard.Mode.allCases.map(\.rawValue)
        let keys: [String] = modes + modes.map { $0 + "-version" }
        for (key, value) in try AdmissionSettings.members(document["defaults"], among: keys) {
            guard let text: String = value.stringValue else {
                throw .init("defaults.\(key) must be a string")
            }
            guard !["", modes.contains(key) ? "privileged" : "latest"].contains(text) else {
                continue
            }
            guard SecurityStandard.labelErrors([SecurityStandard.labelPrefix + key: text]).isEmpty
            else {
                let form: String =
                    modes.contains(key) ? "privileged, baseline or restricted" : "latest or v1.N"
                throw .init("defaults.\(key) is \(form), not \(text)")
            }
            labels[SecurityStandard.labelPrefix + key] = text
        }
        let lists: [String] = ["namespaces", "usernames", "runtimeClasses"]
        for (key, value) in try AdmissionSettings.members(document["exemptions"], among: lists) {
            let names: [String] = value.elements.compactMap(\.stringValue).filter { !$0.isEmpty }
            guard names.count == value.arrayValue?.count else {
                throw .init("exemptions.\(key) must be a list of names")
            }
            exemptions[key] = Set(names)
        }
    }

    var isEmpty: Bool { labels.isEmpty }

    /// A namespace's labels, completed by the defaults unless the request is exempt.
    func completing(
        _ own: [String: String], of namespace: String, user: String? = nil,
        runtimeClass: String? = nil
    ) -> [String: String] {
        let asked: KeyValuePairs<String, String?> = [
            "namespaces": namespace, "usernames": user, "runtimeClasses": runtimeClass,
        ]
        let isExempt: Bool = asked.contains { list, name in
            guard let name else { return false }
            return exemptions[list]?.contains(name) == true
        }
        return isExempt ? own : own.merging(labels) { given, _ in given }
    }

    /// The level that confines an unlabelled namespace without weakening its default.
    package func confiningLevel(of namespace: String) -> String {
        completing([:], of: namespace)[BaselineLevel.label] ?? BaselineLevel.name
    }
}
