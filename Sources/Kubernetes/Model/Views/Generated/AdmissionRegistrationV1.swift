// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum AdmissionRegistrationV1 {
    public struct ApplyConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var expression: String {
            get { json.value("expression") }
            set { json.setValue("expression", newValue) }
        }
    }
    public struct AuditAnnotation: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var valueExpression: String {
            get { json.value("valueExpression") }
            set { json.setRequired("valueExpression", newValue) }
        }
    }
    public struct ExpressionWarning: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var fieldRef: String {
            get { json.value("fieldRef") }
            set { json.setRequired("fieldRef", newValue) }
        }
        public var warning: String {
            get { json.value("warning") }
            set { json.setRequired("warning", newValue) }
        }
    }
    public struct JSONPatch: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var expression: String {
            get { json.value("expression") }
            set { json.setValue("expression", newValue) }
        }
    }
    public struct MatchCondition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var expression: String {
            get { json.value("expression") }
            set { json.setRequired("expression", newValue) }
        }
    }
    public struct MatchResources: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var namespaceSelector: MetaV1.LabelSelector {
            get { json.value("namespaceSelector") }
            set { json.setValue("namespaceSelector", newValue) }
        }
        public var objectSelector: MetaV1.LabelSelector {
            get { json.value("objectSelector") }
            set { json.setValue("objectSelector", newValue) }
        }
        public var resourceRules: [AdmissionRegistrationV1.NamedRuleWithOperations] {
            get { json.list("resourceRules") }
            set { json.setList("resourceRules", newValue) }
        }
        public var excludeResourceRules: [AdmissionRegistrationV1.NamedRuleWithOperations] {
            get { json.list("excludeResourceRules") }
            set { json.setList("excludeResourceRules", newValue) }
        }
        public var matchPolicy: String? {
            get { json.optional("matchPolicy") }
            set { json.setOptional("matchPolicy", newValue) }
        }
    }
    public struct MutatingAdmissionPolicy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AdmissionRegistrationV1.MutatingAdmissionPolicySpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct MutatingAdmissionPolicyBinding: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AdmissionRegistrationV1.MutatingAdmissionPolicyBindingSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct MutatingAdmissionPolicyBindingSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var policyName: String {
            get { json.value("policyName") }
            set { json.setValue("policyName", newValue) }
        }
        public var paramRef: AdmissionRegistrationV1.ParamRef {
            get { json.value("paramRef") }
            set { json.setValue("paramRef", newValue) }
        }
        public var matchResources: AdmissionRegistrationV1.MatchResources {
            get { json.value("matchResources") }
            set { json.setValue("matchResources", newValue) }
        }
    }
    public struct MutatingAdmissionPolicySpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var paramKind: AdmissionRegistrationV1.ParamKind {
            get { json.value("paramKind") }
            set { json.setValue("paramKind", newValue) }
        }
        public var matchConstraints: AdmissionRegistrationV1.MatchResources {
            get { json.value("matchConstraints") }
            set { json.setValue("matchConstraints", newValue) }
        }
        public var variables: [AdmissionRegistrationV1.Variable] {
            get { json.list("variables") }
            set { json.setList("variables", newValue) }
        }
        public var mutations: [AdmissionRegistrationV1.Mutation] {
            get { json.list("mutations") }
            set { json.setList("mutations", newValue) }
        }
        public var failurePolicy: String? {
            get { json.optional("failurePolicy") }
            set { json.setOptional("failurePolicy", newValue) }
        }
        public var matchConditions: [AdmissionRegistrationV1.MatchCondition] {
            get { json.list("matchConditions") }
            set { json.setList("matchConditions", newValue) }
        }
        public var reinvocationPolicy: String {
            get { json.value("reinvocationPolicy") }
            set { json.setValue("reinvocationPolicy", newValue) }
        }
    }
    public struct MutatingWebhook: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var clientConfig: AdmissionRegistrationV1.WebhookClientConfig {
            get { json.value("clientConfig") }
            set { json.setValue("clientConfig", newValue) }
        }
        public var rules: [AdmissionRegistrationV1.RuleWithOperations] {
            get { json.list("rules") }
            set { json.setList("rules", newValue) }
        }
        public var failurePolicy: String? {
            get { json.optional("failurePolicy") }
            set { json.setOptional("failurePolicy", newValue) }
        }
        public var matchPolicy: String? {
            get { json.optional("matchPolicy") }
            set { json.setOptional("matchPolicy", newValue) }
        }
        public var namespaceSelector: MetaV1.LabelSelector {
            get { json.value("namespaceSelector") }
            set { json.setValue("namespaceSelector", newValue) }
        }
        public var objectSelector: MetaV1.LabelSelector {
            get { json.value("objectSelector") }
            set { json.setValue("objectSelector", newValue) }
        }
        public var sideEffects: String? {
            get { json.optional("sideEffects") }
            set { json.setOptional("sideEffects", newValue) }
        }
        public var timeoutSeconds: Int64? {
            get { json.optional("timeoutSeconds") }
            set { json.setOptional("timeoutSeconds", newValue) }
        }
        public var admissionReviewVersions: [String] {
            get { json.list("admissionReviewVersions") }
            set { json.setList("admissionReviewVersions", newValue) }
        }
        public var reinvocationPolicy: String? {
            get { json.optional("reinvocationPolicy") }
            set { json.setOptional("reinvocationPolicy", newValue) }
        }
        public var matchConditions: [AdmissionRegistrationV1.MatchCondition] {
            get { json.list("matchConditions") }
            set { json.setList("matchConditions", newValue) }
        }
    }
    public struct MutatingWebhookConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var webhooks: [AdmissionRegistrationV1.MutatingWebhook] {
            get { json.list("webhooks") }
            set { json.setList("webhooks", newValue) }
        }
    }
    public struct Mutation: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var patchType: String {
            get { json.value("patchType") }
            set { json.setRequired("patchType", newValue) }
        }
        public var applyConfiguration: AdmissionRegistrationV1.ApplyConfiguration {
            get { json.value("applyConfiguration") }
            set { json.setValue("applyConfiguration", newValue) }
        }
        public var jsonPatch: AdmissionRegistrationV1.JSONPatch {
            get { json.value("jsonPatch") }
            set { json.setValue("jsonPatch", newValue) }
        }
    }
    public struct NamedRuleWithOperations: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var resourceNames: [String] {
            get { json.list("resourceNames") }
            set { json.setList("resourceNames", newValue) }
        }
        public var operations: [String] {
            get { json.list("operations") }
            set { json.setList("operations", newValue) }
        }
        public var apiGroups: [String] {
            get { json.list("apiGroups") }
            set { json.setList("apiGroups", newValue) }
        }
        public var apiVersions: [String] {
            get { json.list("apiVersions") }
            set { json.setList("apiVersions", newValue) }
        }
        public var resources: [String] {
            get { json.list("resources") }
            set { json.setList("resources", newValue) }
        }
        public var scope: String? {
            get { json.optional("scope") }
            set { json.setOptional("scope", newValue) }
        }
    }
    public struct ParamKind: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiVersion: String {
            get { json.value("apiVersion") }
            set { json.setValue("apiVersion", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setValue("kind", newValue) }
        }
    }
    public struct ParamRef: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
        public var parameterNotFoundAction: String? {
            get { json.optional("parameterNotFoundAction") }
            set { json.setOptional("parameterNotFoundAction", newValue) }
        }
    }
    public struct Rule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiGroups: [String] {
            get { json.list("apiGroups") }
            set { json.setList("apiGroups", newValue) }
        }
        public var apiVersions: [String] {
            get { json.list("apiVersions") }
            set { json.setList("apiVersions", newValue) }
        }
        public var resources: [String] {
            get { json.list("resources") }
            set { json.setList("resources", newValue) }
        }
        public var scope: String? {
            get { json.optional("scope") }
            set { json.setOptional("scope", newValue) }
        }
    }
    public struct RuleWithOperations: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var operations: [String] {
            get { json.list("operations") }
            set { json.setList("operations", newValue) }
        }
        public var apiGroups: [String] {
            get { json.list("apiGroups") }
            set { json.setList("apiGroups", newValue) }
        }
        public var apiVersions: [String] {
            get { json.list("apiVersions") }
            set { json.setList("apiVersions", newValue) }
        }
        public var resources: [String] {
            get { json.list("resources") }
            set { json.setList("resources", newValue) }
        }
        public var scope: String? {
            get { json.optional("scope") }
            set { json.setOptional("scope", newValue) }
        }
    }
    public struct ServiceReference: DocumentView {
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
        public var path: String? {
            get { json.optional("path") }
            set { json.setOptional("path", newValue) }
        }
        public var port: Int64? {
            get { json.optional("port") }
            set { json.setOptional("port", newValue) }
        }
    }
    public struct TypeChecking: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var expressionWarnings: [AdmissionRegistrationV1.ExpressionWarning] {
            get { json.list("expressionWarnings") }
            set { json.setList("expressionWarnings", newValue) }
        }
    }
    public struct ValidatingAdmissionPolicy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AdmissionRegistrationV1.ValidatingAdmissionPolicySpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AdmissionRegistrationV1.ValidatingAdmissionPolicyStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct ValidatingAdmissionPolicyBinding: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AdmissionRegistrationV1.ValidatingAdmissionPolicyBindingSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct ValidatingAdmissionPolicyBindingSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var policyName: String {
            get { json.value("policyName") }
            set { json.setValue("policyName", newValue) }
        }
        public var paramRef: AdmissionRegistrationV1.ParamRef {
            get { json.value("paramRef") }
            set { json.setValue("paramRef", newValue) }
        }
        public var matchResources: AdmissionRegistrationV1.MatchResources {
            get { json.value("matchResources") }
            set { json.setValue("matchResources", newValue) }
        }
        public var validationActions: [String] {
            get { json.list("validationActions") }
            set { json.setList("validationActions", newValue) }
        }
    }
    public struct ValidatingAdmissionPolicySpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var paramKind: AdmissionRegistrationV1.ParamKind {
            get { json.value("paramKind") }
            set { json.setValue("paramKind", newValue) }
        }
        public var matchConstraints: AdmissionRegistrationV1.MatchResources {
            get { json.value("matchConstraints") }
            set { json.setValue("matchConstraints", newValue) }
        }
        public var validations: [AdmissionRegistrationV1.Validation] {
            get { json.list("validations") }
            set { json.setList("validations", newValue) }
        }
        public var failurePolicy: String? {
            get { json.optional("failurePolicy") }
            set { json.setOptional("failurePolicy", newValue) }
        }
        public var auditAnnotations: [AdmissionRegistrationV1.AuditAnnotation] {
            get { json.list("auditAnnotations") }
            set { json.setList("auditAnnotations", newValue) }
        }
        public var matchConditions: [AdmissionRegistrationV1.MatchCondition] {
            get { json.list("matchConditions") }
            set { json.setList("matchConditions", newValue) }
        }
        public var variables: [AdmissionRegistrationV1.Variable] {
            get { json.list("variables") }
            set { json.setList("variables", newValue) }
        }
    }
    public struct ValidatingAdmissionPolicyStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var typeChecking: AdmissionRegistrationV1.TypeChecking {
            get { json.value("typeChecking") }
            set { json.setValue("typeChecking", newValue) }
        }
        public var conditions: [MetaV1.Condition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct ValidatingWebhook: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var clientConfig: AdmissionRegistrationV1.WebhookClientConfig {
            get { json.value("clientConfig") }
            set { json.setValue("clientConfig", newValue) }
        }
        public var rules: [AdmissionRegistrationV1.RuleWithOperations] {
            get { json.list("rules") }
            set { json.setList("rules", newValue) }
        }
        public var failurePolicy: String? {
            get { json.optional("failurePolicy") }
            set { json.setOptional("failurePolicy", newValue) }
        }
        public var matchPolicy: String? {
            get { json.optional("matchPolicy") }
            set { json.setOptional("matchPolicy", newValue) }
        }
        public var namespaceSelector: MetaV1.LabelSelector {
            get { json.value("namespaceSelector") }
            set { json.setValue("namespaceSelector", newValue) }
        }
        public var objectSelector: MetaV1.LabelSelector {
            get { json.value("objectSelector") }
            set { json.setValue("objectSelector", newValue) }
        }
        public var sideEffects: String? {
            get { json.optional("sideEffects") }
            set { json.setOptional("sideEffects", newValue) }
        }
        public var timeoutSeconds: Int64? {
            get { json.optional("timeoutSeconds") }
            set { json.setOptional("timeoutSeconds", newValue) }
        }
        public var admissionReviewVersions: [String] {
            get { json.list("admissionReviewVersions") }
            set { json.setList("admissionReviewVersions", newValue) }
        }
        public var matchConditions: [AdmissionRegistrationV1.MatchCondition] {
            get { json.list("matchConditions") }
            set { json.setList("matchConditions", newValue) }
        }
    }
    public struct ValidatingWebhookConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var webhooks: [AdmissionRegistrationV1.ValidatingWebhook] {
            get { json.list("webhooks") }
            set { json.setList("webhooks", newValue) }
        }
    }
    public struct Validation: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var expression: String {
            get { json.value("expression") }
            set { json.setRequired("expression", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var reason: String? {
            get { json.optional("reason") }
            set { json.setOptional("reason", newValue) }
        }
        public var messageExpression: String {
            get { json.value("messageExpression") }
            set { json.setValue("messageExpression", newValue) }
        }
    }
    public struct Variable: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var expression: String {
            get { json.value("expression") }
            set { json.setRequired("expression", newValue) }
        }
    }
    public struct WebhookClientConfig: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var url: String? {
            get { json.optional("url") }
            set { json.setOptional("url", newValue) }
        }
        public var service: AdmissionRegistrationV1.ServiceReference {
            get { json.value("service") }
            set { json.setValue("service", newValue) }
        }
        public var caBundle: String {
            get { json.value("caBundle") }
            set { json.setValue("caBundle", newValue) }
        }
    }
}
