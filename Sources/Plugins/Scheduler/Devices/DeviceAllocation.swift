import Basics
import Documents
import Objects

/// Writes chosen devices as the `status.allocation` of their claim.
struct DeviceAllocation {
    let claim: Object
    let choices: [DeviceAllocator.Choice]

    func json(node: String, now: WallTime, random: inout SeededRandom) -> JSON {
        var allocation: JSON = ["devices": [:], "allocationTimestamp": .string(now.rfc3339)]
        let results: [JSON] = choices.map { Self.result($0, &random) }
        if !results.isEmpty { allocation.set(.array(results), at: "devices", "results") }
        let configuration: [JSON] = configuration
        if !configuration.isEmpty { allocation.set(.array(configuration), at: "devices", "config") }
        if let term: JSON = nodeTerm(node) {
            allocation["nodeSelector"] = ["nodeSelectorTerms": [term]]
        }
        return allocation
    }

    static func result(_ choice: DeviceAllocator.Choice, _ random: inout SeededRandom)
        -> JSON
    {
        let device: OfferedDevice = choice.device
        var result: JSON = ["request": .string(choice.option.name)]
        result["driver"] = .string(device.driver)
        result["pool"] = .string(device.pool)
        result["device"] = device.json["name"]
        if choice.option.isAdmin { result["adminAccess"] = true }
        result["tolerations"] = choice.option.json["tolerations"]
        for key in ["bindingConditions", "bindingFailureConditions"] {
            result[key] = device.json[key]
        }
        if let share: JSONObject = choice.share {
            result["shareID"] = .string(Names.uid(using: &random))
            if !share.isEmpty { result["consumedCapacity"] = .object(share) }
        }
        return result
    }

    /// That of the classes, then the claim's own, which overrides it.
    private var configuration: [JSON] {
        var entries: [JSON] = []
        var seen: Set<String> = []
        for option in choices.map(\.option) where seen.insert(option.name).inserted {
            for var entry in option.deviceClass.spec["config"]?.elements ?? [] {
                entry["source"] = "FromClass"
                entry["requests"] = [.string(option.name)]
                entries.append(entry)
            }
        }
        for var entry in claim.spec.path("devices", "config")?.elements ?? []
        where entry["requests"] == nil
            || choices.contains(where: { $0.option.isCovered(by: entry) })
        {
            entry["source"] = "FromClaim"
            entries.append(entry)
        }
        return entries
    }

    /// The nodes that reach all the devices; nil for every node.
    private func nodeTerm(_ node: String) -> JSON? {
        let name: JSON = ["key": "metadata.name", "operator": "In", "values": [.string(node)]]
        var merged: JSON = .null
        for device in choices.map(\.device) {
            let terms: [JSON] =
                device.placement.path("nodeSelector", "nodeSelectorTerms")?.elements ?? []
            guard device.placement["nodeName"] == nil, device.json["bindsToNode"] != true,
                terms.count <= 1
            else { return ["matchFields": [name]] }
            for member in terms.first?.objectValue ?? JSONObject() {
                let present: [JSON] = merged[member.key]?.elements ?? []
                let added: [JSON] = member.value.elements.filter { !present.contains($0) }
                merged[member.key] = .array(present + added)
            }
        }
        return merged.isNull ? nil : merged
    }
}
