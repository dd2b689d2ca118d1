import HTTP
import Kinds
import Objects

/// How a kind serves a request's verb and path, whatever object that names.
final class ResourceTarget: Sendable {
    let kind: ResourceKind
    let isCustom: Bool
    let representation: Representation
    /// For a get.
    let representer: Representer
    /// Why it is not served. Only an authorized client is told.
    let fault: APIError?
    let isBrief: Bool
    /// Whether the response is the object under one key of the store.
    let readsObject: Bool

    init(
        _ kind: ResourceKind, _ info: RequestInfo, _ head: HTTPRequestHead,
        _ query: QueryParameters, _ cache: RepresentationCache
    ) {
        var wanted: Representation = .json
        var fault: APIError?
        do throws(APIError) {
            do throws(APIError) {
                wanted = try Representation(
                    accept: head.headers.first("accept"), query: query, kind: kind)
            } catch {
                if info.subresource != "log", info.connection == nil { throw error }
            }
            try Self.check(info, kind)
        } catch {
            fault = error
        }
        (self.kind, self.fault, representation) = (kind, fault, wanted)
        representer = Representer(kind, as: wanted, cache: cache, for: .get)
        (isCustom, isBrief) = (kind.custom != nil, info.isBrief(kind))
        readsObject =
            fault == nil && info.verb == "get" && kind.isStored && kind != .componentStatus
            && !info.isStream && info.subresource != "scale"
    }

    private static func check(_ info: RequestInfo, _ kind: ResourceKind) throws(APIError) {
        // As upstream, the old watch paths have no subresources, and a name needs its namespace.
        let lacksNamespace: Bool = kind.isNamespaced && info.namespace.isEmpty
        if info.hasWatchPrefix, !info.subresource.isEmpty || lacksNamespace && !info.name.isEmpty {
            throw .unknownPath
        }
        if info.hasEmptyNamespace {
            // Of the cluster-scoped kinds, upstream serves only the custom ones there.
            let isServed: Bool = kind.isNamespaced ? info.name.isEmpty : kind.custom != nil
            guard isServed else { throw .unknownPath }
        }
        if info.connection != nil { return }
        if info.subresource.isEmpty {
            let needsName: Bool = info.verb == "update" || info.verb == "patch"
            guard kind.verbs.contains(info.verb), !(needsName && info.name.isEmpty),
                !(info.verb == "create" && !info.name.isEmpty)
            else { throw .methodNotAllowed() }
            return try checkNamespace(info, kind)
        }
        guard let part = Subresource(rawValue: info.subresource), kind.hasSubresource(part) else {
            throw .unknownPath
        }
        try checkNamespace(info, kind)
        guard Discovery.verbs(of: part).contains(info.verb) else { throw .methodNotAllowed() }
    }

    /// A namespaced object has a path in its namespace only; collections can be read across all.
    private static func checkNamespace(_ info: RequestInfo, _ kind: ResourceKind) throws(APIError) {
        if kind == .namespace, info.namespace == info.name { return }
        if kind.isNamespaced {
            if info.namespace.isEmpty, info.verb != "list", info.verb != "watch" {
                throw info.name.isEmpty ? .methodNotAllowed() : .unknownPath
            }
        } else if !info.namespace.isEmpty {
            throw .unknownPath
        }
    }
}

extension RequestInfo {
    /// The kind that is registered for the path at this moment.
    var kind: ResourceKind? { Kinds.find(group: group, version: version, plural: resource) }
}
