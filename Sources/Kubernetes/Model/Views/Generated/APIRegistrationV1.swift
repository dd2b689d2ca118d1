// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum APIRegistrationV1 {
    public struct APIService: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: APIRegistrationV1.APIServiceSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: APIRegistrationV1.APIServiceStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct APIServiceCondition: DocumentView {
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
    public struct APIServiceSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var service: APIRegistrationV1.ServiceReference {
            get { json.value("service") }
            set { json.setValue("service", newValue) }
        }
        public var group: String {
            get { json.value("group") }
            set { json.setValue("group", newValue) }
        }
        public var version: String {
            get { json.value("version") }
            set { json.setValue("version", newValue) }
        }
        public var insecureSkipTLSVerify: Bool {
            get { json.value("insecureSkipTLSVerify") }
            set { json.setValue("insecureSkipTLSVerify", newValue) }
        }
        public var caBundle: String {
            get { json.value("caBundle") }
            set { json.setValue("caBundle", newValue) }
        }
        public var groupPriorityMinimum: Int64 {
            get { json.value("groupPriorityMinimum") }
            set { json.setRequired("groupPriorityMinimum", newValue) }
        }
        public var versionPriority: Int64 {
            get { json.value("versionPriority") }
            set { json.setRequired("versionPriority", newValue) }
        }
    }
    public struct APIServiceStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var conditions: [APIRegistrationV1.APIServiceCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct ServiceReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var port: Int64? {
            get { json.optional("port") }
            set { json.setOptional("port", newValue) }
        }
    }
}
