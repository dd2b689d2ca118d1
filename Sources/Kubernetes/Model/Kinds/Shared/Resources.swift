import Documents
import Objects

/// Classes of resource names.
enum ResourceName {
    static let compute: [String] = ["cpu", "memory", "ephemeral-storage"]
    private static let counted: Set<String> = [
        "pods", "resourcequotas", "services", "replicationcontrollers", "secrets", "configmaps",
        "persistentvolumeclaims", "services.nodeports", "services.loadbalancers",
    ]

    static func isHugePages(_ name: String) -> Bool { name.hasPrefix("hugepages-") }
    static func isExtended(_ name: String) -> Bool {
        name.hasByte("/") && name.contains("/") && !name.contains("kubernetes.io/")
    }
    /// Whether a request may be lower than its limit.
    static func allowsOvercommit(_ name: String) -> Bool { !isExtended(name) && !isHugePages(name) }
    static func isInteger(_ name: String) -> Bool {
        if compute.contains(name) { return false }
        return counted.contains(name) || (isExtended(name) && !name.hasPrefix("requests."))
    }

    static func isStandardQuota(_ name: String) -> Bool {
        counted.contains(name) || isHugePages(name) || name == "requests.storage"
            || name.hasPrefix("requests.hugepages-")
            || compute.contains { [$0, "requests.\($0)", "limits.\($0)"].contains(name) }
    }

    static func container(_ name: String) -> [String] {
        if compute.contains(name) { return [] }
        if isExtended(name), name.hasPrefix("requests.") {
            return ["must not start with 'requests.'"]
        }
        return name.contains("/") || isHugePages(name)
            ? NameRules.qualifiedName(name)
            : ["must be cpu, memory, ephemeral-storage, hugepages-SIZE or have a domain prefix"]
    }

    static func quota(_ name: String) -> [String] {
        name.contains("/") || isStandardQuota(name)
            ? NameRules.qualifiedName(name)
            : ["must be a standard resource or have a domain prefix"]
    }
}

extension ValidatedField {
    func checkAmount(of resource: String) {
        checkQuantity()
        if ResourceName.isInteger(resource), let quantity, quantity.nanos % 1_000_000_000 != 0 {
            invalid("must be an integer")
        }
    }

    func checkResourceList(_ rule: (String) -> [String]) {
        for (name, amount) in entries {
            amount.holding(text: name).check(rule)
            amount.checkAmount(of: name)
        }
    }

    /// Whether the lists name only compute resources, with 0 <= request <= limit.
    private static func areOrdinary(_ requests: JSON, _ limits: JSON) -> Bool {
        var count: Int = 0
        for name in ResourceName.compute {
            let request: Quantity? = Quantity(requests[name])
            let limit: Quantity? = Quantity(limits[name])
            let least: Quantity = request ?? .zero
            if least < .zero || limit ?? least < least { return false }
            if request != nil { count += 1 }
            if limit != nil { count += 1 }
        }
        let requestCount: Int = requests.objectValue?.count ?? 0
        return count == requestCount + (limits.objectValue?.count ?? 0)
    }

    /// The requests and limits of a container or pod.
    func checkRequirements() {
        if isEmpty { return }
        let limits: Field = self["limits"]
        let requests: Field = self["requests"]
        if Self.areOrdinary(requests.json, limits.json) { return }
        for list in [limits, requests] {
            list.checkResourceList(ResourceName.container)
            for (name, amount) in list.entries where ResourceName.isHugePages(name) {
                let page: Int64 = Quantity(String(name.dropFirst("hugepages-".count)))?.value ?? 0
                if page <= 0 || (amount.quantity?.value ?? 0) % page != 0 {
                    amount.invalid("must be a multiple of the page size")
                }
            }
        }
        for (name, request) in requests.entries {
            let mustBeEqual: Bool = !ResourceName.allowsOvercommit(name)
            guard let limit: Quantity = limits[name].quantity,
                let amount: Quantity = request.quantity
            else {
                if mustBeEqual {
                    limits.required("\(name) cannot be overcommitted and needs a limit")
                }
                continue
            }
            if mustBeEqual, amount != limit {
                requests.holding(request.json).invalid("must be equal to \(name) limit of \(limit)")
            } else if amount > limit {
                requests.holding(request.json).invalid(
                    "must be less than or equal to \(name) limit of \(limit)")
            }
        }
        let names: [String] = limits.keys + requests.keys
        if names.contains(where: ResourceName.isHugePages), !names.contains("cpu"),
            !names.contains("memory")
        {
            forbidden("huge pages need a cpu or memory request too")
        }
    }
}
