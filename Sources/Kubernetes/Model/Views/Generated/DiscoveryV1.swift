// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum DiscoveryV1 {
    public struct Endpoint: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var addresses: [String] {
            get { json.list("addresses") }
            set { json.setList("addresses", newValue) }
        }
        public var conditions: DiscoveryV1.EndpointConditions {
            get { json.value("conditions") }
            set { json.setValue("conditions", newValue) }
        }
        public var hostname: String? {
            get { json.optional("hostname") }
            set { json.setOptional("hostname", newValue) }
        }
        public var targetRef: CoreV1.ObjectReference {
            get { json.value("targetRef") }
            set { json.setValue("targetRef", newValue) }
        }
        public var deprecatedTopology: [String: String] {
            get { json.strings("deprecatedTopology") }
            set { json.setStrings("deprecatedTopology", newValue) }
        }
        public var nodeName: String? {
            get { json.optional("nodeName") }
            set { json.setOptional("nodeName", newValue) }
        }
        public var zone: String? {
            get { json.optional("zone") }
            set { json.setOptional("zone", newValue) }
        }
        public var hints: DiscoveryV1.EndpointHints {
            get { json.value("hints") }
            set { json.setValue("hints", newValue) }
        }
    }
    public struct EndpointConditions: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ready: Bool? {
            get { json.optional("ready") }
            set { json.setOptional("ready", newValue) }
        }
        public var serving: Bool? {
            get { json.optional("serving") }
            set { json.setOptional("serving", newValue) }
        }
        public var terminating: Bool? {
            get { json.optional("terminating") }
            set { json.setOptional("terminating", newValue) }
        }
    }
    public struct EndpointHints: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var forZones: [DiscoveryV1.ForZone] {
            get { json.list("forZones") }
            set { json.setList("forZones", newValue) }
        }
        public var forNodes: [DiscoveryV1.ForNode] {
            get { json.list("forNodes") }
            set { json.setList("forNodes", newValue) }
        }
    }
    public struct EndpointPort: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String? {
            get { json.optional("name") }
            set { json.setOptional("name", newValue) }
        }
        public var `protocol`: String? {
            get { json.optional("protocol") }
            set { json.setOptional("protocol", newValue) }
        }
        public var port: Int64? {
            get { json.optional("port") }
            set { json.setOptional("port", newValue) }
        }
        public var appProtocol: String? {
            get { json.optional("appProtocol") }
            set { json.setOptional("appProtocol", newValue) }
        }
    }
    public struct EndpointSlice: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var addressType: String {
            get { json.value("addressType") }
            set { json.setRequired("addressType", newValue) }
        }
        public var endpoints: [DiscoveryV1.Endpoint] {
            get { json.list("endpoints") }
            set { json.setList("endpoints", newValue) }
        }
        public var ports: [DiscoveryV1.EndpointPort] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
    }
    public struct ForNode: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
    }
    public struct ForZone: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
    }
}
