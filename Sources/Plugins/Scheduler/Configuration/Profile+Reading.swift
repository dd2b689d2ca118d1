import Documents
import Views

extension Profile {
    private static let fixedPoints: [String] = [
        "preEnqueue", "queueSort", "preFilter", "preScore", "reserve", "permit", "preBind", "bind",
        "postBind",
    ]
    private static let unimplemented: [PluginName] = [.nodeDeclaredFeatures]
    private static let essential: [PluginName] = [.schedulingGates, .prioritySort, .defaultBinder]

    mutating func read(_ entry: Setting, _ warnings: inout [String]) throws {
        try entry.allow(["schedulerName", "percentageOfNodesToScore", "plugins", "pluginConfig"])
        percentageOfNodes = try entry["percentageOfNodesToScore"].number(
            0...100, or: percentageOfNodes)
        var configured: Set<PluginName> = []
        for item in try entry["pluginConfig"].items(["name", "args"]) {
            let name: PluginName = try Self.plugin(item)
            guard configured.insert(name).inserted else {
                throw item["name"].error("is listed twice")
            }
            try configure(name, item["args"], &warnings)
        }
        let points: Setting = entry["plugins"]
        try points.allow(["multiPoint", "filter", "postFilter", "score"] + Self.fixedPoints)
        let all: [PluginName: Int] = try select(points, "multiPoint", from: weights, &warnings)
        filters = Set(try select(points, "filter", from: all, &warnings).keys)
        weights = try select(points, "score", from: all, &warnings)
        if try select(points, "postFilter", from: all, &warnings)[.defaultPreemption] == nil {
            preemption = nil
        }
        for name in Self.essential where all[name] == nil {
            warnings.append("\(points.path): \(name.rawValue) is always enabled")
        }
        for point in Self.fixedPoints
        where try select(points, point, from: all, &warnings).keys != all.keys {
            warnings.append("\(points[point].path): has no effect; use filter, score or multiPoint")
        }
    }

    private static func plugin(_ item: Setting) throws -> PluginName {
        let text: String = try item["name"].text()
        if let name = PluginName(rawValue: text) { return name }
        let known: String = PluginName.allCases.map(\.rawValue).joined(separator: ", ")
        throw item["name"].error("unknown plugin \"\(text)\"; choose from \(known)")
    }

    /// The plugins of an extension point, with their weights.
    private func select(
        _ points: Setting, _ point: String, from inherited: [PluginName: Int],
        _ warnings: inout [String]
    ) throws -> [PluginName: Int] {
        try points[point].allow(["enabled", "disabled"])
        var result: [PluginName: Int] = inherited
        for item in try points[point]["disabled"].items(["name", "weight"]) {
            if item["name"].json == "*" {
                result = [:]
            } else {
                result[try Self.plugin(item)] = nil
            }
        }
        for item in try points[point]["enabled"].items(["name", "weight"]) {
            let name: PluginName = try Self.plugin(item)
            if Self.unimplemented.contains(name) || (point == "score" && name == .volumeBinding) {
                warnings.append("\(item.path): \(name.rawValue) has no effect")
            } else if !extends(name, point) {
                throw item["name"].error("\(name.rawValue) is not a \(point) plugin")
            }
            result[name] = max(
                1, try item["weight"].number(0...SchedulerConfiguration.numberMax, or: 1))
        }
        return result
    }

    private func extends(_ name: PluginName, _ point: String) -> Bool {
        let otherFilters: [PluginName] = [
            .nodeName, .volumeBinding, .volumeZone, .volumeRestrictions, .nodeVolumeLimits,
            .dynamicResources,
        ]
        switch point {
        case "filter":
            return plugins[name] is any FilterPlugin || plugins[name] is any DomainPlugin
                || otherFilters.contains(name)
        case "score": return plugins[name] is any ScorePlugin || name == .dynamicResources
        case "postFilter": return name == .defaultPreemption || name == .dynamicResources
        default: return true
        }
    }

