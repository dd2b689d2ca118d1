import Basics
import CustomSchemas
import Documents
import Objects
import Pipeline
import Store

extension Definition {
    /// A kind for each version, including those that are not served.
    func kinds(_ object: Object) -> [ResourceKind] {
        let group: String = object.spec.text("group")
        let names: JSON = object.spec["names"] ?? .null
        let accepted: JSON = object.status["acceptedNames"] ?? .null
        let versions: [JSON] = object.spec["versions"]?.elements ?? []
        return versions.enumerated().map { (index: Int, version: JSON) -> ResourceKind in
            let kind: String = names.text("kind")
            let custom = Version(
                definition: self, index: index, isServed: version["served"] == true,
                listKind: accepted.text("listKind"))
            let subresources: [Subresource] = [Subresource.status, .scale].filter {
                version.path("subresources", $0.rawValue) != nil
            }
            return ResourceKind(
                group: group, version: version.text("name"), kind: kind,
                plural: names.text("plural"), singular: accepted.text("singular"),
                shortNames: accepted.texts("shortNames"), categories: accepted.texts("categories"),
                isNamespaced: object.spec["scope"] == "Namespaced", subresources: subresources,
                storagePath: "\(group)/\(names.text("plural"))", custom: custom
            ) { rules in
                configure(&rules, version, index: index)
                guard version["deprecated"] == true else { return }
                rules.deprecation =
                    version["deprecationWarning"]?.stringValue
                    ?? "\(apiVersions[index]) \(kind) is deprecated"
            }
        }
    }

    private func configure(_ rules: inout KindRules, _ version: JSON, index: Int) {
        rules.allowsUnconditionalUpdate = false
        rules.requiresQualifiedFinalizers = false
        rules.table = TablePrinter(custom: version["additionalPrinterColumns"]?.elements ?? [])
        for field in version["selectableFields"]?.elements ?? [] {
            let name = String(field.text("jsonPath").dropFirst())
            rules.selectableFields.append(SelectableField(name))
        }
        var counts: [[String]] = []
        if let scale: JSON = version.path("subresources", "scale") {
            rules.scale.specReplicas = JSONPath(scale.text("specReplicasPath"))?.fields ?? []
            rules.scale.statusReplicas = JSONPath(scale.text("statusReplicasPath"))?.fields ?? []
            rules.scale.selectorText = JSONPath(scale.text("labelSelectorPath"))?.fields
            counts = [rules.scale.specReplicas, rules.scale.statusReplicas]
        }
        let validate: @Sendable (ValidatedField, JSON?) -> Void = { [counts] object, old in
            for error in self.schema(index).validate(object.json, old: old) {
                object.fail { _ in error }
            }
            for path in counts {
                guard let count: JSON = object.json[path: path], count != old?[path: path],
                    !(0...Int64(Int32.max)).contains(count.intValue ?? -1)
                else { continue }
                let field: String = "." + path.joined(separator: ".")
                object.fail { _ in .invalid(field, count, "should be a non-negative 32-bit integer")
                }
            }
        }
        rules.defaults = { self.schema(index).applyDefaults(&$0) }
        rules.validateCreate = { validate($0, nil) }
        rules.validateUpdate = { validate($0, $1.old) }
        rules.validateStatus = rules.validateUpdate
    }
}

private struct Version: CustomVersion {
    let definition: Definition
    let index: Int
    let isServed: Bool
    let listKind: String

    var isStorage: Bool { index == definition.storageIndex }
    var fingerprint: String { definition.fingerprint }
    var showsStoredLabels: Bool { definition.showsStoredLabels(index) }
    var schema: any StructuralSchema { definition.schema(index) }

    func schemaDocument() -> JSON { definition.schemaDocument(index) }

    func schema(of apiVersion: String) -> (any StructuralSchema)? {
        definition.apiVersions.firstIndex(of: apiVersion).map { definition.schema($0) }
    }

    func isCurrent(_ stored: StoredValue, revision: Int64) -> Bool {
        revision > definition.revision && stored.body.starts(with: definition.storedPrefixes[index])
    }

    func relabeled(_ stored: StoredValue) -> Bytes? { definition.relabeled(stored, as: index) }

    func convert(_ objects: [JSON]) async throws(APIError) -> [JSON] {
        try await definition.convert(objects, to: index)
    }

    func convertToStorage(_ object: JSON) async throws(APIError) -> JSON {
        let storage: Int = definition.storageIndex
        var result: JSON = try await translate([object], to: definition.apiVersions[storage])[0]
        definition.schema(storage).applyDefaults(&result)
        return result
    }

    func translate(_ objects: [JSON], to apiVersion: String) async throws(APIError) -> [JSON] {
        try await definition.translate(objects, to: apiVersion)
    }

    func writeGuard(creates: Bool) throws(APIError) -> CommitRequest.Guard {
        try definition.writeGuard(creates: creates)
    }

    func refreshRegistry() async throws(APIError) {
        do { try await definition.refreshRegistry() } catch { throw APIError(error) }
    }

    func waitUntilReplaced() async { await definition.waitUntilRetired() }
}
