// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum AuthenticationV1 {
    public struct BoundObjectReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var kind: String {
            get { json.value("kind") }
            set { json.setValue("kind", newValue) }
        }
        public var apiVersion: String {
            get { json.value("apiVersion") }
            set { json.setValue("apiVersion", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var uid: String {
            get { json.value("uid") }
            set { json.setValue("uid", newValue) }
        }
    }
    public struct TokenRequest: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AuthenticationV1.TokenRequestSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AuthenticationV1.TokenRequestStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct TokenRequestSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var audiences: [String] {
            get { json.list("audiences") }
            set { json.setList("audiences", newValue) }
        }
        public var expirationSeconds: Int64? {
            get { json.optional("expirationSeconds") }
            set { json.setOptional("expirationSeconds", newValue) }
        }
        public var boundObjectRef: AuthenticationV1.BoundObjectReference {
            get { json.value("boundObjectRef") }
            set { json.setValue("boundObjectRef", newValue) }
        }
    }
    public struct TokenRequestStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var token: String {
            get { json.value("token") }
            set { json.setRequired("token", newValue) }
        }
        public var expirationTimestamp: WallTime? {
            get { json.time("expirationTimestamp") }
            set { json.setTime("expirationTimestamp", newValue) }
        }
    }
    public struct TokenReview: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AuthenticationV1.TokenReviewSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AuthenticationV1.TokenReviewStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct TokenReviewSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var token: String {
            get { json.value("token") }
            set { json.setValue("token", newValue) }
        }
        public var audiences: [String] {
            get { json.list("audiences") }
            set { json.setList("audiences", newValue) }
        }
    }
    public struct TokenReviewStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var authenticated: Bool {
            get { json.value("authenticated") }
            set { json.setValue("authenticated", newValue) }
        }
        public var user: AuthenticationV1.UserInfo {
            get { json.value("user") }
            set { json.setValue("user", newValue) }
        }
        public var audiences: [String] {
            get { json.list("audiences") }
            set { json.setList("audiences", newValue) }
        }
        public var error: String {
            get { json.value("error") }
            set { json.setValue("error", newValue) }
        }
    }
    public struct UserInfo: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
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
}