    private mutating func configure(_ name: PluginName, _ args: Setting, _ warnings: inout [String])
        throws
    {
        func allow(_ keys: String...) throws { try args.allow(keys + ["apiVersion", "kind"]) }
        switch name {
        case .nodeResourcesFit:
            try allow("ignoredResources", "ignoredResourceGroups", "scoringStrategy")
            var fit = plugins[name] as? NodeResourcesFit ?? NodeResourcesFit()
            fit.ignored += try args["ignoredResources"].texts()
            fit.ignoredGroups = try args["ignoredResourceGroups"].texts()
            fit.shape = try args["scoringStrategy"].shape()
            fit.resources = try args["scoringStrategy"]["resources"].resources(weightMax: 100)
            plugins[name] = fit
        case .balancedAllocation:
            try allow("resources")
            plugins[name] = BalancedAllocation(
                resources: try args["resources"].resources(weightMax: 1))
        case .interPodAffinity:
            try allow("hardPodAffinityWeight", "ignorePreferredTermsOfExistingPods")
            plugins[name] = InterPodAffinity(
                hardWeight: try args["hardPodAffinityWeight"].number(0...100, or: 1),
                ignoresOthersPreferences: try args["ignorePreferredTermsOfExistingPods"].flag())
        case .nodeAffinity:
            try allow("addedAffinity")
            plugins[name] = NodeAffinityPlugin(added: try args["addedAffinity"].nodeAffinity())
        case .podTopologySpread:
            try allow("defaultConstraints", "defaultingType")
            let constraints: [JSON] = try args["defaultConstraints"].spreadConstraints()
            if try args["defaultingType"].choice(["System", "List"], or: "System") == "List" {
                plugins[name] = PodTopologySpread(defaults: constraints)
            } else if !constraints.isEmpty {
                throw args["defaultingType"].error("must be List to use defaultConstraints")
            }
        case .defaultPreemption:
            try allow("minCandidateNodesPercentage", "minCandidateNodesAbsolute")
            let counts: ClosedRange<Int> = 0...SchedulerConfiguration.numberMax
            preemption = DefaultPreemption(
                candidatesPercentage: try args["minCandidateNodesPercentage"].number(
                    0...100, or: 10),
                candidatesMin: try args["minCandidateNodesAbsolute"].number(counts, or: 100))
        default: warnings.append("\(args.path): has no effect on \(name.rawValue)")
        }
    }
}

extension Setting {
    fileprivate func resources(weightMax: Int) throws -> [WeightedResource] {
        let listed: [WeightedResource] = try items(["name", "weight"]).map {
            let weight: Int = try $0["weight"].number(0...weightMax, or: 1)
            return WeightedResource(try $0["name"].text(), weight: max(1, weight))
        }
        return listed.isEmpty ? WeightedResource.standard : listed
    }

    fileprivate func shape() throws -> [NodeResourcesFit.Point] {
        try allow(["type", "resources", "requestedToCapacityRatio"])
        let types: [String] = ["LeastAllocated", "MostAllocated", "RequestedToCapacityRatio"]
        let type: String = try self["type"].choice(types, or: "LeastAllocated")
        let ratio: Setting = self["requestedToCapacityRatio"]
        guard type == "RequestedToCapacityRatio" else {
            if ratio.exists { throw ratio.error("does not apply to the type \(type)") }
            return type == "MostAllocated" ? [(0, 0), (100, 100)] : NodeResourcesFit().shape
        }
        try ratio.allow(["shape"])
        var points: [NodeResourcesFit.Point] = []
        for item in try ratio["shape"].items(["utilization", "score"]) {
            let utilization = Double(try item["utilization"].number(0...100, or: 0))
            guard utilization > points.last?.utilization ?? -1 else {
                throw item["utilization"].error("must be greater than the previous one")
            }
            points.append((utilization, Double(try item["score"].number(0...10, or: 0) * 10)))
        }
        guard !points.isEmpty else { throw ratio["shape"].error("is required") }
        return points
    }

    fileprivate func spreadConstraints() throws -> [JSON] {
        let policies: [String] = ["nodeAffinityPolicy", "nodeTaintsPolicy"]
        for item in try items(
            ["maxSkew", "topologyKey", "whenUnsatisfiable", "minDomains"] + policies)
        {
            try item["maxSkew"].number(1...SchedulerConfiguration.numberMax)
            try item["minDomains"].number(1...SchedulerConfiguration.numberMax, or: 1)
            _ = try item["topologyKey"].text()
            try item["whenUnsatisfiable"].choice(["DoNotSchedule", "ScheduleAnyway"])
            for key in policies { try item[key].choice(["Honor", "Ignore"], or: "Honor") }
        }
        return json.elements
    }

    fileprivate func nodeAffinity() throws -> CoreV1.NodeAffinity {
        let required: String = "requiredDuringSchedulingIgnoredDuringExecution"
        let preferred: String = "preferredDuringSchedulingIgnoredDuringExecution"
        try allow([required, preferred])
        try self[required].allow(["nodeSelectorTerms"])
        var terms: [Setting] = try self[required]["nodeSelectorTerms"].items()
        for item in try self[preferred].items(["weight", "preference"]) {
            try item["weight"].number(1...100)
            terms.append(item["preference"])
        }
        let lists: [String] = ["matchExpressions", "matchFields"]
        for term in terms {
            try term.allow(lists)
            for item in try lists.flatMap({ try term[$0].items(["key", "operator", "values"]) }) {
                _ = try (item["key"].text(), item["values"].items().map { try $0.text(or: "") })
                try item["operator"].choice(["In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"])
            }
        }
        return CoreV1.NodeAffinity(json)
    }
}
