import Documents
public import Objects
import Views

extension ResourceKind {
    public static let cronJob: ResourceKind = ResourceKind(
        group: "batch", version: "v1", kind: "CronJob", plural: "cronjobs", shortNames: ["cj"],
        categories: ["all"], subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
        // A job's name adds 11 characters and must fit in a label.
        rules.name = {
            $0.utf8.count > 52 ? ["must be no more than 52 characters"] : NameRules.dnsSubdomain($0)
        }
        rules.defaults = { job in
            job.update("spec") { spec in
                spec.fill([
                    "concurrencyPolicy": "Allow", "suspend": false, "successfulJobsHistoryLimit": 3,
                    "failedJobsHistoryLimit": 1,
                ])
                spec.update("jobTemplate") { $0.update("spec", Defaults.applyJobTemplateSpec) }
            }
        }
        rules.validate = { validate($0["spec"]) }
        rules.warnAboutPodSpec(at: "spec", "jobTemplate", "spec", "template", "spec")
        rules.table = TablePrinter(columns)
    }
}

private func validate(_ spec: Field) {
    spec["schedule"].require { text in
        do {
            _ = try CronSchedule(text)
            return []
        } catch {
            return ["\(error)"]
        }
    }
    spec["timeZone"].present?.check { CronTimeZone($0) == nil ? ["unknown time zone"] : [] }
    spec["concurrencyPolicy"].oneOf(["Allow", "Forbid", "Replace"])
    spec.notNegative(
        "startingDeadlineSeconds", "successfulJobsHistoryLimit", "failedJobsHistoryLimit")
    let job: Field = spec["jobTemplate"]["spec"]
    job.checkJobSpec()
    job["selector"].present?.invalid("is generated for each job")
    if job["manualSelector"].isTrue { job["manualSelector"].holding("true").unsupported(["false"]) }
}

private let columns: [Column<BatchV1.CronJob>] = [
    .name, .text("Schedule", "The cron expression.") { $0.spec.schedule },
    .text("Timezone", "Time zone of the schedule.") { $0.spec.timeZone ?? "<none>" },
    Column(TableColumn("Suspend", "Whether new jobs are held back.", type: "boolean")) { json, _ in
        BatchV1.CronJob(json).spec.suspend == true ? "True" : "False"
    },
    .integer("Active", "Running jobs.") { Int64($0.status.active.count) },
    Column(TableColumn("Last Schedule", "Time since a job was last started.")) { json, now in
        let time: String = json.text(at: "status", "lastScheduleTime")
        return time.isEmpty ? "<none>" : .string(HumanDuration.since(time, now: now))
    },
    .age, ofJobTemplate(.containers), ofJobTemplate(.images), ofJobTemplate(.selector),
]

private func ofJobTemplate(_ column: Column<JSON>) -> Column<BatchV1.CronJob> {
    Column(column.definition) { column.cell(BatchV1.CronJob($0).spec.jobTemplate.json, $1) }
}
