// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum BatchV1 {
    public struct CronJob: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: BatchV1.CronJobSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: BatchV1.CronJobStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct CronJobSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var schedule: String {
            get { json.value("schedule") }
            set { json.setRequired("schedule", newValue) }
        }
        public var timeZone: String? {
            get { json.optional("timeZone") }
            set { json.setOptional("timeZone", newValue) }
        }
        public var startingDeadlineSeconds: Int64? {
            get { json.optional("startingDeadlineSeconds") }
            set { json.setOptional("startingDeadlineSeconds", newValue) }
        }
        public var concurrencyPolicy: String {
            get { json.value("concurrencyPolicy") }
            set { json.setValue("concurrencyPolicy", newValue) }
        }
        public var suspend: Bool? {
            get { json.optional("suspend") }
            set { json.setOptional("suspend", newValue) }
        }
        public var jobTemplate: BatchV1.JobTemplateSpec {
            get { json.value("jobTemplate") }
            set { json.setValue("jobTemplate", newValue) }
        }
        public var successfulJobsHistoryLimit: Int64? {
            get { json.optional("successfulJobsHistoryLimit") }
            set { json.setOptional("successfulJobsHistoryLimit", newValue) }
        }
        public var failedJobsHistoryLimit: Int64? {
            get { json.optional("failedJobsHistoryLimit") }
            set { json.setOptional("failedJobsHistoryLimit", newValue) }
        }
    }
    public struct CronJobStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var active: [CoreV1.ObjectReference] {
            get { json.list("active") }
            set { json.setList("active", newValue) }
        }
        public var lastScheduleTime: WallTime? {
            get { json.time("lastScheduleTime") }
            set { json.setTime("lastScheduleTime", newValue) }
        }
        public var lastSuccessfulTime: WallTime? {
            get { json.time("lastSuccessfulTime") }
            set { json.setTime("lastSuccessfulTime", newValue) }
        }
    }
    public struct Job: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: BatchV1.JobSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: BatchV1.JobStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct JobCondition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setRequired("status", newValue) }
        }
        public var lastProbeTime: WallTime? {
            get { json.time("lastProbeTime") }
            set { json.setTime("lastProbeTime", newValue) }
        }
        public var lastTransitionTime: WallTime? {
            get { json.time("lastTransitionTime") }
            set { json.setTime("lastTransitionTime", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
    }
    public struct JobSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var parallelism: Int64? {
            get { json.optional("parallelism") }
            set { json.setOptional("parallelism", newValue) }
        }
        public var completions: Int64? {
            get { json.optional("completions") }
            set { json.setOptional("completions", newValue) }
        }
        public var activeDeadlineSeconds: Int64? {
            get { json.optional("activeDeadlineSeconds") }
            set { json.setOptional("activeDeadlineSeconds", newValue) }
        }
        public var podFailurePolicy: BatchV1.PodFailurePolicy {
            get { json.value("podFailurePolicy") }
            set { json.setValue("podFailurePolicy", newValue) }
        }
        public var successPolicy: BatchV1.SuccessPolicy {
            get { json.value("successPolicy") }
            set { json.setValue("successPolicy", newValue) }
        }
        public var backoffLimit: Int64? {
            get { json.optional("backoffLimit") }
            set { json.setOptional("backoffLimit", newValue) }
        }
        public var backoffLimitPerIndex: Int64? {
            get { json.optional("backoffLimitPerIndex") }
            set { json.setOptional("backoffLimitPerIndex", newValue) }
        }
        public var maxFailedIndexes: Int64? {
            get { json.optional("maxFailedIndexes") }
            set { json.setOptional("maxFailedIndexes", newValue) }
        }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
        public var manualSelector: Bool? {
            get { json.optional("manualSelector") }
            set { json.setOptional("manualSelector", newValue) }
        }
        public var template: CoreV1.PodTemplateSpec {
            get { json.value("template") }
            set { json.setValue("template", newValue) }
        }
        public var ttlSecondsAfterFinished: Int64? {
            get { json.optional("ttlSecondsAfterFinished") }
            set { json.setOptional("ttlSecondsAfterFinished", newValue) }
        }
        public var completionMode: String? {
            get { json.optional("completionMode") }
            set { json.setOptional("completionMode", newValue) }
        }
        public var suspend: Bool? {
            get { json.optional("suspend") }
            set { json.setOptional("suspend", newValue) }
        }
        public var podReplacementPolicy: String? {
            get { json.optional("podReplacementPolicy") }
            set { json.setOptional("podReplacementPolicy", newValue) }
        }
        public var managedBy: String? {
            get { json.optional("managedBy") }
            set { json.setOptional("managedBy", newValue) }
        }
    }
    public struct JobStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var conditions: [BatchV1.JobCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var startTime: WallTime? {
            get { json.time("startTime") }
            set { json.setTime("startTime", newValue) }
        }
        public var completionTime: WallTime? {
            get { json.time("completionTime") }
            set { json.setTime("completionTime", newValue) }
        }
        public var active: Int64 {
            get { json.value("active") }
            set { json.setValue("active", newValue) }
        }
        public var succeeded: Int64 {
            get { json.value("succeeded") }
            set { json.setValue("succeeded", newValue) }
        }
        public var failed: Int64 {
            get { json.value("failed") }
            set { json.setValue("failed", newValue) }
        }
        public var terminating: Int64? {
            get { json.optional("terminating") }
            set { json.setOptional("terminating", newValue) }
        }
        public var completedIndexes: String {
            get { json.value("completedIndexes") }
            set { json.setValue("completedIndexes", newValue) }
        }
        public var failedIndexes: String? {
            get { json.optional("failedIndexes") }
            set { json.setOptional("failedIndexes", newValue) }
        }
        public var uncountedTerminatedPods: BatchV1.UncountedTerminatedPods {
            get { json.value("uncountedTerminatedPods") }
            set { json.setValue("uncountedTerminatedPods", newValue) }
        }
        public var ready: Int64? {
            get { json.optional("ready") }
            set { json.setOptional("ready", newValue) }
        }
    }
    public struct JobTemplateSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: BatchV1.JobSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct PodFailurePolicy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var rules: [BatchV1.PodFailurePolicyRule] {
            get { json.list("rules") }
            set { json.setList("rules", newValue) }
        }
    }
    public struct PodFailurePolicyOnExitCodesRequirement: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var containerName: String? {
            get { json.optional("containerName") }
            set { json.setOptional("containerName", newValue) }
        }
        public var `operator`: String {
            get { json.value("operator") }
            set { json.setRequired("operator", newValue) }
        }
        public var values: [Int64] {
            get { json.list("values") }
            set { json.setList("values", newValue) }
        }
    }
    public struct PodFailurePolicyOnPodConditionsPattern: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setRequired("status", newValue) }
        }
    }
    public struct PodFailurePolicyRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var action: String {
            get { json.value("action") }
            set { json.setRequired("action", newValue) }
        }
        public var onExitCodes: BatchV1.PodFailurePolicyOnExitCodesRequirement {
            get { json.value("onExitCodes") }
            set { json.setValue("onExitCodes", newValue) }
        }
        public var onPodConditions: [BatchV1.PodFailurePolicyOnPodConditionsPattern] {
            get { json.list("onPodConditions") }
            set { json.setList("onPodConditions", newValue) }
        }
    }
    public struct SuccessPolicy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var rules: [BatchV1.SuccessPolicyRule] {
            get { json.list("rules") }
            set { json.setList("rules", newValue) }
        }
    }
    public struct SuccessPolicyRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var succeededIndexes: String? {
            get { json.optional("succeededIndexes") }
            set { json.setOptional("succeededIndexes", newValue) }
        }
        public var succeededCount: Int64? {
            get { json.optional("succeededCount") }
            set { json.setOptional("succeededCount", newValue) }
        }
    }
    public struct UncountedTerminatedPods: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var succeeded: [String] {
            get { json.list("succeeded") }
            set { json.setList("succeeded", newValue) }
        }
        public var failed: [String] {
            get { json.list("failed") }
            set { json.setList("failed", newValue) }
        }
    }
}
