// Made by tools/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum MetaV1 {
    public struct Condition: DocumentView {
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
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var lastTransitionTime: WallTime? {
            get { json.time("lastTransitionTime") }
            set { json.setTime("lastTransitionTime", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setRequired("reason", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setRequired("message", newValue) }
        }
    }
    public struct FieldSelectorRequirement: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var `operator`: String {
            get { json.value("operator") }
            set { json.setRequired("operator", newValue) }
        }
        public var values: [String] {
            get { json.list("values") }
            set { json.setList("values", newValue) }
        }
    }
    public struct LabelSelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var matchLabels: [String: String] {
            get { json.strings("matchLabels") }
            set { json.setStrings("matchLabels", newValue) }
        }
        public var matchExpressions: [MetaV1.LabelSelectorRequirement] {
            get { json.list("matchExpressions") }
            set { json.setList("matchExpressions", newValue) }
        }
    }
    public struct LabelSelectorRequirement: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var `operator`: String {
            get { json.value("operator") }
            set { json.setRequired("operator", newValue) }
        }
        public var values: [String] {
            get { json.list("values") }
            set { json.setList("values", newValue) }
        }
    }
    public struct ManagedFieldsEntry: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var manager: String {
            get { json.value("manager") }
            set { json.setValue("manager", newValue) }
        }
        public var operation: String {
            get { json.value("operation") }
            set { json.setValue("operation", newValue) }
        }
        public var apiVersion: String {
            get { json.value("apiVersion") }
            set { json.setValue("apiVersion", newValue) }
        }
        public var time: WallTime? {
            get { json.time("time") }
            set { json.setTime("time", newValue) }
        }
        public var fieldsType: String {
            get { json.value("fieldsType") }
            set { json.setValue("fieldsType", newValue) }
        }
        public var fieldsV1: JSON? {
            get { json.optional("fieldsV1") }
            set { json.setOptional("fieldsV1", newValue) }
        }
        public var subresource: String {
            get { json.value("subresource") }
            set { json.setValue("subresource", newValue) }
        }
    }
    public struct ObjectMeta: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var generateName: String {
            get { json.value("generateName") }
            set { json.setValue("generateName", newValue) }
        }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
        public var selfLink: String {
            get { json.value("selfLink") }
            set { json.setValue("selfLink", newValue) }
        }
        public var uid: String {
            get { json.value("uid") }
            set { json.setValue("uid", newValue) }
        }
        public var resourceVersion: String {
            get { json.value("resourceVersion") }
            set { json.setValue("resourceVersion", newValue) }
        }
        public var generation: Int64 {
            get { json.value("generation") }
            set { json.setValue("generation", newValue) }
        }
        public var creationTimestamp: WallTime? {
            get { json.time("creationTimestamp") }
            set { json.setTime("creationTimestamp", newValue) }
        }
        public var deletionTimestamp: WallTime? {
            get { json.time("deletionTimestamp") }
            set { json.setTime("deletionTimestamp", newValue) }
        }
        public var deletionGracePeriodSeconds: Int64? {
            get { json.optional("deletionGracePeriodSeconds") }
            set { json.setOptional("deletionGracePeriodSeconds", newValue) }
        }
        public var labels: [String: String] {
            get { json.strings("labels") }
            set { json.setStrings("labels", newValue) }
        }
        public var annotations: [String: String] {
            get { json.strings("annotations") }
            set { json.setStrings("annotations", newValue) }
        }
        public var ownerReferences: [MetaV1.OwnerReference] {
            get { json.list("ownerReferences") }
            set { json.setList("ownerReferences", newValue) }
        }
        public var finalizers: [String] {
            get { json.list("finalizers") }
            set { json.setList("finalizers", newValue) }
        }
        public var managedFields: [MetaV1.ManagedFieldsEntry] {
            get { json.list("managedFields") }
            set { json.setList("managedFields", newValue) }
        }
    }
    public struct OwnerReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiVersion: String {
            get { json.value("apiVersion") }
            set { json.setRequired("apiVersion", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setRequired("kind", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var uid: String {
            get { json.value("uid") }
            set { json.setRequired("uid", newValue) }
        }
        public var controller: Bool? {
            get { json.optional("controller") }
            set { json.setOptional("controller", newValue) }
        }
        public var blockOwnerDeletion: Bool? {
            get { json.optional("blockOwnerDeletion") }
            set { json.setOptional("blockOwnerDeletion", newValue) }
        }
    }
}
