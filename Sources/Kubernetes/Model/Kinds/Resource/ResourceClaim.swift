import CEL
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let resourceClaim: ResourceKind = ResourceKind(
        group: "resource.k8s.io", version: "v1", kind: "ResourceClaim", plural: "resourceclaims",
        subresources: [.status]
    ) { rules in
        rules.returnsDeletedObject = true
        rules.defaults = { $0.updatePresent("spec", Defaults.applyDeviceClaim) }
        rules.validate = { $0["spec"].checkDeviceClaim() }
        rules.validateUpdate = { $0.immutable(["spec"], $1.old) }
        rules.prepareUpdate = { claim, update in
            // Whoever frees the devices need not know what their drivers have reported.
            guard update.old.path("status", "allocation") != nil,
                claim.path("status", "allocation") == nil
            else { return }
            claim.updatePresent("status") { $0["devices"] = nil }
        }
        rules.validateStatus = validateStatus
        rules.table = TablePrinter([
            Column<JSON>.name, .text("State", "Progress of the allocation.", state), .age,
        ])
    }
}

extension Defaults {
    static func applyDeviceClaim(_ spec: inout JSON) {
        func apply(_ request: inout JSON) {
            request.fill(["allocationMode": "ExactCount"])
            if request["allocationMode"] == "ExactCount" { request.fillZeros(["count": 1]) }
            request.updateEach("tolerations") { $0.fill(["operator": "Equal"]) }
        }
        spec.updatePresent("devices") { devices in
            devices.updateEach("requests") { request in
                request.updatePresent("exactly", apply)
                request.updateEach("firstAvailable", apply)
            }
        }
    }
}

extension ValidatedField {
    func checkDeviceClaim() {
        let devices: Field = self["devices"]
        for list in devices.members(["requests", "constraints"]) { list.atMost(items: 32) }
        var names = SeenValues()
        let patterns: PatternPool = .forDeviceSelectors()
        for request in devices["requests"].items {
            request["name"].check(NameRules.dnsLabel)
            request["name"].unique(in: &names)
            let forms: Int = request.members(["exactly", "firstAvailable"]).count
            if forms == 0 { request.required("needs exactly or firstAvailable") }
            if forms > 1 { request.invalid("exactly and firstAvailable exclude each other") }
            request["exactly"].present?.checkDeviceRequest(patterns)
            request["firstAvailable"].atMost(items: 8)
            var options = SeenValues()
            for option in request["firstAvailable"].items {
                option["name"].check(NameRules.dnsLabel)
                option["name"].unique(in: &options)
                names.insert(.string("\(request["name"].text)/\(option["name"].text)"))
                option.checkDeviceRequest(patterns)
            }
        }
        devices["config"].checkDeviceConfigurations()
        for constraint in devices["constraints"].items {
            let attributes: [Field] = constraint.members(["matchAttribute", "distinctAttribute"])
            if attributes.isEmpty {
                constraint.required("needs matchAttribute or distinctAttribute")
            }
            for attribute in attributes { attribute.checkAttributeName(needsDomain: true) }
        }
        for item in devices["constraints"].items + devices["config"].items {
            var seen = SeenValues()
            for name in item["requests"].items {
                name.unique(in: &seen)
                if !names.contains(name.json) { name.invalid("is not a request of this claim") }
            }
        }
    }

    private func checkDeviceRequest(_ patterns: PatternPool) {
        self["deviceClassName"].require(NameRules.dnsSubdomain)
        self["selectors"].checkDeviceSelectors(patterns)
        self["allocationMode"].oneOf(["All", "ExactCount"])
        self["count"].atLeast(1)
        if self["allocationMode"].text == "All" {
            self["count"].present?.invalid("needs allocationMode: ExactCount")
        }
        for toleration in self["tolerations"].items {
            toleration["key"].optional(NameRules.qualifiedName)
            toleration["operator"].oneOf(["Equal", "Exists"])
            toleration["value"].optional {
                toleration["operator"].text == "Exists"
                    ? ["must be empty for Exists"] : NameRules.labelValue($0)
            }
            toleration["effect"].oneOf(["NoExecute", "NoSchedule", "None"])
        }
    }
}

private func validateStatus(_ claim: Field, _ update: KindRules.Update) {
    let allocation: Field = claim["status"]["allocation"]
    let consumers: Field = claim["status"]["reservedFor"]
    consumers.atMost(items: 256)
    var uids = SeenValues()
    for consumer in consumers.items {
        consumer.requireAll("resource", "name", "uid")
        consumer["uid"].unique(in: &uids)
    }
    validateDeviceStatuses(claim["status"])
    guard allocation.exists else { return consumers.forbid("needs an allocation") }
    if let old: JSON = update.old.path("status", "allocation") { allocation.immutable(old) }
    allocation["nodeSelector"].present?.checkNodeSelector()
    let requests: Set<String> = Set(
        claim["spec"]["devices"]["requests"].items.map { $0["name"].text })
    for result in allocation["devices"]["results"].items {
        if !requests.contains(String(result["request"].text.prefix { $0 != "/" })) {
            result["request"].invalid("is not a request of this claim")
        }
        result["driver"].checkDriverName()
        result["pool"].checkPoolName()
        result["device"].check(NameRules.dnsLabel)
    }
}

private func validateDeviceStatuses(_ status: Field) {
    func identity(_ device: Field) -> JSON {
        .array(["driver", "pool", "device", "shareID"].map { .string(device[$0].text) })
    }
    let allocated = Set(status["allocation"]["devices"]["results"].items.map(identity))
    var seen = SeenValues()
    for device in status["devices"].items {
        let name: Field = device.holding(identity(device))
        name.unique(in: &seen)
        if !allocated.contains(name.json) {
            name.invalid("must be an allocated device in the claim")
        }
        device["conditions"].atMost(items: 8)
        device["conditions"].checkConditions()
        if device["data"].json.bytes().count > 10240 { device["data"].tooLong(10240) }
        device["networkData"]["interfaceName"].atMost(bytes: 256)
        device["networkData"]["hardwareAddress"].atMost(bytes: 128)
        device["networkData"]["ips"].atMost(items: 16)
    }
}

private func state(_ claim: JSON) -> String {
    var states: [String] = claim.path("metadata", "deletionTimestamp") == nil ? [] : ["deleted"]
    if claim.path("status", "allocation") != nil { states.append("allocated") }
    if !claim.items(at: "status", "reservedFor").isEmpty { states.append("reserved") }
    return states.cell(empty: "pending")
}
