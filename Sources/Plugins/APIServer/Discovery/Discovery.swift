import Basics
import Crypto
import Documents
import Kinds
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

    /// The versions of each group, the preferred one first. Built-in groups come in the order of
    /// the registry, and then the custom ones by name.
    private static var groups: [[GroupVersion]] {
        let served: [ResourceKind] = Kinds.served + UsageKinds.all
        let byGroup: [String: [ResourceKind]] = Dictionary(grouping: served, by: \.group)
        return distinct(Kinds.builtIn.map(\.group) + byGroup.keys.sorted()).map { group in
            let kinds: [ResourceKind] = byGroup[group] ?? []
            return distinct(kinds.map(\.version)).sorted(by: VersionOrder.precedes).map { version in
                GroupVersion(
                    group: group, version: version,
                    kinds: kinds.filter { $0.version == version }.sorted { $0.plural < $1.plural })
            }
        }
    }

    static var groupVersions: [GroupVersion] { Array(groups.joined()) }

    private static var namedGroups: [[GroupVersion]] { groups.filter { !$0[0].group.isEmpty } }

    private static func distinct(_ names: [String]) -> [String] {
        var seen: Set<String> = []
        return names.filter { seen.insert($0).inserted }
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

    /// `/apis`
    static var groupList: JSON {
        [
            "kind": "APIGroupList", "apiVersion": "v1",
            "groups": .array(namedGroups.map { groupJSON($0) }),
        ]
    }

    /// `/apis/GROUP`; nil for a group that is not served.
    static func group(_ name: String) -> JSON? {
        guard let found = namedGroups.first(where: { $0[0].group == name }) else { return nil }
        var json: JSON = ["kind": "APIGroup", "apiVersion": "v1"]
        for member in groupJSON(found).objectValue ?? JSONObject() {
            json[member.key] = member.value
        }
        return json
    }

    private static func groupJSON(_ group: [GroupVersion]) -> JSON {
        let versions: [JSON] = group.map {
            ["groupVersion": .string($0.name), "version": .string($0.version)]
        }
        return [
            "name": .string(group[0].group), "versions": .array(versions),
            "preferredVersion": versions[0],
        ]
    }

    /// `/api/v1` and `/apis/GROUP/VERSION`
    static func resourceList(_ groupVersion: GroupVersion) -> JSON {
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
                let stored: ResourceKind = Kinds.all.first { $0 == kind.storageKind } ?? kind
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

    /// `/api` (the core group) and `/apis` (all others) in one document each.
    static func aggregated(core: Bool) -> JSON {
        let items: [JSON] = groups.filter { $0[0].group.isEmpty == core }.map { group in
            let versions: [JSON] = group.map {
                [
                    "version": .string($0.version),
                    "resources": .array($0.kinds.map(aggregatedResource)), "freshness": "Current",
                ]
            }
            return ["metadata": ["name": .string(group[0].group)], "versions": .array(versions)]
        }
        return [
            "kind": "APIGroupDiscoveryList", "apiVersion": "apidiscovery.k8s.io/v2",
            "metadata": [:], "items": .array(items),
        ]
    }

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
