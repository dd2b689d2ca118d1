import Basics
import Kinds
import ObjectCache
import Objects
import Store

/// Which objects of a kind a list, watch or collection delete is about.
struct Selection: Sendable {
    /// The served kind. The selector has the stored one.
    let kind: ResourceKind
    /// The collection, to which continue tokens are relative.
    let range: KeyRange
    let selector: ObjectSelector
    let isEverything: Bool
    /// Fields of a custom resource, which exist only after conversion and defaulting.
    let customFields: FieldSelector?

    init(_ context: RequestContext) throws(APIError) {
        let kind: ResourceKind = context.kind
        let labels: LabelSelector
        var fields: FieldSelector
        do {
            labels = try LabelSelector(parsing: context.query["labelSelector"] ?? "")
            fields = try FieldSelector(parsing: context.query["fieldSelector"] ?? "")
                .checked(for: kind)
        } catch {
            throw .badRequest(error.message)
        }
        let info: RequestInfo = context.info
        if info.hasWatchPrefix, !info.name.isEmpty {
            guard fields.isEverything || fields.requiredName == info.name else {
                throw .badRequest("fieldSelector metadata.name doesn't match requested name")
            }
            if fields.isEverything {
                fields.requirements = [
                    .init(field: "metadata.name", isEqual: true, value: info.name)
                ]
            }
        }
        // The path of a Namespace names it as its own namespace.
        let namespace: String = kind.isNamespaced ? info.namespace : ""
        self.kind = kind
        range = kind.prefix(namespace: namespace)
        isEverything = labels.isEverything && fields.isEverything
        // Indexed fields are compared without decoding the object.
        let name: String? = Self.takeEquality("metadata.name", from: &fields)
        let node: String? = kind == .pod ? Self.takeEquality("spec.nodeName", from: &fields) : nil
        var filter: (@Sendable (CachedObject) -> Bool)?
        customFields = kind.custom == nil || fields.isEverything ? nil : fields
        if !fields.isEverything, kind.custom == nil {
            filter = { [fields] cached in
                cached.object.map { fields.matches(object: $0.json) } ?? false
            }
        }
        selector = ObjectSelector(
            kind.storageKind, namespace: namespace, name: name, node: node,
            labels: labels, filter: filter)
    }

    /// Whether the store would return objects that the cache's indexes can leave out.
    var isSelective: Bool { !isEverything && selector.range.end != .single }

    /// Whether the cache finds the objects without going through a namespace or decoding many.
    var isIndexed: Bool {
        selector.node?.isEmpty == false
            || selector.filter == nil
                && selector.labels.requirements.contains { $0.operator == .equals }
    }

    func matches(_ keyValue: KeyValue) -> Bool {
        isEverything || selector.matches(CachedObject(keyValue, kind: selector.kind))
    }

    func token(after last: KeyValue, at revision: Int64) -> ContinueToken {
        ContinueToken(
            revision: revision, start: Bytes(last.key[range.start.count...]) + [0],
            issued: WallTime.now().seconds)
    }

    private static func takeEquality(_ field: String, from fields: inout FieldSelector) -> String? {
        let index: Int? = fields.requirements.firstIndex { $0.field == field && $0.isEqual }
        return index.map { fields.requirements.remove(at: $0).value }
    }
}
