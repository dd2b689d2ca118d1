import Basics
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let job: ResourceKind = ResourceKind(
        group: "batch", version: "v1", kind: "Job", plural: "jobs", categories: ["all"],
        subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.orphansByDefault = true
        rules.defaults = applyDefaults
        rules.prepareCreate = { job, _ in generateSelector(&job) }
        rules.validate = validate
        rules.validateUpdate = validateUpdate
        rules.validateStatus = validateStatus
        rules.warnAboutPodSpec(at: "spec", "template", "spec")
        rules.selectableFields = [
            SelectableField("status.successful", paths: ["status.succeeded"], absent: "0")
        ]
        rules.table = TablePrinter([
            Column<BatchV1.Job>.name, .text("Status", "State of the job.", state),
            .text("Completions", "Succeeded and desired pods.", completions),
            Column(TableColumn("Duration", "How long the job has run."), cell: duration), .age,
            .containers, .images, .selector,
        ])
    }
}

private let uidLabel: String = "batch.kubernetes.io/controller-uid"

private func applyDefaults(_ job: inout JSON) {
    let labels: JSON? = job.path("spec", "template", "metadata", "labels")
    job.updatePresent("metadata") { $0["labels"] = $0["labels"] ?? labels }
    job.update("spec") { spec in
        if spec["parallelism"] == nil { spec.fill(["completions": 1, "parallelism": 1]) }
        spec.fill(["completionMode": "NonIndexed", "suspend": false, "manualSelector": false])
        spec.fill(["backoffLimit": spec["backoffLimitPerIndex"] == nil ? 6 : 2_147_483_647])
        spec.fill([
            "podReplacementPolicy": spec["podFailurePolicy"] == nil
                ? "TerminatingOrFailed" : "Failed"
        ])
        Defaults.applyJobTemplateSpec(&spec)
    }
}

private func generatedLabels(_ job: JSON) -> JSON {
    let name: JSON = .string(job.text(at: "metadata", "name"))
    let uid: JSON = .string(job.text(at: "metadata", "uid"))
    return [
        uidLabel: uid, "batch.kubernetes.io/job-name": name, "controller-uid": uid,
        "job-name": name,
    ]
}

/// The job's UID keeps its pods apart from those of other jobs.
private func generateSelector(_ job: inout JSON) {
    guard job.path("spec", "manualSelector") != true else { return }
    let labels: JSON = generatedLabels(job)
    if job.path("metadata", "labels") == job.path("spec", "template", "metadata", "labels") {
        job.update("metadata") { $0.fill("labels", from: labels) }
    }
    job.update("spec") { spec in
        spec.update("template") { $0.update("metadata") { $0.fill("labels", from: labels) } }
        spec.update("selector") { $0.fill("matchLabels", from: [uidLabel: labels[uidLabel] ?? ""]) }
    }
}

private func validate(_ job: Field) {
    let spec: Field = job["spec"]
    spec.checkJobSpec()
    spec["selector"].requirePresent()
    let isWellFormed: Bool = spec.checkTemplateSelector(allowsEmpty: true)
    if spec["completionMode"].text == "Indexed", spec["completions"].number > 0 {
        let host: String = "\(job["metadata"]["name"].text)-\(spec["completions"].number - 1)"
        if !NameRules.dnsLabel(host).isEmpty {
            job["metadata"]["name"].invalid("gives pods an invalid host name: \(host)")
        }
    }
    guard !spec["manualSelector"].isTrue, spec["selector"].exists else { return }
    let expected: JSON = generatedLabels(job.json)
    for label in expected.objectValue ?? JSONObject() {
        let field: Field = spec["template"]["metadata"]["labels"][key: label.key]
        if field.json != label.value { field.requirePresent()?.invalid("must be \(label.value)") }
    }
    if isWellFormed,
        (try? LabelSelector(object: spec["selector"].json))?.matches(labels: expected) == false
    {
        spec["selector"].invalid("a selector of your own needs manualSelector: true")
    }
}

