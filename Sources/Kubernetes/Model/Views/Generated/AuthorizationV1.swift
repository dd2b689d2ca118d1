// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum AuthorizationV1 {
    public struct FieldSelectorAttributes: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var rawSelector: String {
            get { json.value("rawSelector") }
            set { json.setValue("rawSelector", newValue) }
        }
        public var requirements: [MetaV1.FieldSelectorRequirement] {
            get { json.list("requirements") }
            set { json.setList("requirements", newValue) }
        }
    }
    public struct LabelSelectorAttributes: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var rawSelector: String {
            get { json.value("rawSelector") }
            set { json.setValue("rawSelector", newValue) }
        }
        public var requirements: [MetaV1.LabelSelectorRequirement] {
            get { json.list("requirements") }
            set { json.setList("requirements", newValue) }
        }
    }
    public struct NonResourceAttributes: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var path: String {
            get { json.value("path") }
            set { json.setValue("path", newValue) }
        }
        public var verb: String {
            get { json.value("verb") }
            set { json.setValue("verb", newValue) }
        }
    }
    public struct NonResourceRule: DocumentView {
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
    public struct ResourceAttributes: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
        public var verb: String {
            get { json.value("verb") }
            set { json.setValue("verb", newValue) }
        }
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
        public var subresource: String {
            get { json.value("subresource") }
            set { json.setValue("subresource", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var fieldSelector: AuthorizationV1.FieldSelectorAttributes {
            get { json.value("fieldSelector") }
            set { json.setValue("fieldSelector", newValue) }
        }
        public var labelSelector: AuthorizationV1.LabelSelectorAttributes {
            get { json.value("labelSelector") }
            set { json.setValue("labelSelector", newValue) }
        }
    }
    public struct ResourceRule: DocumentView {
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
        public var resourceNames: [String] {
            get { json.list("resourceNames") }
            set { json.setList("resourceNames", newValue) }
        }
    }
    public struct SelfSubjectRulesReview: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AuthorizationV1.SelfSubjectRulesReviewSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AuthorizationV1.SubjectRulesReviewStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct SelfSubjectRulesReviewSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
    }
    public struct SubjectAccessReview: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AuthorizationV1.SubjectAccessReviewSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AuthorizationV1.SubjectAccessReviewStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct SubjectAccessReviewSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var resourceAttributes: AuthorizationV1.ResourceAttributes {
            get { json.value("resourceAttributes") }
            set { json.setValue("resourceAttributes", newValue) }
        }
        public var nonResourceAttributes: AuthorizationV1.NonResourceAttributes {
            get { json.value("nonResourceAttributes") }
            set { json.setValue("nonResourceAttributes", newValue) }
        }
        public var user: String {
            get { json.value("user") }
            set { json.setValue("user", newValue) }
        }
        public var groups: [String] {
            get { json.list("groups") }
            set { json.setList("groups", newValue) }
        }
        public var extra: JSONObject {
            get { json.members("extra") }
            set { json.setMembers("extra", newValue) }
        }
        public var uid: String {
            get { json.value("uid") }
            set { json.setValue("uid", newValue) }
        }
    }
    public struct SubjectAccessReviewStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var allowed: Bool {
            get { json.value("allowed") }
            set { json.setRequired("allowed", newValue) }
        }
        public var denied: Bool {
            get { json.value("denied") }
            set { json.setValue("denied", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var evaluationError: String {
            get { json.value("evaluationError") }
            set { json.setValue("evaluationError", newValue) }
        }
    }
    public struct SubjectRulesReviewStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var resourceRules: [AuthorizationV1.ResourceRule] {
            get { json.list("resourceRules") }
            set { json.setList("resourceRules", newValue) }
        }
        public var nonResourceRules: [AuthorizationV1.NonResourceRule] {
            get { json.list("nonResourceRules") }
            set { json.setList("nonResourceRules", newValue) }
        }
        public var incomplete: Bool {
            get { json.value("incomplete") }
            set { json.setRequired("incomplete", newValue) }
        }
        public var evaluationError: String {
            get { json.value("evaluationError") }
            set { json.setValue("evaluationError", newValue) }
        }
    }
}
