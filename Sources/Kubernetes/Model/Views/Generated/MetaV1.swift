// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum MetaV1 {
    public struct APIResource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var singularName: String {
            get { json.value("singularName") }
            set { json.setRequired("singularName", newValue) }
        }
        public var namespaced: Bool {
            get { json.value("namespaced") }
            set { json.setRequired("namespaced", newValue) }
        }
        public var group: String {
            get { json.value("group") }
            set { json.setValue("group", newValue) }
        }
        public var version: String {
            get { json.value("version") }
            set { json.setValue("version", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setRequired("kind", newValue) }
        }
        public var verbs: JSON? {
            get { json.optional("verbs") }
            set { json.setOptional("verbs", newValue) }
        }
        public var shortNames: [String] {
            get { json.list("shortNames") }
            set { json.setList("shortNames", newValue) }
        }
        public var categories: [String] {
            get { json.list("categories") }
            set { json.setList("categories", newValue) }
        }
        public var storageVersionHash: String {
            get { json.value("storageVersionHash") }
            set { json.setValue("storageVersionHash", newValue) }
        }
    }
    public struct APIResourceList: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var groupVersion: String {
            get { json.value("groupVersion") }
            set { json.setRequired("groupVersion", newValue) }
        }
        public var resources: [MetaV1.APIResource] {
            get { json.list("resources") }
            set { json.setList("resources", newValue) }
        }
    }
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
    public struct DeleteOptions: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var gracePeriodSeconds: Int64? {
            get { json.optional("gracePeriodSeconds") }
            set { json.setOptional("gracePeriodSeconds", newValue) }
        }
        public var preconditions: MetaV1.Preconditions {
            get { json.value("preconditions") }
            set { json.setValue("preconditions", newValue) }
        }
        public var orphanDependents: Bool? {
            get { json.optional("orphanDependents") }
            set { json.setOptional("orphanDependents", newValue) }
        }
        public var propagationPolicy: String? {
            get { json.optional("propagationPolicy") }
            set { json.setOptional("propagationPolicy", newValue) }
        }
        public var dryRun: [String] {
            get { json.list("dryRun") }
            set { json.setList("dryRun", newValue) }
        }
        public var ignoreStoreReadErrorWithClusterBreakingPotential: Bool? {
            get { json.optional("ignoreStoreReadErrorWithClusterBreakingPotential") }
            set { json.setOptional("ignoreStoreReadErrorWithClusterBreakingPotential", newValue) }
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
    public struct GroupVersionKind: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var group: String {
            get { json.value("group") }
            set { json.setValue("group", newValue) }
        }
        public var version: String {
            get { json.value("version") }
            set { json.setValue("version", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setValue("kind", newValue) }
        }
    }
    public struct GroupVersionResource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var group: String {
            get { json.value("group") }
            set { json.setValue("group", newValue) }
        }
        public var version: String {
            get { json.value("version") }
            set { json.setValue("version", newValue) }
        }
        public var resource: String {
            get { json.value("resource") }
            set { json.setValue("resource", newValue) }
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
    public struct ListMeta: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var selfLink: String {
            get { json.value("selfLink") }
            set { json.setValue("selfLink", newValue) }
        }
        public var resourceVersion: String {
            get { json.value("resourceVersion") }
            set { json.setValue("resourceVersion", newValue) }
        }
        public var `continue`: String {
            get { json.value("continue") }
            set { json.setValue("continue", newValue) }
        }
        public var remainingItemCount: Int64? {
            get { json.optional("remainingItemCount") }
            set { json.setOptional("remainingItemCount", newValue) }
        }
        public var shardInfo: JSON? {
            get { json.optional("shardInfo") }
            set { json.setOptional("shardInfo", newValue) }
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
    public struct PartialObjectMetadata: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
    }
    public struct PartialObjectMetadataList: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ListMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var items: [MetaV1.PartialObjectMetadata] {
            get { json.list("items") }
            set { json.setList("items", newValue) }
        }
    }
    public struct Preconditions: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var uid: String? {
            get { json.optional("uid") }
            set { json.setOptional("uid", newValue) }
        }
        public var resourceVersion: String? {
            get { json.optional("resourceVersion") }
            set { json.setOptional("resourceVersion", newValue) }
        }
    }
    public struct Status: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ListMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var details: MetaV1.StatusDetails {
            get { json.value("details") }
            set { json.setValue("details", newValue) }
        }
        public var code: Int64 {
            get { json.value("code") }
            set { json.setValue("code", newValue) }
        }
    }
    public struct StatusCause: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var field: String {
            get { json.value("field") }
            set { json.setValue("field", newValue) }
        }
    }
    public struct StatusDetails: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var group: String {
            get { json.value("group") }
            set { json.setValue("group", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setValue("kind", newValue) }
        }
        public var uid: String {
            get { json.value("uid") }
            set { json.setValue("uid", newValue) }
        }
        public var causes: [MetaV1.StatusCause] {
            get { json.list("causes") }
            set { json.setList("causes", newValue) }
        }
        public var retryAfterSeconds: Int64 {
            get { json.value("retryAfterSeconds") }
            set { json.setValue("retryAfterSeconds", newValue) }
        }
    }
}