private func validateUpdate(_ job: Field, _ update: KindRules.Update) {
    let spec: Field = job["spec"]
    let old = BatchV1.Job(update.old)
    spec.immutable(
        [
            "selector", "completionMode", "podFailurePolicy", "backoffLimitPerIndex", "managedBy",
            "successPolicy",
        ], old.spec.json)
    // An indexed job may change its completions and parallelism together.
    if spec["completionMode"].text != "Indexed"
        || (spec["completions"].exists && spec["completions"].json != spec["parallelism"].json)
    {
        spec.immutable(["completions"], old.spec.json)
    }
    var expected: JSON = old.spec.template.json
    if old.spec.suspend == true, old.status.active == 0,
        old.status.startTime == nil || has("Suspended", old)
    {
        // A queueing system may place and size a job that is not running.
        let new: JSON = spec["template"]["spec"].json
        expected["metadata"] = spec["template"].json["metadata"]
        expected.update("spec") { pod in
            for key in ["nodeSelector", "tolerations", "schedulingGates"] { pod[key] = new[key] }
            if PodUpdate.hasSamePodAffinity(new, pod) { pod["affinity"] = new["affinity"] }
            PodUpdate.copy(["resources"], from: new, toContainersOf: &pod)
        }
    }
    spec["template"].immutable(expected)
}

private func validateStatus(_ job: Field, _ update: KindRules.Update) {
    let status: Field = job["status"]
    let new = BatchV1.Job(job.json)
    let old = BatchV1.Job(update.old)
    status.checkCounters(old: nil)
    var uids = SeenValues()
    for uid in status["uncountedTerminatedPods"].members(["succeeded", "failed"]).flatMap(\.items) {
        if uid.isEmpty { uid.invalid("must not be empty") } else { uid.unique(in: &uids) }
    }
    for type in ["Complete", "Failed", "FailureTarget", "SuccessCriteriaMet"]
    where has(type, old) && !has(type, new) {
        status["conditions"].invalid("the \(type) condition is final")
    }
    if has("Complete", new), has("Failed", new) || has("FailureTarget", new) {
        status["conditions"].invalid("a job cannot both complete and fail")
    }
    status["failed"].orZero.atLeast(old.status.failed)
    if new.spec.completionMode != "Indexed" {
        status["succeeded"].orZero.atLeast(old.status.succeeded)
        status["completedIndexes"].present?.invalid("needs an indexed job")
    } else {
        for list in status.members(["completedIndexes", "failedIndexes"]) {
            list.checkIndexes(below: new.spec.completions ?? 0)
        }
    }
    if old.status.completionTime != nil { status.immutable(["completionTime"], old.status.json) }
    if !has("Complete", new) {
        status["completionTime"].present?.invalid("needs the Complete condition")
    }
}

private func has(_ condition: String, _ job: BatchV1.Job) -> Bool {
    job.status.conditions.contains { $0.type == condition && $0.status == "True" }
}

private func state(_ job: BatchV1.Job) -> String {
    if let result: String = ["Complete", "Failed"].first(where: { has($0, job) }) { return result }
    if job.metadata.deletionTimestamp != nil { return "Terminating" }
    return ["Suspended", "FailureTarget", "SuccessCriteriaMet"].first { has($0, job) } ?? "Running"
}

private func completions(_ job: BatchV1.Job) -> String {
    let text: String = "\(job.status.succeeded)/\(job.spec.completions ?? 1)"
    let parallelism: Int64 = job.spec.parallelism ?? 0
    return job.spec.completions == nil && parallelism > 1 ? "\(text) of \(parallelism)" : text
}

private func duration(_ job: JSON, now: WallTime) -> JSON {
    let status: BatchV1.JobStatus = BatchV1.Job(job).status
    guard let start: WallTime = status.startTime else { return "" }
    return .string(
        HumanDuration.text(seconds: (status.completionTime ?? now).seconds - start.seconds))
}
