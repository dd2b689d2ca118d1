// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum AdmissionV1 {
    public struct AdmissionRequest: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var uid: String {
            get { json.value("uid") }
            set { json.setRequired("uid", newValue) }
        }
        public var kind: MetaV1.GroupVersionKind {
            get { json.value("kind") }
            set { json.setValue("kind", newValue) }
        }
        public var resource: MetaV1.GroupVersionResource {
            get { json.value("resource") }
            set { json.setValue("resource", newValue) }
        }
        public var subResource: String {
            get { json.value("subResource") }
            set { json.setValue("subResource", newValue) }
        }
        public var requestKind: MetaV1.GroupVersionKind {
            get { json.value("requestKind") }
            set { json.setValue("requestKind", newValue) }
        }
        public var requestResource: MetaV1.GroupVersionResource {
            get { json.value("requestResource") }
            set { json.setValue("requestResource", newValue) }
        }
        public var requestSubResource: String {
            get { json.value("requestSubResource") }
            set { json.setValue("requestSubResource", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
        public var operation: String {
            get { json.value("operation") }
            set { json.setRequired("operation", newValue) }
        }
        public var userInfo: AuthenticationV1.UserInfo {
            get { json.value("userInfo") }
            set { json.setValue("userInfo", newValue) }
        }
        public var object: JSON? {
            get { json.optional("object") }
            set { json.setOptional("object", newValue) }
        }
        public var oldObject: JSON? {
            get { json.optional("oldObject") }
            set { json.setOptional("oldObject", newValue) }
        }
        public var dryRun: Bool? {
            get { json.optional("dryRun") }
            set { json.setOptional("dryRun", newValue) }
        }
        public var options: JSON? {
            get { json.optional("options") }
            set { json.setOptional("options", newValue) }
        }
    }
    public struct AdmissionResponse: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var uid: String {
            get { json.value("uid") }
            set { json.setRequired("uid", newValue) }
        }
        public var allowed: Bool {
            get { json.value("allowed") }
            set { json.setRequired("allowed", newValue) }
        }
        public var status: MetaV1.Status {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
        public var patch: String {
            get { json.value("patch") }
            set { json.setValue("patch", newValue) }
        }
        public var patchType: String? {
            get { json.optional("patchType") }
            set { json.setOptional("patchType", newValue) }
        }
        public var auditAnnotations: [String: String] {
            get { json.strings("auditAnnotations") }
            set { json.setStrings("auditAnnotations", newValue) }
        }
        public var warnings: [String] {
            get { json.list("warnings") }
            set { json.setList("warnings", newValue) }
        }
    }
    public struct AdmissionReview: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var request: AdmissionV1.AdmissionRequest {
            get { json.value("request") }
            set { json.setValue("request", newValue) }
        }
        public var response: AdmissionV1.AdmissionResponse {
            get { json.value("response") }
            set { json.setValue("response", newValue) }
        }
    }
}
