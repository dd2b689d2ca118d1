package import Documents

/// The clusters, users and contexts of one kubeconfig file.
package struct KubeconfigFile {
    package enum Section: String, CaseIterable { case cluster, user, context }

    private let root: KubeconfigEntry

    package init(_ json: JSON, path: String) { root = KubeconfigEntry(json: json, file: path) }

    package var currentContext: String? { root.text("current-context") }

    /// In the file's order. Names may repeat, and an entry without one has the empty name.
    package func entries(_ section: Section) -> [(name: String, entry: KubeconfigEntry)] {
        (root.json[section.rawValue + "s"]?.elements ?? []).map { item in
            let entry = KubeconfigEntry(json: item[section.rawValue] ?? [:], file: root.file)
            return (item["name"]?.stringValue ?? "", entry)
        }
    }
}
