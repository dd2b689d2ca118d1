import Documents
import Objects

// What a Job shares with the job template of a CronJob.

extension Defaults {
    static func applyJobTemplateSpec(_ spec: inout JSON) {
        spec.update("template", applyPodTemplate)
        spec.updatePresent("podFailurePolicy") {
            $0.updateEach("rules") {
                $0.updateEach("onPodConditions") { set(&$0, "status", "True") }
            }
        }
    }
}

extension ValidatedField {
    func checkJobSpec() {
        notNegative(
            "parallelism", "completions", "activeDeadlineSeconds", "backoffLimit",
            "ttlSecondsAfterFinished", "backoffLimitPerIndex", "maxFailedIndexes")
        self["managedBy"].present?.require(TextRules.domainPrefixedPath)
        self["managedBy"].atMost(bytes: 63)
        self["completionMode"].oneOf(["Indexed", "NonIndexed"])
        if self["maxFailedIndexes"].exists { self["backoffLimitPerIndex"].requirePresent() }
        if self["completionMode"].text == "Indexed" {
            checkIndexedJob()
        } else {
            let indexed: [String] =
                self["completionMode"].exists && self["completionMode"].text != "NonIndexed"
                ? [] : ["backoffLimitPerIndex", "maxFailedIndexes"]
            for field in members(indexed + ["successPolicy"]) {
                field.invalid("needs completionMode: Indexed")
            }
        }
        let hasPolicy: Bool = self["podFailurePolicy"].exists
        if hasPolicy { checkFailurePolicy() }
        self["podReplacementPolicy"].oneOf(
            hasPolicy ? ["Failed"] : ["Failed", "TerminatingOrFailed"])
        self["template"].checkPodTemplate()
        let restart: Field = self["template"]["spec"]["restartPolicy"]
        if restart.text == "Always" { restart.required("must be OnFailure or Never") }
        if hasPolicy, restart.text == "OnFailure" {
            restart.invalid("podFailurePolicy needs Never")
        }
    }

    /// The limits keep the lists of indexes in the status small enough to store.
    private func checkIndexedJob() {
        self["parallelism"].within(0...100_000)
        guard let completions: Int64 = self["completions"].requirePresent()?.number else { return }
        if self["maxFailedIndexes"].number > min(completions, 100_000) {
            self["maxFailedIndexes"].present?.invalid("must not exceed completions or 100000")
        }
        if completions > 100_000, self["backoffLimitPerIndex"].exists {
            self["maxFailedIndexes"].requirePresent()?.within(0...10_000)
            self["parallelism"].within(0...10_000)
        }
        guard let rules: Field = self["successPolicy"].present?["rules"] else { return }
        rules.require()
        rules.atMost(items: 20)
        for rule in rules.items {
            if rule.isEmpty { rule.required("needs succeededIndexes or succeededCount") }
            rule["succeededIndexes"].atMost(bytes: 65536)
            let available: Int64 =
                rule["succeededIndexes"].present?.checkIndexes(below: completions) ?? completions
            rule["succeededCount"].within(0...max(0, available))
        }
    }

    /// Checks a text such as `1,3-5` and returns the number of indexes.
    @discardableResult func checkIndexes(below end: Int64) -> Int64 {

        guard !isEmpty else { return 0 }
        var previous: Int64 = -1
        var total: Int64 = 0
        for interval in text.split(separator: ",", omittingEmptySubsequences: false) {
            let bounds: [Int64] = interval.split(separator: "-", omittingEmptySubsequences: false)
                .map { Int64($0) ?? -1 }
            guard let first: Int64 = bounds.first, let last: Int64 = bounds.last,
                bounds.count == 1 || (bounds.count == 2 && first < last), first > previous,
                last < end
            else {
                invalid("must be increasing indexes and ranges below \(end), such as 1,3-5")
                return 0
            }
            total += last - first + 1
            previous = last
        }
        return total
    }

    private func checkFailurePolicy() {
        let rules: Field = self["podFailurePolicy"]["rules"]
        let containers: Set<String> = Set(
            self["template"]["spec"].allContainers.map { $0["name"].text })
        rules.atMost(items: 20)
        for rule in rules.items {
            rule["action"].requireOneOf(["Count", "FailIndex", "FailJob", "Ignore"])
            if rule["action"].text == "FailIndex", !self["backoffLimitPerIndex"].exists {
                rule["action"].invalid("needs backoffLimitPerIndex")
            }
            if rule["onExitCodes"].exists != rule["onPodConditions"].isEmpty {
                rule.invalid("needs either onExitCodes or onPodConditions")
            }
            rule["onExitCodes"].present?.checkExitCodes(containers: containers)
            rule["onPodConditions"].atMost(items: 20)
            for pattern in rule["onPodConditions"].items {
                pattern["type"].check(NameRules.qualifiedName)
                pattern["status"].requireOneOf(["False", "True", "Unknown"])
            }
        }
    }

    private func checkExitCodes(containers: Set<String>) {
        self["operator"].requireOneOf(["In", "NotIn"])
        if !containers.contains(self["containerName"].text) {
            self["containerName"].present?.invalid("is not a container of the template")
        }
        let values: Field = self["values"]
        let codes: [Int64] = values.items.map(\.number)
        if codes.isEmpty || codes != codes.sorted() {
            values.invalid("must list exit codes in increasing order")
        }
        values.atMost(items: 255)
        var seen = SeenValues()
        for code in values.items {
            code.unique(in: &seen)
            if code.number == 0, self["operator"].text == "In" {
                code.invalid("0 is not a failure")
            }
        }
    }
}
