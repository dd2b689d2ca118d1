// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum CertificatesV1 {
    public struct CertificateSigningRequest: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CertificatesV1.CertificateSigningRequestSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CertificatesV1.CertificateSigningRequestStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct CertificateSigningRequestCondition: DocumentView {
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
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var lastUpdateTime: WallTime? {
            get { json.time("lastUpdateTime") }
            set { json.setTime("lastUpdateTime", newValue) }
        }
        public var lastTransitionTime: WallTime? {
            get { json.time("lastTransitionTime") }
            set { json.setTime("lastTransitionTime", newValue) }
        }
    }
    public struct CertificateSigningRequestSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var request: String {
            get { json.value("request") }
            set { json.setRequired("request", newValue) }
        }
        public var signerName: String {
            get { json.value("signerName") }
            set { json.setRequired("signerName", newValue) }
        }
        public var expirationSeconds: Int64? {
            get { json.optional("expirationSeconds") }
            set { json.setOptional("expirationSeconds", newValue) }
        }
        public var usages: [String] {
            get { json.list("usages") }
            set { json.setList("usages", newValue) }
        }
        public var username: String {
            get { json.value("username") }
            set { json.setValue("username", newValue) }
        }
        public var uid: String {
            get { json.value("uid") }
            set { json.setValue("uid", newValue) }
        }
        public var groups: [String] {
            get { json.list("groups") }
            set { json.setList("groups", newValue) }
        }
        public var extra: JSONObject {
            get { json.members("extra") }
            set { json.setMembers("extra", newValue) }
        }
    }
    public struct CertificateSigningRequestStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var conditions: [CertificatesV1.CertificateSigningRequestCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var certificate: String {
            get { json.value("certificate") }
            set { json.setValue("certificate", newValue) }
        }
    }
}
