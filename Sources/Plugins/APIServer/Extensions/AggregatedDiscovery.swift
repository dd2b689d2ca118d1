import Basics
import Documents
import Kinds
import Objects
import Views

/// Adds the aggregated APIs to this server's discovery documents, from what the probes found.
struct AggregatedDiscovery {
    private struct Version {
        let name: String
        let priority: Int64
        let json: JSON
    }

    private struct Group {
        let name: String
        var priority: Int64
        var versions: [Version]
    }

    let apis: [AggregatedAPI]

    /// `local` is an APIGroupList or an APIGroupDiscoveryList.
    func groupList(_ local: JSON) -> JSON {
        let isDetailed: Bool = local["items"] != nil
        let key: String = isDetailed ? "items" : "groups"
        var groups: [Group] = (local[key] ?? .null).elements.map(Self.localGroup)
        for api in apis {
            let spec: APIRegistrationV1.APIServiceSpec = api.spec
            let index: Int = groups.firstIndex { $0.name == spec.group } ?? groups.count
            if index == groups.count {
                groups.append(Group(name: spec.group, priority: 0, versions: []))
            }
            groups[index].priority = max(groups[index].priority, spec.groupPriorityMinimum)
            groups[index].versions.removeAll { $0.name == spec.version }
            let json: JSON = Self.version(api, isDetailed: isDetailed)
            groups[index].versions.append(
                Version(name: spec.version, priority: spec.versionPriority, json: json))
        }
        let items: [JSON] = groups.sorted { $0.priority > $1.priority }.map {
            (group: Group) -> JSON in
            let ordered: [Version] = group.versions.sorted {
                $0.priority == $1.priority
                    ? VersionOrder.precedes($0.name, $1.name) : $0.priority > $1.priority
            }
            let versions: JSON = .array(ordered.map { $0.json })
            if isDetailed {
                return ["metadata": ["name": .string(group.name)], "versions": versions]
            }
            return [
                "name": .string(group.name), "versions": versions,
                "preferredVersion": ordered[0].json,
            ]
        }
        var result: JSON = local
        result[key] = .array(items)
        return result
    }

    /// Nil unless the group has an aggregated version.
    func group(atPath path: String) -> JSON? {
        guard let api = apis.first(where: { path == "/apis/" + $0.spec.group }) else { return nil }
        let all: [JSON] = groupList(Discovery.groupList)["groups"]?.elements ?? []
        var json: JSON? = all.first { $0["name"]?.stringValue == api.spec.group }
        json?["kind"] = "APIGroup"
        json?["apiVersion"] = "v1"
        return json
    }

    func openAPIIndex(_ local: JSON) -> JSON {
        var result: JSON = local
        for api in apis { result.set(api.health.withLock { $0.openAPI }, at: "paths", api.path) }
        return result
    }

    private static func localGroup(_ json: JSON) -> Group {
        let name: String = (json["metadata"] ?? json)["name"]?.stringValue ?? ""
        let isBuiltIn: Bool = Kinds.builtIn.contains { $0.group == name }
        let versions: [Version] = (json["versions"] ?? .null).elements.map {
            Version(
                name: $0["version"]?.stringValue ?? "", priority: isBuiltIn ? 15 : 100, json: $0)
        }
        return Group(name: name, priority: isBuiltIn ? 17_000 : 1000, versions: versions)
    }

    private static func version(_ api: AggregatedAPI, isDetailed: Bool) -> JSON {
        let (group, version): (String, String) = (api.spec.group, api.spec.version)
        guard isDetailed else {
            return ["groupVersion": .string("\(group)/\(version)"), "version": .string(version)]
        }
        let health: AggregatedAPI.Health = api.health.withLock { $0 }
        var resources: [String: JSON] = [:]
        var parts: [String: [JSON]] = [:]
        for entry in health.resources {
            // One value of a wrong type would make the whole document unreadable for clients.
            func text(_ key: String, or fallback: String = "") -> JSON {
                .string(entry[key]?.stringValue ?? fallback)
            }
            func texts(_ key: String) -> JSON {
                .array((entry[key] ?? .null).elements.filter { $0.stringValue != nil })
            }
            let names: [String] = (entry["name"]?.stringValue ?? "").split(
                separator: "/", maxSplits: 1
            ).map { String($0) }
            guard let name: String = names.first else { continue }
            let kind: JSON = [
                "group": text("group", or: group), "version": text("version", or: version),
                "kind": text("kind"),
            ]
            let scope: String = entry["namespaced"]?.boolValue == true ? "Namespaced" : "Cluster"
            var resource: JSON =
                resources[name] ?? ["resource": .string(name), "scope": .string(scope)]
            if names.count == 2 {
                parts[name, default: []].append([
                    "subresource": .string(names[1]), "responseKind": kind, "verbs": texts("verbs"),
                ])
            } else {
                resource["responseKind"] = kind
                resource["singularResource"] = text("singularName")
                for key in ["verbs", "shortNames", "categories"] { resource[key] = texts(key) }
            }
            resources[name] = resource
        }
        for (name, list) in parts { resources[name]?["subresources"] = .array(list) }
        let sorted: [JSON] = resources.keys.sorted().compactMap { resources[$0] }
        let freshness: String = health.condition?.isTrue == true ? "Current" : "Stale"
        return [
            "version": .string(version), "resources": .array(sorted),
            "freshness": .string(freshness),
        ]
    }
}
