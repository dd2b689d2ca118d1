import Basics
import Crypto
import Documents
import Objects

/// The documents by which clients learn what the server has; all are pure functions of the kinds.
enum Discovery {
    /// A group and version with the kinds that it serves.
    struct GroupVersion: Sendable, Hashable {
        let group: String
        let version: String
        let kinds: [ResourceKind]

        /// `v1` or `apps/v1`.
        var name: String { group.isEmpty ? version : "\(group)/\(version)" }
        /// `api/v1` or `apis/apps/v1`.
        var path: String { (group.isEmpty ? "api/" : "apis/") + name }
        /// Of the definitions of its custom kinds.
        var fingerprints: [String] { kinds.compactMap { $0.custom?.fingerprint } }
    }

    /// The group, version and kind of a request or response body.
    struct KindName {
        let group: String
        let version: String
        let kind: String
        private(set) var isCustom: Bool = false

        init(_ group: String, _ version: String, _ kind: String) {
            self.group = group
            self.version = version
            self.kind = kind
        }

        init(_ kind: ResourceKind) {
            self.init(kind.group, kind.version, kind.kind)
            isCustom = kind.custom != nil
        }

        init(listOf kind: ResourceKind) {
            self.init(kind.group, kind.version, kind.listKind)
            isCustom = kind.custom != nil
        }

        var message: String {
            Schema.prefix(of: group.isEmpty ? version : "\(group)/\(version)") + kind
        }

        /// The name of its definition in OpenAPI.
        var publicName: String {
            guard isCustom else { return OpenAPI.publicName(message) }
            let domain: String = group.split(separator: ".").reversed().joined(separator: ".")
            return "\(domain).\(version).\(kind)"
        }

        var json: JSON {
            ["group": .string(group), "version": .string(version), "kind": .string(kind)]
        }
    }

    /// The served versions among the kinds of one group, the preferred one first.
    static func versions(of kinds: [ResourceKind]) -> [GroupVersion] {
        Dictionary(grouping: kinds.filter { $0.custom?.isServed ?? true }, by: \.version)
            .sorted { VersionOrder.precedes($0.key, $1.key) }
            .map { version, kinds in
                GroupVersion(
                    group: kinds[0].group, version: version,
                    kinds: kinds.sorted { $0.plural < $1.plural })
            }
    }

    // MARK: - One document per path

    /// `/api`
    static func apiVersions(serverAddress: String) -> JSON {
        [
            "kind": "APIVersions", "versions": ["v1"],
            "serverAddressByClientCIDRs": [
                ["clientCIDR": "0.0.0.0/0", "serverAddress": .string(serverAddress)]
            ],
        ]
    }

    /// `/apis`, and the aggregated form of `/api`. Its last member takes the groups.
    static func emptyGroupList(isDetailed: Bool) -> JSON {
        guard isDetailed else { return ["kind": "APIGroupList", "apiVersion": "v1", "groups": []] }
        return [
            "kind": "APIGroupDiscoveryList", "apiVersion": "apidiscovery.k8s.io/v2",
            "metadata": [:], "items": [],
        ]
    }

    /// One version of a group in that list.
    static func version(_ one: GroupVersion, isDetailed: Bool) -> JSON {
        guard isDetailed else {
            return ["groupVersion": .string(one.name), "version": .string(one.version)]
        }
        return [
            "version": .string(one.version),
            "resources": .array(one.kinds.map(aggregatedResource)), "freshness": "Current",
        ]
    }

    /// `/api/v1` and `/apis/GROUP/VERSION`
    static func resourceList(_ groupVersion: GroupVersion, _ registry: KindRegistry) -> JSON {
        var resources: [JSON] = []
        for kind in groupVersion.kinds {
            var resource: JSON = [
                "name": .string(kind.plural), "singularName": .string(kind.singular),
                "namespaced": .bool(kind.isNamespaced), "kind": .string(kind.kind),
                "verbs": strings(kind.verbs),
            ]
            if !kind.shortNames.isEmpty { resource["shortNames"] = strings(kind.shortNames) }
            if !kind.categories.isEmpty { resource["categories"] = strings(kind.categories) }
            if kind.isStored {
                let stored: ResourceKind =
                    registry.storedKind(qualifiedPlural: kind.storageKind.qualifiedPlural) ?? kind
                resource["storageVersionHash"] = .string(storageVersionHash(stored))
            }
            resources.append(resource)
            for part in kind.subresources {
                resources.append(subresourceJSON(kind, part))
            }
        }
        return [
            "kind": "APIResourceList", "apiVersion": "v1",
            "groupVersion": .string(groupVersion.name), "resources": .array(resources),
        ]
    }

    private static func subresourceJSON(_ kind: ResourceKind, _ part: Subresource) -> JSON {
        let shown = responseKind(kind, part)
        var json: JSON = [
            "name": .string("\(kind.plural)/\(part.rawValue)"), "singularName": "",
            "namespaced": .bool(kind.isNamespaced),
        ]
        if shown.group != kind.group {
            json["group"] = .string(shown.group)
            json["version"] = .string(shown.version)
        }
        json["kind"] = .string(shown.kind)
        json["verbs"] = strings(verbs(of: part))
        return json
    }

    // MARK: - Aggregated

    private static func aggregatedResource(_ kind: ResourceKind) -> JSON {
        var json: JSON = [
            "resource": .string(kind.plural),
            "responseKind": responseKind(kind, .none).json,
            "scope": .string(kind.isNamespaced ? "Namespaced" : "Cluster"),
            "singularResource": .string(kind.singular), "verbs": strings(kind.verbs),
        ]
        if !kind.shortNames.isEmpty { json["shortNames"] = strings(kind.shortNames) }
        if !kind.categories.isEmpty { json["categories"] = strings(kind.categories) }
        if !kind.subresources.isEmpty {
            json["subresources"] = .array(
                kind.subresources.map { part in
                    let shown = responseKind(kind, part)
                    return [
                        "subresource": .string(part.rawValue),
                        "responseKind": shown.json,
                        "verbs": strings(verbs(of: part)),
                    ]
                })
        }
        return json
    }

    // MARK: - Facts

    static func verbs(of part: Subresource) -> [String] {
        switch part {
        case .binding, .eviction, .token: ["create"]
        case .log: ["get"]
        case .exec, .attach, .portForward: ["create", "get"]
        case .proxy: ["create", "delete", "get", "patch", "update"]
        case .finalize: ["update"]
        default: ["get", "patch", "update"]
        }
    }

    static func responseKind(_ kind: ResourceKind, _ part: Subresource) -> KindName {
        switch part {
        case .scale: KindName("autoscaling", "v1", "Scale")
        case .exec: KindName("", "v1", "PodExecOptions")
        case .attach: KindName("", "v1", "PodAttachOptions")
        case .portForward: KindName("", "v1", "PodPortForwardOptions")
        case .proxy: KindName("", "v1", kind.kind + "ProxyOptions")
        case .binding: KindName("", "v1", "Binding")
        case .eviction: KindName("policy", "v1", "Eviction")
        case .token: KindName("authentication.k8s.io", "v1", "TokenRequest")
        default: KindName(kind)
        }
    }

    private static func strings(_ values: [String]) -> JSON { .array(values.map(JSON.string)) }

    /// Changes when the stored form does. Storage migrators compute the same value.
    private static func storageVersionHash(_ kind: ResourceKind) -> String {
        let text = "\(kind.group)/\(kind.version)/\(kind.kind)"
        return Base64.encode(Bytes(SHA256.hash(data: Bytes(text.utf8)).prefix(8)))
    }
}
