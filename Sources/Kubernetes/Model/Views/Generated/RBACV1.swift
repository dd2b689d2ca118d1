// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum RBACV1 {
    public struct AggregationRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var clusterRoleSelectors: [MetaV1.LabelSelector] {
            get { json.list("clusterRoleSelectors") }
            set { json.setList("clusterRoleSelectors", newValue) }
        }
    }
    public struct ClusterRole: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var rules: [RBACV1.PolicyRule] {
            get { json.list("rules") }
            set { json.setList("rules", newValue) }
        }
        public var aggregationRule: RBACV1.AggregationRule {
            get { json.value("aggregationRule") }
            set { json.setValue("aggregationRule", newValue) }
        }
    }
    public struct ClusterRoleBinding: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var subjects: [RBACV1.Subject] {
            get { json.list("subjects") }
            set { json.setList("subjects", newValue) }
        }
        public var roleRef: RBACV1.RoleRef {
            get { json.value("roleRef") }
            set { json.setValue("roleRef", newValue) }
        }
    }
    public struct PolicyRule: DocumentView {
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
        public var nonResourceURLs: [String] {
            get { json.list("nonResourceURLs") }
            set { json.setList("nonResourceURLs", newValue) }
        }
    }
    public struct Role: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var rules: [RBACV1.PolicyRule] {
            get { json.list("rules") }
            set { json.setList("rules", newValue) }
        }
    }
    public struct RoleBinding: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var subjects: [RBACV1.Subject] {
            get { json.list("subjects") }
            set { json.setList("subjects", newValue) }
        }
        public var roleRef: RBACV1.RoleRef {
            get { json.value("roleRef") }
            set { json.setValue("roleRef", newValue) }
        }
    }
    public struct RoleRef: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiGroup: String {
            get { json.value("apiGroup") }
            set { json.setRequired("apiGroup", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setRequired("kind", newValue) }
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
        public var apiGroup: String {
            get { json.value("apiGroup") }
            set { json.setValue("apiGroup", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
    }
}
