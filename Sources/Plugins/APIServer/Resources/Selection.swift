import Basics
import Documents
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
    /// Whether the cache selects by its indexed fields alone, without reading any value.
    let readsNoValue: Bool
    /// The part of the selectors that a custom resource can answer only in the served version.
    let servedTest: (@Sendable (StoredValue) -> Bool)?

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
        let showsStoredLabels: Bool = kind.custom?.showsStoredLabels ?? true
        servedTest =
            kind.custom == nil ? nil : Self.test(fields, showsStoredLabels ? .everything : labels)
        var readsValue: Bool = false
        if !fields.isEverything, kind.custom == nil {
            (filter, readsValue) = Self.filter(fields, kind)
        }
        readsNoValue = !readsValue
        selector = ObjectSelector(
            kind.storageKind, namespace: namespace, name: name, node: node,
            labels: showsStoredLabels ? labels : .everything, filter: filter)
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

    /// Converts custom resources, and applies the selectors that need the served version.
    func presented(_ items: [ReadItem], by representer: Representer) async throws(APIError)
        -> [ReadItem]
    {
        let all: [ReadItem] = try await representer.presented(items)
        guard let servedTest else { return all }
        var selected: [ReadItem] = []
        for item in all where servedTest(try item.stored(as: kind).stored) {
            selected.append(item)
        }
        return selected
    }

    func token(after key: Bytes, at revision: Int64) -> ContinueToken {
        ContinueToken(
            revision: revision, start: Bytes(key[range.start.count...]) + [0],
            issued: WallTime.now().seconds)
    }

    /// Parses only the fields that the selector names. Nil if it names none.
    private static func test(_ fields: FieldSelector) -> (@Sendable (StoredValue) -> Bool)? {
        guard !fields.isEverything else { return nil }
        let excerpt: Excerpt = fields.excerpt
        return { (try? JSON.parse(excerpt.text(of: $0))).map(fields.matches(object:)) ?? false }
    }

    private static func test(_ fields: FieldSelector, _ labels: LabelSelector)
        -> (@Sendable (StoredValue) -> Bool)?
    {
        let hasFields: (@Sendable (StoredValue) -> Bool)? = test(fields)
        guard !labels.isEverything else { return hasFields }
        let excerpt = Excerpt([["metadata", "labels"]])
        return { stored in
            guard let json: JSON = try? JSON.parse(excerpt.text(of: stored)) else { return false }
            return labels.matches(object: json) && hasFields?(stored) != false
        }
    }

    private static func filter(_ fields: FieldSelector, _ kind: ResourceKind)
        -> (test: @Sendable (CachedObject) -> Bool, readsValue: Bool)
    {
        var indexed: [@Sendable (CachedObject) -> Bool] = []
        var others = FieldSelector()
        for term in fields.requirements {
            let (value, isEqual): (String, Bool) = (term.value, term.isEqual)
            switch term.field {
            case "metadata.name": indexed.append { ($0.name == value) == isEqual }
            case "metadata.namespace": indexed.append { ($0.namespace == value) == isEqual }
            case "spec.nodeName" where kind == .pod:
                indexed.append { ($0.nodeName == value) == isEqual }
            case "status.phase" where kind == .pod:
                guard let phase = IndexedPhase(rawValue: value) else { fallthrough }
                indexed.append { ($0.phase == phase) == isEqual }
            default: others.requirements.append(term)
            }
        }
        let all: @Sendable (CachedObject) -> Bool = { [indexed, rest = test(others)] object in
            object.isValid && indexed.allSatisfy { $0(object) }
                && rest?(StoredValue(verified: object.keyValue.value)) != false
        }
        return (all, !others.isEverything)
    }

    private static func takeEquality(_ field: String, from fields: inout FieldSelector) -> String? {
        let index: Int? = fields.requirements.firstIndex { $0.field == field && $0.isEqual }
        return index.map { fields.requirements.remove(at: $0).value }
    }
}
