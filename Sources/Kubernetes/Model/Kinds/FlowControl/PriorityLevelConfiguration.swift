import Basics
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let priorityLevelConfiguration: ResourceKind = ResourceKind(
        group: "flowcontrol.apiserver.k8s.io", version: "v1", kind: "PriorityLevelConfiguration",
        plural: "prioritylevelconfigurations", isNamespaced: false, subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.defaults = { $0.updatePresent("spec", applyDefaults) }
        rules.validate = validate
        rules.validateStatus = { level, _ in level["status"]["conditions"].checkConditionTypes() }
        rules.validateUpdate = { $0.keepSpec(of: ["catch-all"], $1.old) }
        rules.table = TablePrinter(columns)
    }
}

private func applyDefaults(_ spec: inout JSON) {
    spec.updatePresent("exempt") { $0.fill(["nominalConcurrencyShares": 0, "lendablePercent": 0]) }
    spec.updatePresent("limited") { limited in
        limited.fill(["nominalConcurrencyShares": 30, "lendablePercent": 0])
        limited.updatePresent("limitResponse") {
            $0.updatePresent("queuing") {
                $0.fillZeros(["queues": 64, "handSize": 8, "queueLengthLimit": 50])
            }
        }
    }
}

private func validate(_ level: Field) {
    let spec: Field = level["spec"]
    let type: Field = spec["type"]
    if (type.text == "Exempt") != (level["metadata"]["name"].text == "exempt") {
        type.invalid("exactly the level named exempt has the type Exempt")
    }
    for shares in spec.members(["exempt", "limited"]) {
        shares.notNegative("nominalConcurrencyShares", "borrowingLimitPercent")
        shares["lendablePercent"].within(0...100)
    }
    switch type.text {
    case "Exempt": spec["limited"].forbid("needs type Limited")
    case "Limited":
        spec["exempt"].forbid("needs type Exempt")
        if let limited: Field = spec["limited"].requirePresent() {
            validateResponse(limited["limitResponse"])
        }
    default: type.unsupported(["Exempt", "Limited"])
    }
}

private func validateResponse(_ response: Field) {
    response["type"].orEmpty.oneOf(["Queue", "Reject"])
    if response["type"].text == "Reject" { response["queuing"].forbid("needs type Queue") }
    guard response["type"].text == "Queue",
        let queuing: Field = response["queuing"].requirePresent()
    else { return }
    queuing["queueLengthLimit"].atLeast(1)
    queuing["queues"].within(1...10_000_000)
    let queues: Int64 = max(1, queuing["queues"].number)
    // A hand of queues is drawn from 60 bits of a hash.
    let drawable: Int = sequence(first: queues) { $0.saturatingMultiply(queues) }.prefix(60).count {
        $0 <= 1 << 60
    }
    queuing["handSize"].within(1...max(1, min(queues, Int64(drawable))))
}

private let columns: [Column<JSON>] = [
    .name, .value("Type", "Limited or Exempt.", at: "spec", "type"),
    .value(
        "NominalConcurrencyShares", "Its share of the server.", at: "spec", "limited",
        "nominalConcurrencyShares", absent: "<none>"),
    queuing("Queues", "Number of queues.", "queues"),
    queuing("HandSize", "Queues that one flow may use.", "handSize"),
    queuing("QueueLengthLimit", "Requests that may wait in a queue.", "queueLengthLimit"), .age,
]

private func queuing(_ name: String, _ description: String, _ key: String) -> Column<JSON> {
    .value(
        name, description, at: "spec", "limited", "limitResponse", "queuing", key, absent: "<none>")
}
