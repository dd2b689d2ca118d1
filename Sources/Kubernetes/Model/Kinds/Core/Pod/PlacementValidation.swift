import Documents
import Objects

extension ValidatedField {
    static let requiredTerms: String = "requiredDuringSchedulingIgnoredDuringExecution"
    static let preferredTerms: String = "preferredDuringSchedulingIgnoredDuringExecution"
    static let taintEffects: [String] = ["NoSchedule", "PreferNoSchedule", "NoExecute"]

    /// The fields of a pod spec that the scheduler reads.
    func checkPlacement() {
        self["nodeSelector"].checkLabels()
        self["tolerations"].checkTolerations()
        self["topologySpreadConstraints"].checkSpreadConstraints()
        var gates = SeenValues()
        for gate in self["schedulingGates"].items {
            gate.holding(gate["name"].json).check(NameRules.qualifiedName)
            gate.unique(in: &gates)
        }
        guard let affinity: Field = self["affinity"].present else { return }
        affinity["nodeAffinity"][Self.requiredTerms].present?.checkNodeSelector()
        for term in affinity["nodeAffinity"][Self.preferredTerms].items {
            term["weight"].orZero.within(1...100)
            term["preference"].checkNodeTerm(checksValues: false)
        }
        for rules in affinity.members(["podAffinity", "podAntiAffinity"]) {
            for term in rules[Self.requiredTerms].items { term.checkPodTerm() }
            for term in rules[Self.preferredTerms].items {
                term["weight"].orZero.within(1...100)
                term["podAffinityTerm"].checkPodTerm()
            }
        }
    }

    func checkNodeSelector() {
        self["nodeSelectorTerms"].require()
        for term in self["nodeSelectorTerms"].items { term.checkNodeTerm(checksValues: true) }
    }

    private func checkNodeTerm(checksValues: Bool) {
        for expression in self["matchExpressions"].items {
            let values: Field = expression["values"]
            switch expression["operator"].text {
            case "In", "NotIn": values.require()
            case "Exists", "DoesNotExist": values.forbid("this operator takes no values")
            case "Gt", "Lt": if values.count != 1 { values.required("needs exactly one value") }
            default: expression["operator"].invalid("not a valid selector operator")
            }
            expression["key"].check(NameRules.qualifiedName)
            for value in values.items where checksValues { value.check(NameRules.labelValue) }
        }
        for expression in self["matchFields"].items {
            if !["In", "NotIn"].contains(expression["operator"].text) {
                expression["operator"].invalid("must be In or NotIn")
            } else if expression["values"].count != 1 {
                expression["values"].required("needs exactly one value")
            }
            if expression["key"].text != "metadata.name" {
                expression["key"].invalid("must be metadata.name")
            }
            for value in expression["values"].items { value.check(NameRules.dnsSubdomain) }
        }
    }

    private func checkPodTerm() {
        self["labelSelector"].checkSelector()
        self["namespaceSelector"].checkSelector()
        for name in self["namespaces"].texts {
            self["namespace"].holding(text: name).check(NameRules.dnsLabel)
        }
        self["topologyKey"].require()
        self["topologyKey"].check(NameRules.qualifiedName)
        checkLabelKeys()
    }

    private func checkLabelKeys() {
        for list in members(["matchLabelKeys", "mismatchLabelKeys"]) {
            if !self["labelSelector"].exists { list.forbidden("needs a labelSelector") }
            for key in list.items { key.check(NameRules.qualifiedName) }
        }
        let mismatched: Set<String> = Set(self["mismatchLabelKeys"].texts)
        for key in self["matchLabelKeys"].items where mismatched.contains(key.text) {
            key.invalid("is also in mismatchLabelKeys")
        }
    }

    private func checkSpreadConstraints() {
        var seen = SeenValues()
        for constraint in items.reversed() {
            let action: Field = constraint["whenUnsatisfiable"]
            constraint["maxSkew"].orZero.atLeast(1)
            constraint["topologyKey"].require()
            action.orEmpty.oneOf(["DoNotSchedule", "ScheduleAnyway"])
            constraint["{topologyKey, whenUnsatisfiable}"].holding([
                constraint["topologyKey"].json, action.json,
            ]).unique(in: &seen)
            constraint["minDomains"].atLeast(1)
            if action.text != "DoNotSchedule" {
                constraint["minDomains"].present?.invalid("needs whenUnsatisfiable: DoNotSchedule")
            }
            for key in ["nodeAffinityPolicy", "nodeTaintsPolicy"] {
                constraint[key].oneOf(["Honor", "Ignore"])
            }
            constraint["labelSelector"].checkSelector()
            constraint.checkLabelKeys()
        }
    }

    func checkTolerations() {
        for toleration in items where !PodAdditions.tolerations.contains(toleration.json) {
            let relation: Field = toleration["operator"]
            let value: Field = relation.holding(toleration["value"].json)
            let effect: Field = toleration["effect"]
            toleration["key"].optional(NameRules.qualifiedName)
            if toleration["key"].isEmpty, relation.text != "Exists" {
                relation.orEmpty.invalid("must be Exists when `key` is empty")
            }
            if toleration["tolerationSeconds"].exists, effect.text != "NoExecute" {
                effect.orEmpty.invalid("effect must be 'NoExecute' when `tolerationSeconds` is set")
            }
            switch relation.text {
            case "", "Equal": value.check(NameRules.labelValue)
            case "Exists":
                if !value.isEmpty {
                    value.invalid("value must be empty when `operator` is 'Exists'")
                }
            default: relation.unsupported(["Equal", "Exists"])
            }
            if !effect.isEmpty { effect.oneOf(Self.taintEffects) }
        }
    }
}
