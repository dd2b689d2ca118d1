package import Documents
package import Host

/// The contents of a kubeconfig, to which Martlet adds contexts.
///
/// A context is three entries of one name. Those of a named cluster carry an extension with its
/// data directory, their `owner`, and no entry without it is replaced or removed on its behalf.
package struct KubeconfigEntries {
    private static let sections: [String] = ["cluster", "user", "context"]
    private static let mark: JSON = "martlet"

    package private(set) var json: JSON

    /// Null stands for an empty file. Nil for a document that is no kubeconfig.
    package init?(_ document: JSON) {
        json = document.isNull ? ["apiVersion": "v1", "kind": "Config"] : document
        let lists: [JSON] = Self.sections.compactMap { document[$0 + "s"] }
        guard json.objectValue != nil, ["Config", ""].contains(json["kind"]?.stringValue ?? ""),
            lists.allSatisfy({ $0.isNull || $0.arrayValue != nil })
        else { return nil }
    }

    /// The name that the owner's context has, or else `NAME` or `martlet-NAME`: the first that
    /// nothing else has, here or in the other files.
    package func freeName(
        for name: String, owner: String, besides others: [JSON] = []
    ) throws(HostError) -> String {
        let candidates: [String] = [name, "martlet-" + name].filter { candidate in
            ([json] + others).allSatisfy { file in
                Self.sections.allSatisfy { section in
                    Self.entries(section, of: file).allSatisfy {
                        $0["name"]?.stringValue != candidate || Self.owner(of: $0[section]) == owner
                    }
                }
            }
        }
        let present: [String?] = Self.entries("context", of: json).map { $0["name"]?.stringValue }
        guard let free = candidates.first(where: { present.contains($0) }) ?? candidates.first
        else {
            throw HostError("it uses the names \(name) and martlet-\(name) for other clusters")
        }
        return free
    }

    /// Makes the first cluster and user of `source` the current context. Entries of that name are
    /// replaced, but an owner's context keeps its namespace.
    package mutating func setContext(_ name: String, from source: JSON, owner: String?) {
        for section in Self.sections {
            var list: [JSON] = Self.entries(section, of: json)
            let old: JSON? = list.first { $0["name"]?.stringValue == name }?[section]
            var body: JSON = Self.entries(section, of: source).first?[section] ?? [:]
            if section == "context" {
                body = ["cluster": .string(name), "user": .string(name)]
                if owner != nil { body["namespace"] = old?["namespace"] }
            }
            if let owner {
                let note: JSON = ["name": Self.mark, "extension": ["dataDir": .string(owner)]]
                body["extensions"] = [note]
            }
            var entry: JSON = ["name": .string(name)]
            entry[section] = body
            list.removeAll { $0["name"]?.stringValue == name }
            json[section + "s"] = .array(list + [entry])
        }
        json["current-context"] = .string(name)
    }

    /// Removes the owner's entries, and unsets the current context if it is one of them.
    ///
    /// - Parameter source: the cluster's own kubeconfig. Entries that `setContext` has made from it
    ///   without an owner go too, unless another context uses them.
    package mutating func removeContexts(of owner: String, source: JSON = .null) {
        let merged: [JSON?] = namesMerged(from: source)
        for section in Self.sections {
            let list: [JSON] = Self.entries(section, of: json)
            let owned: [JSON] = list.filter {
                Self.owner(of: $0[section]) == owner || merged.contains($0["name"])
            }
            guard !owned.isEmpty else { continue }
            json[section + "s"] = .array(list.filter { !owned.contains($0) })
            if section == "context",
                owned.contains(where: { $0["name"] == json["current-context"] })
            {
                json["current-context"] = ""
            }
        }
    }

    private func namesMerged(from source: JSON) -> [JSON?] {
        guard let own: JSON = Self.entries("cluster", of: source).first?["cluster"] else {
            return []
        }
        let same: [JSON] = Self.entries("cluster", of: json).filter { entry in
            Self.owner(of: entry["cluster"]) == nil
                && ["server", "certificate-authority-data"].allSatisfy { (key: String) in
                    entry["cluster"]?[key]?.stringValue == own[key]?.stringValue
                }
        }
        let contexts: [[JSON?]] = Self.entries("context", of: json).map {
            [$0["name"], $0.path("context", "cluster"), $0.path("context", "user")]
        }
        let names: [JSON?] = same.map { $0["name"] }
        return names.filter { name in
            let users: [[JSON?]] = contexts.filter { $0.contains(name) }
            return users.count == 1 && users[0].allSatisfy { $0 == name }
        }
    }

    private static func entries(_ section: String, of file: JSON) -> [JSON] {
        file[section + "s"]?.elements ?? []
    }

    static func owner(of body: JSON?) -> String? {
        let note: JSON? = body?["extensions"]?.elements.first { $0["name"] == mark }
        return note?.path("extension", "dataDir")?.stringValue
    }
}
