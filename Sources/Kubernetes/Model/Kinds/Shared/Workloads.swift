import Documents
import Objects

/// Checks shared by the kinds that create pods from a template.
extension ValidatedField {
    func checkPodTemplate() {
        checkTemplateLabels()
        self["spec"].checkPodSpec()
        self["spec"]["ephemeralContainers"].forbid("not allowed in a pod template")
    }

    /// Kubernetes leaves `metadata` out of these paths.
    func checkTemplateLabels() {
        self["labels"].holding(self["metadata"]["labels"].json).checkLabels()
        let annotations: Field = self["annotations"].holding(self["metadata"]["annotations"].json)
        annotations.checkAnnotations()
        annotations.checkPodAnnotations(self["spec"])
    }

    /// Checks a spec's selector and that it selects the template. False if it is malformed.
    @discardableResult func checkTemplateSelector(allowsEmpty: Bool = false) -> Bool {
        let selector: Field = self["selector"]
        let before: Int = errorCount
        selector.checkSelector()
        guard errorCount == before else { return false }
        if !allowsEmpty, selector.exists, selector["matchLabels"].isEmpty,
            selector["matchExpressions"].isEmpty
        {
            selector.invalid("must not be empty")
        }
        checkTemplateMatches(selector.json)
        return true
    }

    func checkTemplateMatches(_ selector: JSON) {
        let labels: Field = self["template"]["metadata"]["labels"]
        if (try? LabelSelector(object: selector))?.matches(labels: labels.json) == false {
            labels.holding(labels.exists ? labels.json : [:]).invalid(
                "`selector` does not match template `labels`")
        }
    }

    /// A template for pods that run until they are deleted.
    func checkRunsForever() {
        self["spec"]["restartPolicy"].oneOf(["Always"])
        self["spec"]["activeDeadlineSeconds"].forbid("pods of this workload cannot have a deadline")
    }

    /// The spec of a Deployment, ReplicaSet or StatefulSet.
    func checkReplicatedSpec() {
        notNegative("replicas", "minReadySeconds")
        self["selector"].requirePresent()
        guard checkTemplateSelector() else {
            return self["selector"].invalid("invalid label selector")
        }
        self["template"].checkPodTemplate()
        self["template"].checkRunsForever()
    }

    /// A status whose numbers are all counters.
    func checkCounters(old: JSON?) {
        for key in keys { self[key].atLeast(0) }
        if let before: Int64 = old?["collisionCount"]?.intValue {
            self["collisionCount"].orZero.atLeast(before)
        }
    }

    func checkReplicaStatus(old: JSON?) {
        checkCounters(old: old)
        let parts: [Field] = members([
            "updatedReplicas", "readyReplicas", "availableReplicas", "fullyLabeledReplicas",
            "currentReplicas",
        ])
        for part in parts where part.number > self["replicas"].number {
            part.invalid("cannot be greater than status.replicas")
        }
        if self["availableReplicas"].number > self["readyReplicas"].number {
            self["availableReplicas"].invalid("cannot be greater than status.readyReplicas")
        }
    }
}
