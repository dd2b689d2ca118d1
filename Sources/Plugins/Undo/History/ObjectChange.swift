import Basics
import Documents
import Identity
import Journal
import Kinds
import Objects
import Rewinding

extension ObjectName {
    var json: JSON {
        [
            "apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind),
            "resource": .string(kind.qualifiedPlural), "namespace": .string(namespace),
            "name": .string(name),
        ]
    }

    /// As the corresponding REST request is authorized.
    func access(_ verb: String) -> AccessRequest {
        let isNamed: Bool = verb != "create" && verb != "list"
        return AccessRequest(
            verb: verb, group: kind.group, resource: kind.plural,
            namespace: kind == .namespace && isNamed ? name : namespace, name: isNamed ? name : "")
    }
}

/// The difference between two versions of an object, either of which may be absent.
struct ObjectChange: Sendable {
    /// Stands for a value that an answer does not show.
    static let hidden: JSON = "(hidden)"

    let subject: ObjectName
    var before: Object?
    var after: Object?
    /// 0 for a change that is not stored, or that sums up several.
    var revision: Int64 = 0
    var time: WallTime?
    var author: JournalEntry.Author?
    /// The version before this one has been compacted.
    var isOldest: Bool = false
    /// Whether the caller may not see the values of that version. See `PastValues`.
    var hidesBefore: Bool = false
    var hidesAfter: Bool = false

    var hidesValues: Bool { hidesBefore || hidesAfter }
    var fields: [FieldChange] { isOldest ? [] : FieldChange.between(before?.json, after?.json) }

    func json(showsSecrets: Bool = false, withFields: Bool = true) -> JSON {
        let fields: [FieldChange] = withFields ? self.fields : []
        let hasFields: Bool = withFields ? !fields.isEmpty : before?.json != after?.json
        var json: JSON = subject.json
        json["operation"] = .string(operation(hasFields: hasFields))
        if revision > 0 { json["revision"] = .integer(revision) }
        json["time"] = time.map { .string($0.rfc3339Micro) }
        if let author {
            json["user"] = .string(author.user)
            json["manager"] = .string(author.manager)
            json["controller"] = .bool(author.isController)
        }
        var items: [JSON] = []
        for field in fields {
            var item: JSON = ["path": .string(field.path)]
            let isSecret: Bool = subject.kind == .secret && !showsSecrets && Self.isSecret(field)
            item["before"] = field.before.map { isSecret || hidesBefore ? Self.hidden : $0 }
            item["after"] = field.after.map { isSecret || hidesAfter ? Self.hidden : $0 }
            if isSecret || hidesValues { item["hidden"] = true }
            items.append(item)
        }
        json["fields"] = .array(items)
        return json
    }

    /// Deployment tools keep copies of a Secret in its annotations.
    private static func isSecret(_ field: FieldChange) -> Bool {
        field.path.hasPrefix("data") || field.path.hasPrefix("metadata.annotations")
            || field.path == "metadata"
    }

    private func operation(hasFields: Bool) -> String {
        if isOldest { return "retained" }
        guard let after else { return "deleted" }
        guard let before else { return "created" }
        if before.uid != after.uid { return "replaced" }
        if after.isBeingDeleted, !before.isBeingDeleted { return "deleting" }
        return hasFields || revision > 0 ? "updated" : "unchanged"
    }
}
