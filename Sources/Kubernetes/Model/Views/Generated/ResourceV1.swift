// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum ResourceV1 {
    public struct AllocatedDeviceStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var driver: String {
            get { json.value("driver") }
            set { json.setRequired("driver", newValue) }
        }
        public var pool: String {
            get { json.value("pool") }
            set { json.setRequired("pool", newValue) }
        }
        public var device: String {
            get { json.value("device") }
            set { json.setRequired("device", newValue) }
        }
        public var shareID: String? {
            get { json.optional("shareID") }
            set { json.setOptional("shareID", newValue) }
        }
        public var conditions: [MetaV1.Condition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var data: JSON? {
            get { json.optional("data") }
            set { json.setOptional("data", newValue) }
        }
        public var networkData: JSON? {
            get { json.optional("networkData") }
            set { json.setOptional("networkData", newValue) }
        }
    }
    public struct AllocationResult: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var devices: ResourceV1.DeviceAllocationResult {
            get { json.value("devices") }
            set { json.setValue("devices", newValue) }
        }
        public var nodeSelector: CoreV1.NodeSelector {
            get { json.value("nodeSelector") }
            set { json.setValue("nodeSelector", newValue) }
        }
        public var allocationTimestamp: WallTime? {
            get { json.time("allocationTimestamp") }
            set { json.setTime("allocationTimestamp", newValue) }
        }
    }
    public struct CELDeviceSelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var expression: String {
            get { json.value("expression") }
            set { json.setRequired("expression", newValue) }
        }
    }
    public struct Device: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var attributes: JSONObject {
            get { json.members("attributes") }
            set { json.setMembers("attributes", newValue) }
        }
        public var capacity: JSONObject {
            get { json.members("capacity") }
            set { json.setMembers("capacity", newValue) }
        }
        public var consumesCounters: [JSON] {
            get { json.list("consumesCounters") }
            set { json.setList("consumesCounters", newValue) }
        }
        public var nodeName: String? {
            get { json.optional("nodeName") }
            set { json.setOptional("nodeName", newValue) }
        }
        public var nodeSelector: CoreV1.NodeSelector {
            get { json.value("nodeSelector") }
            set { json.setValue("nodeSelector", newValue) }
        }
        public var allNodes: Bool? {
            get { json.optional("allNodes") }
            set { json.setOptional("allNodes", newValue) }
        }
        public var taints: [ResourceV1.DeviceTaint] {
            get { json.list("taints") }
            set { json.setList("taints", newValue) }
        }
        public var bindsToNode: Bool? {
            get { json.optional("bindsToNode") }
            set { json.setOptional("bindsToNode", newValue) }
        }
        public var bindingConditions: [String] {
            get { json.list("bindingConditions") }
            set { json.setList("bindingConditions", newValue) }
        }
        public var bindingFailureConditions: [String] {
            get { json.list("bindingFailureConditions") }
            set { json.setList("bindingFailureConditions", newValue) }
        }
        public var allowMultipleAllocations: Bool? {
            get { json.optional("allowMultipleAllocations") }
            set { json.setOptional("allowMultipleAllocations", newValue) }
        }
        public var nodeAllocatableResourceMappings: JSONObject {
            get { json.members("nodeAllocatableResourceMappings") }
            set { json.setMembers("nodeAllocatableResourceMappings", newValue) }
        }
    }
    public struct DeviceAllocationConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var source: String {
            get { json.value("source") }
            set { json.setRequired("source", newValue) }
        }
        public var requests: [String] {
            get { json.list("requests") }
            set { json.setList("requests", newValue) }
        }
        public var opaque: JSON? {
            get { json.optional("opaque") }
            set { json.setOptional("opaque", newValue) }
        }
    }
    public struct DeviceAllocationResult: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var results: [ResourceV1.DeviceRequestAllocationResult] {
            get { json.list("results") }
            set { json.setList("results", newValue) }
        }
        public var config: [ResourceV1.DeviceAllocationConfiguration] {
            get { json.list("config") }
            set { json.setList("config", newValue) }
        }
    }
    public struct DeviceClaim: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var requests: [ResourceV1.DeviceRequest] {
            get { json.list("requests") }
            set { json.setList("requests", newValue) }
        }
        public var constraints: [ResourceV1.DeviceConstraint] {
            get { json.list("constraints") }
            set { json.setList("constraints", newValue) }
        }
        public var config: [ResourceV1.DeviceClaimConfiguration] {
            get { json.list("config") }
            set { json.setList("config", newValue) }
        }
    }
    public struct DeviceClaimConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var requests: [String] {
            get { json.list("requests") }
            set { json.setList("requests", newValue) }
        }
        public var opaque: JSON? {
            get { json.optional("opaque") }
            set { json.setOptional("opaque", newValue) }
        }
    }
    public struct DeviceClass: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: ResourceV1.DeviceClassSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct DeviceClassConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var opaque: JSON? {
            get { json.optional("opaque") }
            set { json.setOptional("opaque", newValue) }
        }
    }
    public struct DeviceClassSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var selectors: [ResourceV1.DeviceSelector] {
            get { json.list("selectors") }
            set { json.setList("selectors", newValue) }
        }
        public var config: [ResourceV1.DeviceClassConfiguration] {
            get { json.list("config") }
            set { json.setList("config", newValue) }
        }
        public var extendedResourceName: String? {
            get { json.optional("extendedResourceName") }
            set { json.setOptional("extendedResourceName", newValue) }
        }
    }
    public struct DeviceConfiguration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var opaque: JSON? {
            get { json.optional("opaque") }
            set { json.setOptional("opaque", newValue) }
        }
    }
    public struct DeviceConstraint: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var requests: [String] {
            get { json.list("requests") }
            set { json.setList("requests", newValue) }
        }
        public var matchAttribute: String? {
            get { json.optional("matchAttribute") }
            set { json.setOptional("matchAttribute", newValue) }
        }
        public var distinctAttribute: String? {
            get { json.optional("distinctAttribute") }
            set { json.setOptional("distinctAttribute", newValue) }
        }
    }
    public struct DeviceRequest: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var exactly: ResourceV1.ExactDeviceRequest {
            get { json.value("exactly") }
            set { json.setValue("exactly", newValue) }
        }
        public var firstAvailable: [ResourceV1.DeviceSubRequest] {
            get { json.list("firstAvailable") }
            set { json.setList("firstAvailable", newValue) }
        }
    }
    public struct DeviceRequestAllocationResult: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var request: String {
            get { json.value("request") }
            set { json.setRequired("request", newValue) }
        }
        public var driver: String {
            get { json.value("driver") }
            set { json.setRequired("driver", newValue) }
        }
        public var pool: String {
            get { json.value("pool") }
            set { json.setRequired("pool", newValue) }
        }
        public var device: String {
            get { json.value("device") }
            set { json.setRequired("device", newValue) }
        }
        public var adminAccess: Bool? {
            get { json.optional("adminAccess") }
            set { json.setOptional("adminAccess", newValue) }
        }
        public var tolerations: [ResourceV1.DeviceToleration] {
            get { json.list("tolerations") }
            set { json.setList("tolerations", newValue) }
        }
        public var bindingConditions: [String] {
            get { json.list("bindingConditions") }
            set { json.setList("bindingConditions", newValue) }
        }
        public var bindingFailureConditions: [String] {
            get { json.list("bindingFailureConditions") }
            set { json.setList("bindingFailureConditions", newValue) }
        }
        public var shareID: String? {
            get { json.optional("shareID") }
            set { json.setOptional("shareID", newValue) }
        }
        public var consumedCapacity: JSONObject {
            get { json.members("consumedCapacity") }
            set { json.setMembers("consumedCapacity", newValue) }
        }
    }
    public struct DeviceSelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var cel: ResourceV1.CELDeviceSelector {
            get { json.value("cel") }
            set { json.setValue("cel", newValue) }
        }
    }
    public struct DeviceSubRequest: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var deviceClassName: String {
            get { json.value("deviceClassName") }
            set { json.setRequired("deviceClassName", newValue) }
        }
        public var selectors: [ResourceV1.DeviceSelector] {
            get { json.list("selectors") }
            set { json.setList("selectors", newValue) }
        }
        public var allocationMode: String {
            get { json.value("allocationMode") }
            set { json.setValue("allocationMode", newValue) }
        }
        public var count: Int64 {
            get { json.value("count") }
            set { json.setValue("count", newValue) }
        }
        public var tolerations: [ResourceV1.DeviceToleration] {
            get { json.list("tolerations") }
            set { json.setList("tolerations", newValue) }
        }
        public var capacity: JSON? {
            get { json.optional("capacity") }
            set { json.setOptional("capacity", newValue) }
        }
    }
    public struct DeviceTaint: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var value: String {
            get { json.value("value") }
            set { json.setValue("value", newValue) }
        }
        public var effect: String {
            get { json.value("effect") }
            set { json.setRequired("effect", newValue) }
        }
        public var timeAdded: WallTime? {
            get { json.time("timeAdded") }
            set { json.setTime("timeAdded", newValue) }
        }
    }
    public struct DeviceToleration: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var key: String {
            get { json.value("key") }
            set { json.setValue("key", newValue) }
        }
        public var `operator`: String {
            get { json.value("operator") }
            set { json.setValue("operator", newValue) }
        }
        public var value: String {
            get { json.value("value") }
            set { json.setValue("value", newValue) }
        }
        public var effect: String {
            get { json.value("effect") }
            set { json.setValue("effect", newValue) }
        }
        public var tolerationSeconds: Int64? {
            get { json.optional("tolerationSeconds") }
            set { json.setOptional("tolerationSeconds", newValue) }
        }
    }
    public struct ExactDeviceRequest: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var deviceClassName: String {
            get { json.value("deviceClassName") }
            set { json.setRequired("deviceClassName", newValue) }
        }
        public var selectors: [ResourceV1.DeviceSelector] {
            get { json.list("selectors") }
            set { json.setList("selectors", newValue) }
        }
        public var allocationMode: String {
            get { json.value("allocationMode") }
            set { json.setValue("allocationMode", newValue) }
        }
        public var count: Int64 {
            get { json.value("count") }
            set { json.setValue("count", newValue) }
        }
        public var adminAccess: Bool? {
            get { json.optional("adminAccess") }
            set { json.setOptional("adminAccess", newValue) }
        }
        public var tolerations: [ResourceV1.DeviceToleration] {
            get { json.list("tolerations") }
            set { json.setList("tolerations", newValue) }
        }
        public var capacity: JSON? {
            get { json.optional("capacity") }
            set { json.setOptional("capacity", newValue) }
        }
    }
    public struct ResourceClaim: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: ResourceV1.ResourceClaimSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: ResourceV1.ResourceClaimStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct ResourceClaimConsumerReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiGroup: String {
            get { json.value("apiGroup") }
            set { json.setValue("apiGroup", newValue) }
        }
        public var resource: String {
            get { json.value("resource") }
            set { json.setRequired("resource", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var uid: String {
            get { json.value("uid") }
            set { json.setRequired("uid", newValue) }
        }
    }
    public struct ResourceClaimSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var devices: ResourceV1.DeviceClaim {
            get { json.value("devices") }
            set { json.setValue("devices", newValue) }
        }
    }
    public struct ResourceClaimStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var allocation: ResourceV1.AllocationResult {
            get { json.value("allocation") }
            set { json.setValue("allocation", newValue) }
        }
        public var reservedFor: [ResourceV1.ResourceClaimConsumerReference] {
            get { json.list("reservedFor") }
            set { json.setList("reservedFor", newValue) }
        }
        public var devices: [ResourceV1.AllocatedDeviceStatus] {
            get { json.list("devices") }
            set { json.setList("devices", newValue) }
        }
    }
    public struct ResourceClaimTemplate: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: ResourceV1.ResourceClaimTemplateSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct ResourceClaimTemplateSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: ResourceV1.ResourceClaimSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct ResourcePool: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var generation: Int64 {
            get { json.value("generation") }
            set { json.setRequired("generation", newValue) }
        }
        public var resourceSliceCount: Int64 {
            get { json.value("resourceSliceCount") }
            set { json.setRequired("resourceSliceCount", newValue) }
        }
    }
    public struct ResourceSlice: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: ResourceV1.ResourceSliceSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct ResourceSliceSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var driver: String {
            get { json.value("driver") }
            set { json.setRequired("driver", newValue) }
        }
        public var pool: ResourceV1.ResourcePool {
            get { json.value("pool") }
            set { json.setValue("pool", newValue) }
        }
        public var nodeName: String? {
            get { json.optional("nodeName") }
            set { json.setOptional("nodeName", newValue) }
        }
        public var nodeSelector: CoreV1.NodeSelector {
            get { json.value("nodeSelector") }
            set { json.setValue("nodeSelector", newValue) }
        }
        public var allNodes: Bool? {
            get { json.optional("allNodes") }
            set { json.setOptional("allNodes", newValue) }
        }
        public var devices: [ResourceV1.Device] {
            get { json.list("devices") }
            set { json.setList("devices", newValue) }
        }
        public var perDeviceNodeSelection: Bool? {
            get { json.optional("perDeviceNodeSelection") }
            set { json.setOptional("perDeviceNodeSelection", newValue) }
        }
        public var sharedCounters: [JSON] {
            get { json.list("sharedCounters") }
            set { json.setList("sharedCounters", newValue) }
        }
    }
}
