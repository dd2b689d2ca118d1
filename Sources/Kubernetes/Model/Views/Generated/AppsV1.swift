// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum AppsV1 {
    public struct ControllerRevision: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var data: JSON? {
            get { json.optional("data") }
            set { json.setOptional("data", newValue) }
        }
        public var revision: Int64 {
            get { json.value("revision") }
            set { json.setRequired("revision", newValue) }
        }
    }
    public struct DaemonSet: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AppsV1.DaemonSetSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AppsV1.DaemonSetStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct DaemonSetCondition: DocumentView {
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
    public struct DaemonSetSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
        public var template: CoreV1.PodTemplateSpec {
            get { json.value("template") }
            set { json.setValue("template", newValue) }
        }
        public var updateStrategy: AppsV1.DaemonSetUpdateStrategy {
            get { json.value("updateStrategy") }
            set { json.setValue("updateStrategy", newValue) }
        }
        public var minReadySeconds: Int64 {
            get { json.value("minReadySeconds") }
            set { json.setValue("minReadySeconds", newValue) }
        }
        public var revisionHistoryLimit: Int64? {
            get { json.optional("revisionHistoryLimit") }
            set { json.setOptional("revisionHistoryLimit", newValue) }
        }
    }
    public struct DaemonSetStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var currentNumberScheduled: Int64 {
            get { json.value("currentNumberScheduled") }
            set { json.setRequired("currentNumberScheduled", newValue) }
        }
        public var numberMisscheduled: Int64 {
            get { json.value("numberMisscheduled") }
            set { json.setRequired("numberMisscheduled", newValue) }
        }
        public var desiredNumberScheduled: Int64 {
            get { json.value("desiredNumberScheduled") }
            set { json.setRequired("desiredNumberScheduled", newValue) }
        }
        public var numberReady: Int64 {
            get { json.value("numberReady") }
            set { json.setRequired("numberReady", newValue) }
        }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var updatedNumberScheduled: Int64 {
            get { json.value("updatedNumberScheduled") }
            set { json.setValue("updatedNumberScheduled", newValue) }
        }
        public var numberAvailable: Int64 {
            get { json.value("numberAvailable") }
            set { json.setValue("numberAvailable", newValue) }
        }
        public var numberUnavailable: Int64 {
            get { json.value("numberUnavailable") }
            set { json.setValue("numberUnavailable", newValue) }
        }
        public var collisionCount: Int64? {
            get { json.optional("collisionCount") }
            set { json.setOptional("collisionCount", newValue) }
        }
        public var conditions: [AppsV1.DaemonSetCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct DaemonSetUpdateStrategy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
        public var rollingUpdate: AppsV1.RollingUpdateDaemonSet {
            get { json.value("rollingUpdate") }
            set { json.setValue("rollingUpdate", newValue) }
        }
    }
    public struct Deployment: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AppsV1.DeploymentSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AppsV1.DeploymentStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct DeploymentCondition: DocumentView {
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
        public var lastUpdateTime: WallTime? {
            get { json.time("lastUpdateTime") }
            set { json.setTime("lastUpdateTime", newValue) }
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
    public struct DeploymentSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var replicas: Int64? {
            get { json.optional("replicas") }
            set { json.setOptional("replicas", newValue) }
        }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
        public var template: CoreV1.PodTemplateSpec {
            get { json.value("template") }
            set { json.setValue("template", newValue) }
        }
        public var strategy: AppsV1.DeploymentStrategy {
            get { json.value("strategy") }
            set { json.setValue("strategy", newValue) }
        }
        public var minReadySeconds: Int64 {
            get { json.value("minReadySeconds") }
            set { json.setValue("minReadySeconds", newValue) }
        }
        public var revisionHistoryLimit: Int64? {
            get { json.optional("revisionHistoryLimit") }
            set { json.setOptional("revisionHistoryLimit", newValue) }
        }
        public var paused: Bool {
            get { json.value("paused") }
            set { json.setValue("paused", newValue) }
        }
        public var progressDeadlineSeconds: Int64? {
            get { json.optional("progressDeadlineSeconds") }
            set { json.setOptional("progressDeadlineSeconds", newValue) }
        }
    }
    public struct DeploymentStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var replicas: Int64 {
            get { json.value("replicas") }
            set { json.setValue("replicas", newValue) }
        }
        public var updatedReplicas: Int64 {
            get { json.value("updatedReplicas") }
            set { json.setValue("updatedReplicas", newValue) }
        }
        public var readyReplicas: Int64 {
            get { json.value("readyReplicas") }
            set { json.setValue("readyReplicas", newValue) }
        }
        public var availableReplicas: Int64 {
            get { json.value("availableReplicas") }
            set { json.setValue("availableReplicas", newValue) }
        }
        public var unavailableReplicas: Int64 {
            get { json.value("unavailableReplicas") }
            set { json.setValue("unavailableReplicas", newValue) }
        }
        public var terminatingReplicas: Int64? {
            get { json.optional("terminatingReplicas") }
            set { json.setOptional("terminatingReplicas", newValue) }
        }
        public var conditions: [AppsV1.DeploymentCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var collisionCount: Int64? {
            get { json.optional("collisionCount") }
            set { json.setOptional("collisionCount", newValue) }
        }
    }
    public struct DeploymentStrategy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
        public var rollingUpdate: AppsV1.RollingUpdateDeployment {
            get { json.value("rollingUpdate") }
            set { json.setValue("rollingUpdate", newValue) }
        }
    }
    public struct ReplicaSet: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AppsV1.ReplicaSetSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AppsV1.ReplicaSetStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct ReplicaSetCondition: DocumentView {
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
    public struct ReplicaSetSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var replicas: Int64? {
            get { json.optional("replicas") }
            set { json.setOptional("replicas", newValue) }
        }
        public var minReadySeconds: Int64 {
            get { json.value("minReadySeconds") }
            set { json.setValue("minReadySeconds", newValue) }
        }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
        public var template: CoreV1.PodTemplateSpec {
            get { json.value("template") }
            set { json.setValue("template", newValue) }
        }
    }
    public struct ReplicaSetStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var replicas: Int64 {
            get { json.value("replicas") }
            set { json.setRequired("replicas", newValue) }
        }
        public var fullyLabeledReplicas: Int64 {
            get { json.value("fullyLabeledReplicas") }
            set { json.setValue("fullyLabeledReplicas", newValue) }
        }
        public var readyReplicas: Int64 {
            get { json.value("readyReplicas") }
            set { json.setValue("readyReplicas", newValue) }
        }
        public var availableReplicas: Int64 {
            get { json.value("availableReplicas") }
            set { json.setValue("availableReplicas", newValue) }
        }
        public var terminatingReplicas: Int64? {
            get { json.optional("terminatingReplicas") }
            set { json.setOptional("terminatingReplicas", newValue) }
        }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var conditions: [AppsV1.ReplicaSetCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct RollingUpdateDaemonSet: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var maxUnavailable: JSON? {
            get { json.optional("maxUnavailable") }
            set { json.setOptional("maxUnavailable", newValue) }
        }
        public var maxSurge: JSON? {
            get { json.optional("maxSurge") }
            set { json.setOptional("maxSurge", newValue) }
        }
    }
    public struct RollingUpdateDeployment: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var maxUnavailable: JSON? {
            get { json.optional("maxUnavailable") }
            set { json.setOptional("maxUnavailable", newValue) }
        }
        public var maxSurge: JSON? {
            get { json.optional("maxSurge") }
            set { json.setOptional("maxSurge", newValue) }
        }
    }
    public struct RollingUpdateStatefulSetStrategy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var partition: Int64? {
            get { json.optional("partition") }
            set { json.setOptional("partition", newValue) }
        }
        public var maxUnavailable: JSON? {
            get { json.optional("maxUnavailable") }
            set { json.setOptional("maxUnavailable", newValue) }
        }
    }
    public struct StatefulSet: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AppsV1.StatefulSetSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AppsV1.StatefulSetStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct StatefulSetCondition: DocumentView {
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
    public struct StatefulSetOrdinals: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var start: Int64 {
            get { json.value("start") }
            set { json.setRequired("start", newValue) }
        }
    }
    public struct StatefulSetPersistentVolumeClaimRetentionPolicy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var whenDeleted: String {
            get { json.value("whenDeleted") }
            set { json.setValue("whenDeleted", newValue) }
        }
        public var whenScaled: String {
            get { json.value("whenScaled") }
            set { json.setValue("whenScaled", newValue) }
        }
    }
    public struct StatefulSetSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var replicas: Int64? {
            get { json.optional("replicas") }
            set { json.setOptional("replicas", newValue) }
        }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
        public var template: CoreV1.PodTemplateSpec {
            get { json.value("template") }
            set { json.setValue("template", newValue) }
        }
        public var volumeClaimTemplates: [CoreV1.PersistentVolumeClaim] {
            get { json.list("volumeClaimTemplates") }
            set { json.setList("volumeClaimTemplates", newValue) }
        }
        public var serviceName: String {
            get { json.value("serviceName") }
            set { json.setRequired("serviceName", newValue) }
        }
        public var podManagementPolicy: String {
            get { json.value("podManagementPolicy") }
            set { json.setValue("podManagementPolicy", newValue) }
        }
        public var updateStrategy: AppsV1.StatefulSetUpdateStrategy {
            get { json.value("updateStrategy") }
            set { json.setValue("updateStrategy", newValue) }
        }
        public var revisionHistoryLimit: Int64? {
            get { json.optional("revisionHistoryLimit") }
            set { json.setOptional("revisionHistoryLimit", newValue) }
        }
        public var minReadySeconds: Int64 {
            get { json.value("minReadySeconds") }
            set { json.setValue("minReadySeconds", newValue) }
        }
        public var persistentVolumeClaimRetentionPolicy: AppsV1.StatefulSetPersistentVolumeClaimRetentionPolicy {
            get { json.value("persistentVolumeClaimRetentionPolicy") }
            set { json.setValue("persistentVolumeClaimRetentionPolicy", newValue) }
        }
        public var ordinals: AppsV1.StatefulSetOrdinals {
            get { json.value("ordinals") }
            set { json.setValue("ordinals", newValue) }
        }
    }
    public struct StatefulSetStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var replicas: Int64 {
            get { json.value("replicas") }
            set { json.setRequired("replicas", newValue) }
        }
        public var readyReplicas: Int64 {
            get { json.value("readyReplicas") }
            set { json.setValue("readyReplicas", newValue) }
        }
        public var currentReplicas: Int64 {
            get { json.value("currentReplicas") }
            set { json.setValue("currentReplicas", newValue) }
        }
        public var updatedReplicas: Int64 {
            get { json.value("updatedReplicas") }
            set { json.setValue("updatedReplicas", newValue) }
        }
        public var currentRevision: String {
            get { json.value("currentRevision") }
            set { json.setValue("currentRevision", newValue) }
        }
        public var updateRevision: String {
            get { json.value("updateRevision") }
            set { json.setValue("updateRevision", newValue) }
        }
        public var collisionCount: Int64? {
            get { json.optional("collisionCount") }
            set { json.setOptional("collisionCount", newValue) }
        }
        public var conditions: [AppsV1.StatefulSetCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var availableReplicas: Int64 {
            get { json.value("availableReplicas") }
            set { json.setRequired("availableReplicas", newValue) }
        }
    }
    public struct StatefulSetUpdateStrategy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
        public var rollingUpdate: AppsV1.RollingUpdateStatefulSetStrategy {
            get { json.value("rollingUpdate") }
            set { json.setValue("rollingUpdate", newValue) }
        }
    }
}
