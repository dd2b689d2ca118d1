// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum FlowControlV1 {
    public struct ExemptPriorityLevelConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var nominalConcurrencyShares: Int64? {
            get { json.optional("nominalConcurrencyShares") }
            set { json.setOptional("nominalConcurrencyShares", newValue) }
        }
        public var lendablePercent: Int64? {
            get { json.optional("lendablePercent") }
            set { json.setOptional("lendablePercent", newValue) }
        }
    }
    public struct FlowDistinguisherMethod: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
    }
    public struct FlowSchema: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: FlowControlV1.FlowSchemaSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: FlowControlV1.FlowSchemaStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct FlowSchemaCondition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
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
    public struct FlowSchemaSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var priorityLevelConfiguration: FlowControlV1.PriorityLevelConfigurationReference {
            get { json.value("priorityLevelConfiguration") }
            set { json.setValue("priorityLevelConfiguration", newValue) }
        }
        public var matchingPrecedence: Int64 {
            get { json.value("matchingPrecedence") }
            set { json.setRequired("matchingPrecedence", newValue) }
        }
        public var distinguisherMethod: FlowControlV1.FlowDistinguisherMethod {
            get { json.value("distinguisherMethod") }
            set { json.setValue("distinguisherMethod", newValue) }
        }
        public var rules: [FlowControlV1.PolicyRulesWithSubjects] {
            get { json.list("rules") }
            set { json.setList("rules", newValue) }
        }
    }
    public struct FlowSchemaStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var conditions: [FlowControlV1.FlowSchemaCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct GroupSubject: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
    }
    public struct LimitResponse: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var queuing: FlowControlV1.QueuingConfiguration {
            get { json.value("queuing") }
            set { json.setValue("queuing", newValue) }
        }
    }
    public struct LimitedPriorityLevelConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var nominalConcurrencyShares: Int64? {
            get { json.optional("nominalConcurrencyShares") }
            set { json.setOptional("nominalConcurrencyShares", newValue) }
        }
        public var limitResponse: FlowControlV1.LimitResponse {
            get { json.value("limitResponse") }
            set { json.setValue("limitResponse", newValue) }
        }
        public var lendablePercent: Int64? {
            get { json.optional("lendablePercent") }
            set { json.setOptional("lendablePercent", newValue) }
        }
        public var borrowingLimitPercent: Int64? {
            get { json.optional("borrowingLimitPercent") }
            set { json.setOptional("borrowingLimitPercent", newValue) }
        }
    }
    public struct NonResourcePolicyRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var verbs: [String] {
            get { json.list("verbs") }
            set { json.setList("verbs", newValue) }
        }
        public var nonResourceURLs: [String] {
            get { json.list("nonResourceURLs") }
            set { json.setList("nonResourceURLs", newValue) }
        }
    }
    public struct PolicyRulesWithSubjects: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var subjects: [FlowControlV1.Subject] {
            get { json.list("subjects") }
            set { json.setList("subjects", newValue) }
        }
        public var resourceRules: [FlowControlV1.ResourcePolicyRule] {
            get { json.list("resourceRules") }
            set { json.setList("resourceRules", newValue) }
        }
        public var nonResourceRules: [FlowControlV1.NonResourcePolicyRule] {
            get { json.list("nonResourceRules") }
            set { json.setList("nonResourceRules", newValue) }
        }
    }
    public struct PriorityLevelConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: FlowControlV1.PriorityLevelConfigurationSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: FlowControlV1.PriorityLevelConfigurationStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct PriorityLevelConfigurationCondition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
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
    public struct PriorityLevelConfigurationReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
    }
    public struct PriorityLevelConfigurationSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var limited: FlowControlV1.LimitedPriorityLevelConfiguration {
            get { json.value("limited") }
            set { json.setValue("limited", newValue) }
        }
        public var exempt: FlowControlV1.ExemptPriorityLevelConfiguration {
            get { json.value("exempt") }
            set { json.setValue("exempt", newValue) }
        }
    }
    public struct PriorityLevelConfigurationStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var conditions: [FlowControlV1.PriorityLevelConfigurationCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct QueuingConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var queues: Int64 {
            get { json.value("queues") }
            set { json.setRequired("queues", newValue) }
        }
        public var handSize: Int64 {
            get { json.value("handSize") }
            set { json.setRequired("handSize", newValue) }
        }
        public var queueLengthLimit: Int64 {
            get { json.value("queueLengthLimit") }
            set { json.setRequired("queueLengthLimit", newValue) }
        }
    }
    public struct ResourcePolicyRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var verbs: [String] {
            get { json.list("verbs") }
            set { json.setList("verbs", newValue) }
        }
        public var apiGroups: [String] {
            get { json.list("apiGroups") }
            set { json.setList("apiGroups", newValue) }
        }
        public var resources: [String] {
            get { json.list("resources") }
            set { json.setList("resources", newValue) }
        }
        public var clusterScope: Bool {
            get { json.value("clusterScope") }
            set { json.setValue("clusterScope", newValue) }
        }
        public var namespaces: [String] {
            get { json.list("namespaces") }
            set { json.setList("namespaces", newValue) }
        }
    }
    public struct ServiceAccountSubject: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setRequired("namespace", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
    }
    public struct Subject: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var kind: String {
            get { json.value("kind") }
            set { json.setRequired("kind", newValue) }
        }
        public var user: FlowControlV1.UserSubject {
            get { json.value("user") }
            set { json.setValue("user", newValue) }
        }
        public var group: FlowControlV1.GroupSubject {
            get { json.value("group") }
            set { json.setValue("group", newValue) }
        }
        public var serviceAccount: FlowControlV1.ServiceAccountSubject {
            get { json.value("serviceAccount") }
            set { json.setValue("serviceAccount", newValue) }
        }
    }
    public struct UserSubject: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
    }
}
