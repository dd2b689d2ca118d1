import Documents
import Objects
import PodRules

/// A device of a ResourceSlice.
struct OfferedDevice: Sendable {
    let driver: String
    let pool: String
    let json: JSON
    /// The slice's spec or the device itself, whichever selects the nodes.
    let placement: JSON
    /// `DRIVER/POOL/DEVICE`.
    let id: String

    init(_ json: JSON, in slice: Object) {
        driver = slice.spec["driver"]?.stringValue ?? ""
        pool = slice.spec.path("pool", "name")?.stringValue ?? ""
        self.json = json
        placement = slice.spec["perDeviceNodeSelection"] == true ? json : slice.spec
        id = "\(driver)/\(pool)/\(json["name"]?.stringValue ?? "")"
    }

    /// Whether several claims can have a share of it.
    var isShared: Bool { json["allowMultipleAllocations"] == true }

    static func serves(_ placement: JSON, _ node: NodeState) -> Bool {
        if let name: JSON = placement["nodeName"] { return name == .string(node.name) }
        return node.matches(NodeAffinity(selector: placement["nodeSelector"]))
    }

    /// The value for a name with a domain. The driver's own domain may be left out.
    func attribute(_ name: String) -> JSON? {
        if let value: JSON = json.path("attributes", name) { return value }
        guard name.hasPrefix(driver + "/") else { return nil }
        return json.path("attributes", String(name.dropFirst(driver.count + 1)))
    }

    func isTolerated(by tolerations: [JSON]) -> Bool {
        (json["taints"]?.elements ?? []).allSatisfy { taint in
            (taint["effect"] != "NoSchedule" && taint["effect"] != "NoExecute")
                || Toleration.isTolerated(taint, by: tolerations)
        }
    }

    /// How much of each capacity a request takes; nil if the device cannot give that.
    func share(for requests: JSON?) -> JSONObject? {
        let capacities: JSONObject = json["capacity"]?.objectValue ?? JSONObject()
        guard (requests?.objectValue?.keys ?? []).allSatisfy(capacities.contains) else {
            return nil
        }
        var share = JSONObject()
        for capacity in capacities {
            let whole: Quantity = Quantity(capacity.value["value"]) ?? .zero
            let policy: JSON = capacity.value["requestPolicy"] ?? .null
            let amount: Quantity? =
                Quantity(requests?[capacity.key]).map { Self.rounded($0, by: policy) }
                ?? Quantity(policy["default"]) ?? whole
            guard let amount, amount >= .zero, amount <= whole else { return nil }
            share[capacity.key] = .string(amount.canonical)
        }
        return share
    }

    /// The smallest amount that the policy allows and that covers the request.
    private static func rounded(_ request: Quantity, by policy: JSON) -> Quantity? {
        if let values: [JSON] = policy["validValues"]?.arrayValue {
            return values.compactMap { Quantity($0) }.filter { $0 >= request }.min()
        }
        guard let range: JSON = policy["validRange"] else { return request }
        let lowest: Quantity = Quantity(range["min"]) ?? .zero
        var amount: Quantity = max(request, lowest)
        if let step = Quantity(range["step"]), step > .zero {
            let excess: Int128 = (amount - lowest).nanos % step.nanos
            if excess > 0 { amount += step - Quantity(nanos: excess) }
        }
        return amount <= Quantity(range["max"]) ?? amount ? amount : nil
    }
}
