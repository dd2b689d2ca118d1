import Documents
import Objects

extension ResourceKind {
    static func admissionRegistration(
        _ kind: String, plural: String, subresources: [Subresource] = [],
        configure: (inout KindRules) -> Void
    ) -> ResourceKind {
        ResourceKind(
            group: "admissionregistration.k8s.io", version: "v1", kind: kind, plural: plural,
            categories: ["api-extensions"], isNamespaced: false, subresources: subresources
        ) { rules in
            rules.generationFields = [["spec"]]
            rules.allowsUnconditionalUpdate = false
            rules.requiresQualifiedFinalizers = false
            configure(&rules)
        }
    }
}

private let ruleLists: [String] = ["rules", "resourceRules", "excludeResourceRules"]

extension Defaults {
    /// For a webhook or a `MatchResources`.
    static func requestMatch(_ match: inout JSON) {
        match.fill(["matchPolicy": "Equivalent", "namespaceSelector": [:], "objectSelector": [:]])
        for list in ruleLists { match.updateEach(list) { $0.fill(["scope": "*"]) } }
    }
}

extension ValidatedField {
    /// Checks the selectors and rules of a webhook or a `MatchResources`.
    func checkRequestMatch(allowsDelete: Bool = true) {
        self["matchPolicy"].oneOf(["Equivalent", "Exact"])
        for selector in members(["namespaceSelector", "objectSelector"]) {
            selector.checkSelector()
        }
        for list in ruleLists {
            for rule in self[list].items {
                rule.checkRule(allowsDelete: allowsDelete || list == "excludeResourceRules")
            }
        }
    }

    private func checkRule(allowsDelete: Bool) {
        requireAll("operations", "apiGroups", "apiVersions", "resources")
        for list in members(["operations", "apiGroups", "apiVersions"])
        where list.count > 1 && list.texts.contains("*") {
            list.invalid("'*' must be the only item")
        }
        let operations: [String] = ["*", "CONNECT", "CREATE", "UPDATE"]
        for item in self["operations"].items {
            item.oneOf(allowsDelete ? operations + ["DELETE"] : operations)
        }
        for version in self["apiVersions"].items { version.require() }
        self["scope"].oneOf(["*", "Cluster", "Namespaced"])
        var names = SeenValues()
        for name in self["resourceNames"].items {
            name.check(NameRules.pathSegment)
            name.unique(in: &names)
        }
        self["resources"].checkResourcePatterns()
    }

    private func checkResourcePatterns() {
        var earlier: Set<String> = []
        for item in items {
            item.require()
            let parts: [Substring] = item.text.split(separator: "/", maxSplits: 1)
            if parts.count == 2, !earlier.isDisjoint(with: ["\(parts[0])/*", "*/\(parts[1])"]) {
                item.invalid("an earlier wildcard already covers it")
            }
            earlier.insert(item.text)
        }
        if count > 1, earlier.contains("*/*") { invalid("'*/*' must be the only item") }
        if earlier.contains("*"), texts.last(where: { !$0.contains("/") }) != "*" {
            invalid("beside '*', only subresources may be listed")
        }
    }
}
