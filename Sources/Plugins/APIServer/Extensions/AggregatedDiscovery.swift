import Basics
import Documents
import Views

/// Adds the aggregated APIs to this server's discovery documents, from what the probes found.
struct AggregatedDiscovery: Sendable, Equatable {
    /// What the documents show of one API.
    struct API: Sendable, Equatable {
        let group: String
        let version: String
        let groupPriority: Int64
        let versionPriority: Int64
        let isCurrent: Bool
        let resources: [JSON]
        let openAPI: JSON?

        init(_ api: AggregatedAPI) {
            let health: AggregatedAPI.Health = api.health.withLock { $0 }
            (group, groupPriority) = (api.spec.group, api.spec.groupPriorityMinimum)
            (version, versionPriority) = (api.spec.version, api.spec.versionPriority)
            (resources, openAPI) = (health.resources, health.openAPI)
            isCurrent = health.condition?.isTrue == true
        }
    }

    let apis: [API]

    /// The local groups and the aggregated ones, by priority.
    func order(_ local: [String]) -> [String] {
        if apis.isEmpty { return local }
        var groups: [(name: String, priority: Int64)] = local.map {
            ($0, ServedGroups.builtIn.contains($0) ? 17_000 : 1000)
        }
        for api in apis {
            let index: Int = groups.firstIndex { $0.name == api.group } ?? groups.count
            if index == groups.count { groups.append((api.group, 0)) }
            groups[index].priority = max(groups[index].priority, api.groupPriority)
        }
        return groups.sorted { $0.priority > $1.priority }.map { $0.name }
    }

    /// A group's versions by priority. An aggregated one replaces the local one of its name.
    func versions(of group: String, local: [JSON], isDetailed: Bool) -> [JSON] {
        let priority: Int64 = ServedGroups.builtIn.contains(group) ? 15 : 100
        var versions: [(name: String, priority: Int64, json: JSON)] = local.map {
            ($0["version"]?.stringValue ?? "", priority, $0)
        }
        for api in apis where api.group == group && !group.isEmpty {
            versions.removeAll { $0.name == api.version }
            versions.append(
                (api.version, api.versionPriority, Self.version(api, isDetailed: isDetailed)))
        }
        versions.sort {
            $0.priority == $1.priority
                ? VersionOrder.precedes($0.name, $1.name) : $0.priority > $1.priority
        }
        return versions.map { $0.json }
    }

    func openAPIIndex(_ local: JSON) -> JSON {
        var result: JSON = local
        for api in apis { result.set(api.openAPI, at: "paths", "apis/\(api.group)/\(api.version)") }
        return result
    }

    private static func version(_ api: API, isDetailed: Bool) -> JSON {
        let (group, version): (String, String) = (api.group, api.version)
        guard isDetailed else {
            return ["groupVersion": .string("\(group)/\(version)"), "version": .string(version)]
        }
        var resources: [String: JSON] = [:]
        var parts: [String: [JSON]] = [:]
        for entry in api.resources {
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
        let freshness: String = api.isCurrent ? "Current" : "Stale"
        return [
            "version": .string(version), "resources": .array(sorted),
            "freshness": .string(freshness),
        ]
    }
}
