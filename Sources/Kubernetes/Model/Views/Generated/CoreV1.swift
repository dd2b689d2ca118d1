// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum CoreV1 {
    public struct Affinity: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var nodeAffinity: CoreV1.NodeAffinity {
            get { json.value("nodeAffinity") }
            set { json.setValue("nodeAffinity", newValue) }
        }
        public var podAffinity: CoreV1.PodAffinity {
            get { json.value("podAffinity") }
            set { json.setValue("podAffinity", newValue) }
        }
        public var podAntiAffinity: CoreV1.PodAntiAffinity {
            get { json.value("podAntiAffinity") }
            set { json.setValue("podAntiAffinity", newValue) }
        }
    }
    public struct AppArmorProfile: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var localhostProfile: String? {
            get { json.optional("localhostProfile") }
            set { json.setOptional("localhostProfile", newValue) }
        }
    }
    public struct AttachedVolume: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var devicePath: String {
            get { json.value("devicePath") }
            set { json.setRequired("devicePath", newValue) }
        }
    }
    public struct Binding: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var target: CoreV1.ObjectReference {
            get { json.value("target") }
            set { json.setValue("target", newValue) }
        }
    }
    public struct CSIPersistentVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var driver: String {
            get { json.value("driver") }
            set { json.setRequired("driver", newValue) }
        }
        public var volumeHandle: String {
            get { json.value("volumeHandle") }
            set { json.setRequired("volumeHandle", newValue) }
        }
        public var readOnly: Bool {
            get { json.value("readOnly") }
            set { json.setValue("readOnly", newValue) }
        }
        public var fsType: String {
            get { json.value("fsType") }
            set { json.setValue("fsType", newValue) }
        }
        public var volumeAttributes: [String: String] {
            get { json.strings("volumeAttributes") }
            set { json.setStrings("volumeAttributes", newValue) }
        }
        public var controllerPublishSecretRef: CoreV1.SecretReference {
            get { json.value("controllerPublishSecretRef") }
            set { json.setValue("controllerPublishSecretRef", newValue) }
        }
        public var nodeStageSecretRef: CoreV1.SecretReference {
            get { json.value("nodeStageSecretRef") }
            set { json.setValue("nodeStageSecretRef", newValue) }
        }
        public var nodePublishSecretRef: CoreV1.SecretReference {
            get { json.value("nodePublishSecretRef") }
            set { json.setValue("nodePublishSecretRef", newValue) }
        }
        public var controllerExpandSecretRef: CoreV1.SecretReference {
            get { json.value("controllerExpandSecretRef") }
            set { json.setValue("controllerExpandSecretRef", newValue) }
        }
        public var nodeExpandSecretRef: CoreV1.SecretReference {
            get { json.value("nodeExpandSecretRef") }
            set { json.setValue("nodeExpandSecretRef", newValue) }
        }
    }
    public struct CSIVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var driver: String {
            get { json.value("driver") }
            set { json.setRequired("driver", newValue) }
        }
        public var readOnly: Bool? {
            get { json.optional("readOnly") }
            set { json.setOptional("readOnly", newValue) }
        }
        public var fsType: String? {
            get { json.optional("fsType") }
            set { json.setOptional("fsType", newValue) }
        }
        public var volumeAttributes: [String: String] {
            get { json.strings("volumeAttributes") }
            set { json.setStrings("volumeAttributes", newValue) }
        }
        public var nodePublishSecretRef: CoreV1.LocalObjectReference {
            get { json.value("nodePublishSecretRef") }
            set { json.setValue("nodePublishSecretRef", newValue) }
        }
    }
    public struct Capabilities: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var add: [String] {
            get { json.list("add") }
            set { json.setList("add", newValue) }
        }
        public var drop: [String] {
            get { json.list("drop") }
            set { json.setList("drop", newValue) }
        }
    }
    public struct ClientIPConfig: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var timeoutSeconds: Int64? {
            get { json.optional("timeoutSeconds") }
            set { json.setOptional("timeoutSeconds", newValue) }
        }
    }
    public struct ClusterTrustBundleProjection: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String? {
            get { json.optional("name") }
            set { json.setOptional("name", newValue) }
        }
        public var signerName: String? {
            get { json.optional("signerName") }
            set { json.setOptional("signerName", newValue) }
        }
        public var labelSelector: MetaV1.LabelSelector {
            get { json.value("labelSelector") }
            set { json.setValue("labelSelector", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
        public var path: String {
            get { json.value("path") }
            set { json.setRequired("path", newValue) }
        }
    }
    public struct ConfigMap: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var immutable: Bool? {
            get { json.optional("immutable") }
            set { json.setOptional("immutable", newValue) }
        }
        public var data: [String: String] {
            get { json.strings("data") }
            set { json.setStrings("data", newValue) }
        }
        public var binaryData: [String: String] {
            get { json.strings("binaryData") }
            set { json.setStrings("binaryData", newValue) }
        }
    }
    public struct ConfigMapEnvSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct ConfigMapKeySelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct ConfigMapProjection: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var items: [CoreV1.KeyToPath] {
            get { json.list("items") }
            set { json.setList("items", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct ConfigMapVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var items: [CoreV1.KeyToPath] {
            get { json.list("items") }
            set { json.setList("items", newValue) }
        }
        public var defaultMode: Int64? {
            get { json.optional("defaultMode") }
            set { json.setOptional("defaultMode", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct Container: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var image: String {
            get { json.value("image") }
            set { json.setValue("image", newValue) }
        }
        public var command: [String] {
            get { json.list("command") }
            set { json.setList("command", newValue) }
        }
        public var args: [String] {
            get { json.list("args") }
            set { json.setList("args", newValue) }
        }
        public var workingDir: String {
            get { json.value("workingDir") }
            set { json.setValue("workingDir", newValue) }
        }
        public var ports: [CoreV1.ContainerPort] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
        public var envFrom: [CoreV1.EnvFromSource] {
            get { json.list("envFrom") }
            set { json.setList("envFrom", newValue) }
        }
        public var env: [CoreV1.EnvVar] {
            get { json.list("env") }
            set { json.setList("env", newValue) }
        }
        public var resources: CoreV1.ResourceRequirements {
            get { json.value("resources") }
            set { json.setValue("resources", newValue) }
        }
        public var resizePolicy: [CoreV1.ContainerResizePolicy] {
            get { json.list("resizePolicy") }
            set { json.setList("resizePolicy", newValue) }
        }
        public var restartPolicy: String? {
            get { json.optional("restartPolicy") }
            set { json.setOptional("restartPolicy", newValue) }
        }
        public var restartPolicyRules: [CoreV1.ContainerRestartRule] {
            get { json.list("restartPolicyRules") }
            set { json.setList("restartPolicyRules", newValue) }
        }
        public var volumeMounts: [CoreV1.VolumeMount] {
            get { json.list("volumeMounts") }
            set { json.setList("volumeMounts", newValue) }
        }
        public var volumeDevices: [CoreV1.VolumeDevice] {
            get { json.list("volumeDevices") }
            set { json.setList("volumeDevices", newValue) }
        }
        public var livenessProbe: CoreV1.Probe {
            get { json.value("livenessProbe") }
            set { json.setValue("livenessProbe", newValue) }
        }
        public var readinessProbe: CoreV1.Probe {
            get { json.value("readinessProbe") }
            set { json.setValue("readinessProbe", newValue) }
        }
        public var startupProbe: CoreV1.Probe {
            get { json.value("startupProbe") }
            set { json.setValue("startupProbe", newValue) }
        }
        public var lifecycle: CoreV1.Lifecycle {
            get { json.value("lifecycle") }
            set { json.setValue("lifecycle", newValue) }
        }
        public var terminationMessagePath: String {
            get { json.value("terminationMessagePath") }
            set { json.setValue("terminationMessagePath", newValue) }
        }
        public var terminationMessagePolicy: String {
            get { json.value("terminationMessagePolicy") }
            set { json.setValue("terminationMessagePolicy", newValue) }
        }
        public var imagePullPolicy: String {
            get { json.value("imagePullPolicy") }
            set { json.setValue("imagePullPolicy", newValue) }
        }
        public var securityContext: CoreV1.SecurityContext {
            get { json.value("securityContext") }
            set { json.setValue("securityContext", newValue) }
        }
        public var stdin: Bool {
            get { json.value("stdin") }
            set { json.setValue("stdin", newValue) }
        }
        public var stdinOnce: Bool {
            get { json.value("stdinOnce") }
            set { json.setValue("stdinOnce", newValue) }
        }
        public var tty: Bool {
            get { json.value("tty") }
            set { json.setValue("tty", newValue) }
        }
    }
    public struct ContainerExtendedResourceRequest: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var containerName: String {
            get { json.value("containerName") }
            set { json.setRequired("containerName", newValue) }
        }
        public var resourceName: String {
            get { json.value("resourceName") }
            set { json.setRequired("resourceName", newValue) }
        }
        public var requestName: String {
            get { json.value("requestName") }
            set { json.setRequired("requestName", newValue) }
        }
    }
    public struct ContainerImage: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var names: [String] {
            get { json.list("names") }
            set { json.setList("names", newValue) }
        }
        public var sizeBytes: Int64 {
            get { json.value("sizeBytes") }
            set { json.setValue("sizeBytes", newValue) }
        }
    }
    public struct ContainerPort: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var hostPort: Int64 {
            get { json.value("hostPort") }
            set { json.setValue("hostPort", newValue) }
        }
        public var containerPort: Int64 {
            get { json.value("containerPort") }
            set { json.setRequired("containerPort", newValue) }
        }
        public var `protocol`: String {
            get { json.value("protocol") }
            set { json.setValue("protocol", newValue) }
        }
        public var hostIP: String {
            get { json.value("hostIP") }
            set { json.setValue("hostIP", newValue) }
        }
    }
    public struct ContainerResizePolicy: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var resourceName: String {
            get { json.value("resourceName") }
            set { json.setRequired("resourceName", newValue) }
        }
        public var restartPolicy: String {
            get { json.value("restartPolicy") }
            set { json.setRequired("restartPolicy", newValue) }
        }
    }
    public struct ContainerRestartRule: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var action: String {
            get { json.value("action") }
            set { json.setValue("action", newValue) }
        }
        public var exitCodes: CoreV1.ContainerRestartRuleOnExitCodes {
            get { json.value("exitCodes") }
            set { json.setValue("exitCodes", newValue) }
        }
    }
    public struct ContainerRestartRuleOnExitCodes: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var `operator`: String {
            get { json.value("operator") }
            set { json.setValue("operator", newValue) }
        }
        public var values: [Int64] {
            get { json.list("values") }
            set { json.setList("values", newValue) }
        }
    }
    public struct ContainerState: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var waiting: CoreV1.ContainerStateWaiting {
            get { json.value("waiting") }
            set { json.setValue("waiting", newValue) }
        }
        public var running: CoreV1.ContainerStateRunning {
            get { json.value("running") }
            set { json.setValue("running", newValue) }
        }
        public var terminated: CoreV1.ContainerStateTerminated {
            get { json.value("terminated") }
            set { json.setValue("terminated", newValue) }
        }
    }
    public struct ContainerStateRunning: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var startedAt: WallTime? {
            get { json.time("startedAt") }
            set { json.setTime("startedAt", newValue) }
        }
    }
    public struct ContainerStateTerminated: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var exitCode: Int64 {
            get { json.value("exitCode") }
            set { json.setRequired("exitCode", newValue) }
        }
        public var signal: Int64 {
            get { json.value("signal") }
            set { json.setValue("signal", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var startedAt: WallTime? {
            get { json.time("startedAt") }
            set { json.setTime("startedAt", newValue) }
        }
        public var finishedAt: WallTime? {
            get { json.time("finishedAt") }
            set { json.setTime("finishedAt", newValue) }
        }
        public var containerID: String {
            get { json.value("containerID") }
            set { json.setValue("containerID", newValue) }
        }
    }
    public struct ContainerStateWaiting: DocumentView {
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
    }
    public struct ContainerStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var state: CoreV1.ContainerState {
            get { json.value("state") }
            set { json.setValue("state", newValue) }
        }
        public var lastState: CoreV1.ContainerState {
            get { json.value("lastState") }
            set { json.setValue("lastState", newValue) }
        }
        public var ready: Bool {
            get { json.value("ready") }
            set { json.setRequired("ready", newValue) }
        }
        public var restartCount: Int64 {
            get { json.value("restartCount") }
            set { json.setRequired("restartCount", newValue) }
        }
        public var image: String {
            get { json.value("image") }
            set { json.setRequired("image", newValue) }
        }
        public var imageID: String {
            get { json.value("imageID") }
            set { json.setRequired("imageID", newValue) }
        }
        public var containerID: String {
            get { json.value("containerID") }
            set { json.setValue("containerID", newValue) }
        }
        public var started: Bool? {
            get { json.optional("started") }
            set { json.setOptional("started", newValue) }
        }
        public var allocatedResources: JSONObject {
            get { json.members("allocatedResources") }
            set { json.setMembers("allocatedResources", newValue) }
        }
        public var resources: CoreV1.ResourceRequirements {
            get { json.value("resources") }
            set { json.setValue("resources", newValue) }
        }
        public var volumeMounts: [CoreV1.VolumeMountStatus] {
            get { json.list("volumeMounts") }
            set { json.setList("volumeMounts", newValue) }
        }
        public var user: CoreV1.ContainerUser {
            get { json.value("user") }
            set { json.setValue("user", newValue) }
        }
        public var allocatedResourcesStatus: [CoreV1.ResourceStatus] {
            get { json.list("allocatedResourcesStatus") }
            set { json.setList("allocatedResourcesStatus", newValue) }
        }
        public var stopSignal: String? {
            get { json.optional("stopSignal") }
            set { json.setOptional("stopSignal", newValue) }
        }
    }
    public struct ContainerUser: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var linux: CoreV1.LinuxContainerUser {
            get { json.value("linux") }
            set { json.setValue("linux", newValue) }
        }
    }
    public struct DaemonEndpoint: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var Port: Int64 {
            get { json.value("Port") }
            set { json.setRequired("Port", newValue) }
        }
    }
    public struct DownwardAPIProjection: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var items: [CoreV1.DownwardAPIVolumeFile] {
            get { json.list("items") }
            set { json.setList("items", newValue) }
        }
    }
    public struct DownwardAPIVolumeFile: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var path: String {
            get { json.value("path") }
            set { json.setRequired("path", newValue) }
        }
        public var fieldRef: CoreV1.ObjectFieldSelector {
            get { json.value("fieldRef") }
            set { json.setValue("fieldRef", newValue) }
        }
        public var resourceFieldRef: CoreV1.ResourceFieldSelector {
            get { json.value("resourceFieldRef") }
            set { json.setValue("resourceFieldRef", newValue) }
        }
        public var mode: Int64? {
            get { json.optional("mode") }
            set { json.setOptional("mode", newValue) }
        }
    }
    public struct DownwardAPIVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var items: [CoreV1.DownwardAPIVolumeFile] {
            get { json.list("items") }
            set { json.setList("items", newValue) }
        }
        public var defaultMode: Int64? {
            get { json.optional("defaultMode") }
            set { json.setOptional("defaultMode", newValue) }
        }
    }
    public struct EmptyDirVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var medium: String {
            get { json.value("medium") }
            set { json.setValue("medium", newValue) }
        }
        public var sizeLimit: JSON? {
            get { json.optional("sizeLimit") }
            set { json.setOptional("sizeLimit", newValue) }
        }
    }
    public struct EndpointAddress: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ip: String {
            get { json.value("ip") }
            set { json.setRequired("ip", newValue) }
        }
        public var hostname: String {
            get { json.value("hostname") }
            set { json.setValue("hostname", newValue) }
        }
        public var nodeName: String? {
            get { json.optional("nodeName") }
            set { json.setOptional("nodeName", newValue) }
        }
        public var targetRef: CoreV1.ObjectReference {
            get { json.value("targetRef") }
            set { json.setValue("targetRef", newValue) }
        }
    }
    public struct EndpointPort: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var port: Int64 {
            get { json.value("port") }
            set { json.setRequired("port", newValue) }
        }
        public var `protocol`: String {
            get { json.value("protocol") }
            set { json.setValue("protocol", newValue) }
        }
        public var appProtocol: String? {
            get { json.optional("appProtocol") }
            set { json.setOptional("appProtocol", newValue) }
        }
    }
    public struct EndpointSubset: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var addresses: [CoreV1.EndpointAddress] {
            get { json.list("addresses") }
            set { json.setList("addresses", newValue) }
        }
        public var notReadyAddresses: [CoreV1.EndpointAddress] {
            get { json.list("notReadyAddresses") }
            set { json.setList("notReadyAddresses", newValue) }
        }
        public var ports: [CoreV1.EndpointPort] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
    }
    public struct Endpoints: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var subsets: [CoreV1.EndpointSubset] {
            get { json.list("subsets") }
            set { json.setList("subsets", newValue) }
        }
    }
    public struct EnvFromSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var prefix: String {
            get { json.value("prefix") }
            set { json.setValue("prefix", newValue) }
        }
        public var configMapRef: CoreV1.ConfigMapEnvSource {
            get { json.value("configMapRef") }
            set { json.setValue("configMapRef", newValue) }
        }
        public var secretRef: CoreV1.SecretEnvSource {
            get { json.value("secretRef") }
            set { json.setValue("secretRef", newValue) }
        }
    }
    public struct EnvVar: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var value: String {
            get { json.value("value") }
            set { json.setValue("value", newValue) }
        }
        public var valueFrom: CoreV1.EnvVarSource {
            get { json.value("valueFrom") }
            set { json.setValue("valueFrom", newValue) }
        }
    }
    public struct EnvVarSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var fieldRef: CoreV1.ObjectFieldSelector {
            get { json.value("fieldRef") }
            set { json.setValue("fieldRef", newValue) }
        }
        public var resourceFieldRef: CoreV1.ResourceFieldSelector {
            get { json.value("resourceFieldRef") }
            set { json.setValue("resourceFieldRef", newValue) }
        }
        public var configMapKeyRef: CoreV1.ConfigMapKeySelector {
            get { json.value("configMapKeyRef") }
            set { json.setValue("configMapKeyRef", newValue) }
        }
        public var secretKeyRef: CoreV1.SecretKeySelector {
            get { json.value("secretKeyRef") }
            set { json.setValue("secretKeyRef", newValue) }
        }
        public var fileKeyRef: CoreV1.FileKeySelector {
            get { json.value("fileKeyRef") }
            set { json.setValue("fileKeyRef", newValue) }
        }
    }
    public struct EphemeralContainer: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var image: String {
            get { json.value("image") }
            set { json.setValue("image", newValue) }
        }
        public var command: [String] {
            get { json.list("command") }
            set { json.setList("command", newValue) }
        }
        public var args: [String] {
            get { json.list("args") }
            set { json.setList("args", newValue) }
        }
        public var workingDir: String {
            get { json.value("workingDir") }
            set { json.setValue("workingDir", newValue) }
        }
        public var ports: [CoreV1.ContainerPort] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
        public var envFrom: [CoreV1.EnvFromSource] {
            get { json.list("envFrom") }
            set { json.setList("envFrom", newValue) }
        }
        public var env: [CoreV1.EnvVar] {
            get { json.list("env") }
            set { json.setList("env", newValue) }
        }
        public var resources: CoreV1.ResourceRequirements {
            get { json.value("resources") }
            set { json.setValue("resources", newValue) }
        }
        public var resizePolicy: [CoreV1.ContainerResizePolicy] {
            get { json.list("resizePolicy") }
            set { json.setList("resizePolicy", newValue) }
        }
        public var restartPolicy: String? {
            get { json.optional("restartPolicy") }
            set { json.setOptional("restartPolicy", newValue) }
        }
        public var restartPolicyRules: [CoreV1.ContainerRestartRule] {
            get { json.list("restartPolicyRules") }
            set { json.setList("restartPolicyRules", newValue) }
        }
        public var volumeMounts: [CoreV1.VolumeMount] {
            get { json.list("volumeMounts") }
            set { json.setList("volumeMounts", newValue) }
        }
        public var volumeDevices: [CoreV1.VolumeDevice] {
            get { json.list("volumeDevices") }
            set { json.setList("volumeDevices", newValue) }
        }
        public var livenessProbe: CoreV1.Probe {
            get { json.value("livenessProbe") }
            set { json.setValue("livenessProbe", newValue) }
        }
        public var readinessProbe: CoreV1.Probe {
            get { json.value("readinessProbe") }
            set { json.setValue("readinessProbe", newValue) }
        }
        public var startupProbe: CoreV1.Probe {
            get { json.value("startupProbe") }
            set { json.setValue("startupProbe", newValue) }
        }
        public var lifecycle: CoreV1.Lifecycle {
            get { json.value("lifecycle") }
            set { json.setValue("lifecycle", newValue) }
        }
        public var terminationMessagePath: String {
            get { json.value("terminationMessagePath") }
            set { json.setValue("terminationMessagePath", newValue) }
        }
        public var terminationMessagePolicy: String {
            get { json.value("terminationMessagePolicy") }
            set { json.setValue("terminationMessagePolicy", newValue) }
        }
        public var imagePullPolicy: String {
            get { json.value("imagePullPolicy") }
            set { json.setValue("imagePullPolicy", newValue) }
        }
        public var securityContext: CoreV1.SecurityContext {
            get { json.value("securityContext") }
            set { json.setValue("securityContext", newValue) }
        }
        public var stdin: Bool {
            get { json.value("stdin") }
            set { json.setValue("stdin", newValue) }
        }
        public var stdinOnce: Bool {
            get { json.value("stdinOnce") }
            set { json.setValue("stdinOnce", newValue) }
        }
        public var tty: Bool {
            get { json.value("tty") }
            set { json.setValue("tty", newValue) }
        }
        public var targetContainerName: String {
            get { json.value("targetContainerName") }
            set { json.setValue("targetContainerName", newValue) }
        }
    }
    public struct EphemeralContainerCommon: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var image: String {
            get { json.value("image") }
            set { json.setValue("image", newValue) }
        }
        public var command: [String] {
            get { json.list("command") }
            set { json.setList("command", newValue) }
        }
        public var args: [String] {
            get { json.list("args") }
            set { json.setList("args", newValue) }
        }
        public var workingDir: String {
            get { json.value("workingDir") }
            set { json.setValue("workingDir", newValue) }
        }
        public var ports: [CoreV1.ContainerPort] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
        public var envFrom: [CoreV1.EnvFromSource] {
            get { json.list("envFrom") }
            set { json.setList("envFrom", newValue) }
        }
        public var env: [CoreV1.EnvVar] {
            get { json.list("env") }
            set { json.setList("env", newValue) }
        }
        public var resources: CoreV1.ResourceRequirements {
            get { json.value("resources") }
            set { json.setValue("resources", newValue) }
        }
        public var resizePolicy: [CoreV1.ContainerResizePolicy] {
            get { json.list("resizePolicy") }
            set { json.setList("resizePolicy", newValue) }
        }
        public var restartPolicy: String? {
            get { json.optional("restartPolicy") }
            set { json.setOptional("restartPolicy", newValue) }
        }
        public var restartPolicyRules: [CoreV1.ContainerRestartRule] {
            get { json.list("restartPolicyRules") }
            set { json.setList("restartPolicyRules", newValue) }
        }
        public var volumeMounts: [CoreV1.VolumeMount] {
            get { json.list("volumeMounts") }
            set { json.setList("volumeMounts", newValue) }
        }
        public var volumeDevices: [CoreV1.VolumeDevice] {
            get { json.list("volumeDevices") }
            set { json.setList("volumeDevices", newValue) }
        }
        public var livenessProbe: CoreV1.Probe {
            get { json.value("livenessProbe") }
            set { json.setValue("livenessProbe", newValue) }
        }
        public var readinessProbe: CoreV1.Probe {
            get { json.value("readinessProbe") }
            set { json.setValue("readinessProbe", newValue) }
        }
        public var startupProbe: CoreV1.Probe {
            get { json.value("startupProbe") }
            set { json.setValue("startupProbe", newValue) }
        }
        public var lifecycle: CoreV1.Lifecycle {
            get { json.value("lifecycle") }
            set { json.setValue("lifecycle", newValue) }
        }
        public var terminationMessagePath: String {
            get { json.value("terminationMessagePath") }
            set { json.setValue("terminationMessagePath", newValue) }
        }
        public var terminationMessagePolicy: String {
            get { json.value("terminationMessagePolicy") }
            set { json.setValue("terminationMessagePolicy", newValue) }
        }
        public var imagePullPolicy: String {
            get { json.value("imagePullPolicy") }
            set { json.setValue("imagePullPolicy", newValue) }
        }
        public var securityContext: CoreV1.SecurityContext {
            get { json.value("securityContext") }
            set { json.setValue("securityContext", newValue) }
        }
        public var stdin: Bool {
            get { json.value("stdin") }
            set { json.setValue("stdin", newValue) }
        }
        public var stdinOnce: Bool {
            get { json.value("stdinOnce") }
            set { json.setValue("stdinOnce", newValue) }
        }
        public var tty: Bool {
            get { json.value("tty") }
            set { json.setValue("tty", newValue) }
        }
    }
    public struct EphemeralVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var volumeClaimTemplate: CoreV1.PersistentVolumeClaimTemplate {
            get { json.value("volumeClaimTemplate") }
            set { json.setValue("volumeClaimTemplate", newValue) }
        }
    }
    public struct Event: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var involvedObject: CoreV1.ObjectReference {
            get { json.value("involvedObject") }
            set { json.setValue("involvedObject", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var source: CoreV1.EventSource {
            get { json.value("source") }
            set { json.setValue("source", newValue) }
        }
        public var firstTimestamp: WallTime? {
            get { json.time("firstTimestamp") }
            set { json.setTime("firstTimestamp", newValue) }
        }
        public var lastTimestamp: WallTime? {
            get { json.time("lastTimestamp") }
            set { json.setTime("lastTimestamp", newValue) }
        }
        public var count: Int64 {
            get { json.value("count") }
            set { json.setValue("count", newValue) }
        }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
        public var eventTime: WallTime? {
            get { json.time("eventTime") }
            set { json.setMicroTime("eventTime", newValue) }
        }
        public var series: CoreV1.EventSeries {
            get { json.value("series") }
            set { json.setValue("series", newValue) }
        }
        public var action: String {
            get { json.value("action") }
            set { json.setValue("action", newValue) }
        }
        public var related: CoreV1.ObjectReference {
            get { json.value("related") }
            set { json.setValue("related", newValue) }
        }
        public var reportingComponent: String {
            get { json.value("reportingComponent") }
            set { json.setRequired("reportingComponent", newValue) }
        }
        public var reportingInstance: String {
            get { json.value("reportingInstance") }
            set { json.setRequired("reportingInstance", newValue) }
        }
    }
    public struct EventSeries: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var count: Int64 {
            get { json.value("count") }
            set { json.setValue("count", newValue) }
        }
        public var lastObservedTime: WallTime? {
            get { json.time("lastObservedTime") }
            set { json.setMicroTime("lastObservedTime", newValue) }
        }
    }
    public struct EventSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var component: String {
            get { json.value("component") }
            set { json.setValue("component", newValue) }
        }
        public var host: String {
            get { json.value("host") }
            set { json.setValue("host", newValue) }
        }
    }
    public struct ExecAction: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var command: [String] {
            get { json.list("command") }
            set { json.setList("command", newValue) }
        }
    }
    public struct FileKeySelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var volumeName: String {
            get { json.value("volumeName") }
            set { json.setRequired("volumeName", newValue) }
        }
        public var path: String {
            get { json.value("path") }
            set { json.setRequired("path", newValue) }
        }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct GRPCAction: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var port: Int64 {
            get { json.value("port") }
            set { json.setRequired("port", newValue) }
        }
        public var service: String? {
            get { json.optional("service") }
            set { json.setOptional("service", newValue) }
        }
    }
    public struct HTTPGetAction: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var path: String {
            get { json.value("path") }
            set { json.setValue("path", newValue) }
        }
        public var port: JSON? {
            get { json.optional("port") }
            set { json.setOptional("port", newValue) }
        }
        public var host: String {
            get { json.value("host") }
            set { json.setValue("host", newValue) }
        }
        public var scheme: String {
            get { json.value("scheme") }
            set { json.setValue("scheme", newValue) }
        }
        public var httpHeaders: [CoreV1.HTTPHeader] {
            get { json.list("httpHeaders") }
            set { json.setList("httpHeaders", newValue) }
        }
    }
    public struct HTTPHeader: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var value: String {
            get { json.value("value") }
            set { json.setRequired("value", newValue) }
        }
    }
    public struct HostAlias: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ip: String {
            get { json.value("ip") }
            set { json.setRequired("ip", newValue) }
        }
        public var hostnames: [String] {
            get { json.list("hostnames") }
            set { json.setList("hostnames", newValue) }
        }
    }
    public struct HostIP: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ip: String {
            get { json.value("ip") }
            set { json.setRequired("ip", newValue) }
        }
    }
    public struct HostPathVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var path: String {
            get { json.value("path") }
            set { json.setRequired("path", newValue) }
        }
        public var type: String? {
            get { json.optional("type") }
            set { json.setOptional("type", newValue) }
        }
    }
    public struct ImageVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var reference: String {
            get { json.value("reference") }
            set { json.setValue("reference", newValue) }
        }
        public var pullPolicy: String {
            get { json.value("pullPolicy") }
            set { json.setValue("pullPolicy", newValue) }
        }
    }
    public struct ImageVolumeStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var imageRef: String {
            get { json.value("imageRef") }
            set { json.setValue("imageRef", newValue) }
        }
    }
    public struct KeyToPath: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var path: String {
            get { json.value("path") }
            set { json.setRequired("path", newValue) }
        }
        public var mode: Int64? {
            get { json.optional("mode") }
            set { json.setOptional("mode", newValue) }
        }
    }
    public struct Lifecycle: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var postStart: CoreV1.LifecycleHandler {
            get { json.value("postStart") }
            set { json.setValue("postStart", newValue) }
        }
        public var preStop: CoreV1.LifecycleHandler {
            get { json.value("preStop") }
            set { json.setValue("preStop", newValue) }
        }
        public var stopSignal: String? {
            get { json.optional("stopSignal") }
            set { json.setOptional("stopSignal", newValue) }
        }
    }
    public struct LifecycleHandler: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var exec: CoreV1.ExecAction {
            get { json.value("exec") }
            set { json.setValue("exec", newValue) }
        }
        public var httpGet: CoreV1.HTTPGetAction {
            get { json.value("httpGet") }
            set { json.setValue("httpGet", newValue) }
        }
        public var tcpSocket: CoreV1.TCPSocketAction {
            get { json.value("tcpSocket") }
            set { json.setValue("tcpSocket", newValue) }
        }
        public var sleep: CoreV1.SleepAction {
            get { json.value("sleep") }
            set { json.setValue("sleep", newValue) }
        }
    }
    public struct LimitRange: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.LimitRangeSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct LimitRangeItem: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var max: JSONObject {
            get { json.members("max") }
            set { json.setMembers("max", newValue) }
        }
        public var min: JSONObject {
            get { json.members("min") }
            set { json.setMembers("min", newValue) }
        }
        public var `default`: JSONObject {
            get { json.members("default") }
            set { json.setMembers("default", newValue) }
        }
        public var defaultRequest: JSONObject {
            get { json.members("defaultRequest") }
            set { json.setMembers("defaultRequest", newValue) }
        }
        public var maxLimitRequestRatio: JSONObject {
            get { json.members("maxLimitRequestRatio") }
            set { json.setMembers("maxLimitRequestRatio", newValue) }
        }
    }
    public struct LimitRangeSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var limits: [CoreV1.LimitRangeItem] {
            get { json.list("limits") }
            set { json.setList("limits", newValue) }
        }
    }
    public struct LinuxContainerUser: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var uid: Int64 {
            get { json.value("uid") }
            set { json.setRequired("uid", newValue) }
        }
        public var gid: Int64 {
            get { json.value("gid") }
            set { json.setRequired("gid", newValue) }
        }
        public var supplementalGroups: [Int64] {
            get { json.list("supplementalGroups") }
            set { json.setList("supplementalGroups", newValue) }
        }
    }
    public struct LoadBalancerIngress: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ip: String {
            get { json.value("ip") }
            set { json.setValue("ip", newValue) }
        }
        public var hostname: String {
            get { json.value("hostname") }
            set { json.setValue("hostname", newValue) }
        }
        public var ipMode: String? {
            get { json.optional("ipMode") }
            set { json.setOptional("ipMode", newValue) }
        }
        public var ports: [CoreV1.PortStatus] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
    }
    public struct LoadBalancerStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ingress: [CoreV1.LoadBalancerIngress] {
            get { json.list("ingress") }
            set { json.setList("ingress", newValue) }
        }
    }
    public struct LocalObjectReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
    }
    public struct LocalVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var path: String {
            get { json.value("path") }
            set { json.setRequired("path", newValue) }
        }
        public var fsType: String? {
            get { json.optional("fsType") }
            set { json.setOptional("fsType", newValue) }
        }
    }
    public struct ModifyVolumeStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var targetVolumeAttributesClassName: String {
            get { json.value("targetVolumeAttributesClassName") }
            set { json.setValue("targetVolumeAttributesClassName", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setRequired("status", newValue) }
        }
    }
    public struct NFSVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var server: String {
            get { json.value("server") }
            set { json.setRequired("server", newValue) }
        }
        public var path: String {
            get { json.value("path") }
            set { json.setRequired("path", newValue) }
        }
        public var readOnly: Bool {
            get { json.value("readOnly") }
            set { json.setValue("readOnly", newValue) }
        }
    }
    public struct Namespace: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.NamespaceSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CoreV1.NamespaceStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct NamespaceCondition: DocumentView {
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
    public struct NamespaceSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var finalizers: [String] {
            get { json.list("finalizers") }
            set { json.setList("finalizers", newValue) }
        }
    }
    public struct NamespaceStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var phase: String {
            get { json.value("phase") }
            set { json.setValue("phase", newValue) }
        }
        public var conditions: [CoreV1.NamespaceCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct Node: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.NodeSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CoreV1.NodeStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct NodeAddress: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var address: String {
            get { json.value("address") }
            set { json.setRequired("address", newValue) }
        }
    }
    public struct NodeAffinity: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var requiredDuringSchedulingIgnoredDuringExecution: CoreV1.NodeSelector {
            get { json.value("requiredDuringSchedulingIgnoredDuringExecution") }
            set { json.setValue("requiredDuringSchedulingIgnoredDuringExecution", newValue) }
        }
        public var preferredDuringSchedulingIgnoredDuringExecution: [CoreV1.PreferredSchedulingTerm] {
            get { json.list("preferredDuringSchedulingIgnoredDuringExecution") }
            set { json.setList("preferredDuringSchedulingIgnoredDuringExecution", newValue) }
        }
    }
    public struct NodeAllocatableResourceClaimStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var resourceClaimName: String {
            get { json.value("resourceClaimName") }
            set { json.setRequired("resourceClaimName", newValue) }
        }
        public var containers: [String] {
            get { json.list("containers") }
            set { json.setList("containers", newValue) }
        }
        public var resources: JSONObject {
            get { json.members("resources") }
            set { json.setMembers("resources", newValue) }
        }
    }
    public struct NodeCondition: DocumentView {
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
        public var lastHeartbeatTime: WallTime? {
            get { json.time("lastHeartbeatTime") }
            set { json.setTime("lastHeartbeatTime", newValue) }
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
    public struct NodeDaemonEndpoints: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var kubeletEndpoint: CoreV1.DaemonEndpoint {
            get { json.value("kubeletEndpoint") }
            set { json.setValue("kubeletEndpoint", newValue) }
        }
    }
    public struct NodeFeatures: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var supplementalGroupsPolicy: Bool? {
            get { json.optional("supplementalGroupsPolicy") }
            set { json.setOptional("supplementalGroupsPolicy", newValue) }
        }
    }
    public struct NodeRuntimeHandler: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var features: CoreV1.NodeRuntimeHandlerFeatures {
            get { json.value("features") }
            set { json.setValue("features", newValue) }
        }
    }
    public struct NodeRuntimeHandlerFeatures: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var recursiveReadOnlyMounts: Bool? {
            get { json.optional("recursiveReadOnlyMounts") }
            set { json.setOptional("recursiveReadOnlyMounts", newValue) }
        }
        public var userNamespaces: Bool? {
            get { json.optional("userNamespaces") }
            set { json.setOptional("userNamespaces", newValue) }
        }
    }
    public struct NodeSelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var nodeSelectorTerms: [CoreV1.NodeSelectorTerm] {
            get { json.list("nodeSelectorTerms") }
            set { json.setList("nodeSelectorTerms", newValue) }
        }
    }
    public struct NodeSelectorRequirement: DocumentView {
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
    public struct NodeSelectorTerm: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var matchExpressions: [CoreV1.NodeSelectorRequirement] {
            get { json.list("matchExpressions") }
            set { json.setList("matchExpressions", newValue) }
        }
        public var matchFields: [CoreV1.NodeSelectorRequirement] {
            get { json.list("matchFields") }
            set { json.setList("matchFields", newValue) }
        }
    }
    public struct NodeSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var podCIDR: String {
            get { json.value("podCIDR") }
            set { json.setValue("podCIDR", newValue) }
        }
        public var podCIDRs: [String] {
            get { json.list("podCIDRs") }
            set { json.setList("podCIDRs", newValue) }
        }
        public var providerID: String {
            get { json.value("providerID") }
            set { json.setValue("providerID", newValue) }
        }
        public var unschedulable: Bool {
            get { json.value("unschedulable") }
            set { json.setValue("unschedulable", newValue) }
        }
        public var taints: [CoreV1.Taint] {
            get { json.list("taints") }
            set { json.setList("taints", newValue) }
        }
        public var configSource: JSON? {
            get { json.optional("configSource") }
            set { json.setOptional("configSource", newValue) }
        }
        public var externalID: String {
            get { json.value("externalID") }
            set { json.setValue("externalID", newValue) }
        }
    }
    public struct NodeStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var capacity: JSONObject {
            get { json.members("capacity") }
            set { json.setMembers("capacity", newValue) }
        }
        public var allocatable: JSONObject {
            get { json.members("allocatable") }
            set { json.setMembers("allocatable", newValue) }
        }
        public var phase: String {
            get { json.value("phase") }
            set { json.setValue("phase", newValue) }
        }
        public var conditions: [CoreV1.NodeCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var addresses: [CoreV1.NodeAddress] {
            get { json.list("addresses") }
            set { json.setList("addresses", newValue) }
        }
        public var daemonEndpoints: CoreV1.NodeDaemonEndpoints {
            get { json.value("daemonEndpoints") }
            set { json.setValue("daemonEndpoints", newValue) }
        }
        public var nodeInfo: CoreV1.NodeSystemInfo {
            get { json.value("nodeInfo") }
            set { json.setValue("nodeInfo", newValue) }
        }
        public var images: [CoreV1.ContainerImage] {
            get { json.list("images") }
            set { json.setList("images", newValue) }
        }
        public var volumesInUse: [String] {
            get { json.list("volumesInUse") }
            set { json.setList("volumesInUse", newValue) }
        }
        public var volumesAttached: [CoreV1.AttachedVolume] {
            get { json.list("volumesAttached") }
            set { json.setList("volumesAttached", newValue) }
        }
        public var config: JSON? {
            get { json.optional("config") }
            set { json.setOptional("config", newValue) }
        }
        public var runtimeHandlers: [CoreV1.NodeRuntimeHandler] {
            get { json.list("runtimeHandlers") }
            set { json.setList("runtimeHandlers", newValue) }
        }
        public var features: CoreV1.NodeFeatures {
            get { json.value("features") }
            set { json.setValue("features", newValue) }
        }
        public var declaredFeatures: [String] {
            get { json.list("declaredFeatures") }
            set { json.setList("declaredFeatures", newValue) }
        }
    }
    public struct NodeSwapStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var capacity: Int64? {
            get { json.optional("capacity") }
            set { json.setOptional("capacity", newValue) }
        }
    }
    public struct NodeSystemInfo: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var machineID: String {
            get { json.value("machineID") }
            set { json.setRequired("machineID", newValue) }
        }
        public var systemUUID: String {
            get { json.value("systemUUID") }
            set { json.setRequired("systemUUID", newValue) }
        }
        public var bootID: String {
            get { json.value("bootID") }
            set { json.setRequired("bootID", newValue) }
        }
        public var kernelVersion: String {
            get { json.value("kernelVersion") }
            set { json.setRequired("kernelVersion", newValue) }
        }
        public var osImage: String {
            get { json.value("osImage") }
            set { json.setRequired("osImage", newValue) }
        }
        public var containerRuntimeVersion: String {
            get { json.value("containerRuntimeVersion") }
            set { json.setRequired("containerRuntimeVersion", newValue) }
        }
        public var kubeletVersion: String {
            get { json.value("kubeletVersion") }
            set { json.setRequired("kubeletVersion", newValue) }
        }
        public var kubeProxyVersion: String {
            get { json.value("kubeProxyVersion") }
            set { json.setRequired("kubeProxyVersion", newValue) }
        }
        public var operatingSystem: String {
            get { json.value("operatingSystem") }
            set { json.setRequired("operatingSystem", newValue) }
        }
        public var architecture: String {
            get { json.value("architecture") }
            set { json.setRequired("architecture", newValue) }
        }
        public var swap: CoreV1.NodeSwapStatus {
            get { json.value("swap") }
            set { json.setValue("swap", newValue) }
        }
    }
    public struct ObjectFieldSelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiVersion: String {
            get { json.value("apiVersion") }
            set { json.setValue("apiVersion", newValue) }
        }
        public var fieldPath: String {
            get { json.value("fieldPath") }
            set { json.setRequired("fieldPath", newValue) }
        }
    }
    public struct ObjectReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var kind: String {
            get { json.value("kind") }
            set { json.setValue("kind", newValue) }
        }
        public var namespace: String {
            get { json.value("namespace") }
            set { json.setValue("namespace", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var uid: String {
            get { json.value("uid") }
            set { json.setValue("uid", newValue) }
        }
        public var apiVersion: String {
            get { json.value("apiVersion") }
            set { json.setValue("apiVersion", newValue) }
        }
        public var resourceVersion: String {
            get { json.value("resourceVersion") }
            set { json.setValue("resourceVersion", newValue) }
        }
        public var fieldPath: String {
            get { json.value("fieldPath") }
            set { json.setValue("fieldPath", newValue) }
        }
    }
    public struct PersistentVolume: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.PersistentVolumeSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CoreV1.PersistentVolumeStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct PersistentVolumeClaim: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.PersistentVolumeClaimSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CoreV1.PersistentVolumeClaimStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct PersistentVolumeClaimCondition: DocumentView {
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
        public var lastProbeTime: WallTime? {
            get { json.time("lastProbeTime") }
            set { json.setTime("lastProbeTime", newValue) }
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
    public struct PersistentVolumeClaimSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var accessModes: [String] {
            get { json.list("accessModes") }
            set { json.setList("accessModes", newValue) }
        }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
        public var resources: CoreV1.VolumeResourceRequirements {
            get { json.value("resources") }
            set { json.setValue("resources", newValue) }
        }
        public var volumeName: String {
            get { json.value("volumeName") }
            set { json.setValue("volumeName", newValue) }
        }
        public var storageClassName: String? {
            get { json.optional("storageClassName") }
            set { json.setOptional("storageClassName", newValue) }
        }
        public var volumeMode: String? {
            get { json.optional("volumeMode") }
            set { json.setOptional("volumeMode", newValue) }
        }
        public var dataSource: CoreV1.TypedLocalObjectReference {
            get { json.value("dataSource") }
            set { json.setValue("dataSource", newValue) }
        }
        public var dataSourceRef: CoreV1.TypedObjectReference {
            get { json.value("dataSourceRef") }
            set { json.setValue("dataSourceRef", newValue) }
        }
        public var volumeAttributesClassName: String? {
            get { json.optional("volumeAttributesClassName") }
            set { json.setOptional("volumeAttributesClassName", newValue) }
        }
    }
    public struct PersistentVolumeClaimStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var phase: String {
            get { json.value("phase") }
            set { json.setValue("phase", newValue) }
        }
        public var accessModes: [String] {
            get { json.list("accessModes") }
            set { json.setList("accessModes", newValue) }
        }
        public var capacity: JSONObject {
            get { json.members("capacity") }
            set { json.setMembers("capacity", newValue) }
        }
        public var conditions: [CoreV1.PersistentVolumeClaimCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var allocatedResources: JSONObject {
            get { json.members("allocatedResources") }
            set { json.setMembers("allocatedResources", newValue) }
        }
        public var allocatedResourceStatuses: [String: String] {
            get { json.strings("allocatedResourceStatuses") }
            set { json.setStrings("allocatedResourceStatuses", newValue) }
        }
        public var currentVolumeAttributesClassName: String? {
            get { json.optional("currentVolumeAttributesClassName") }
            set { json.setOptional("currentVolumeAttributesClassName", newValue) }
        }
        public var modifyVolumeStatus: CoreV1.ModifyVolumeStatus {
            get { json.value("modifyVolumeStatus") }
            set { json.setValue("modifyVolumeStatus", newValue) }
        }
    }
    public struct PersistentVolumeClaimTemplate: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.PersistentVolumeClaimSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct PersistentVolumeClaimVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var claimName: String {
            get { json.value("claimName") }
            set { json.setRequired("claimName", newValue) }
        }
        public var readOnly: Bool {
            get { json.value("readOnly") }
            set { json.setValue("readOnly", newValue) }
        }
    }
    public struct PersistentVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var gcePersistentDisk: JSON? {
            get { json.optional("gcePersistentDisk") }
            set { json.setOptional("gcePersistentDisk", newValue) }
        }
        public var awsElasticBlockStore: JSON? {
            get { json.optional("awsElasticBlockStore") }
            set { json.setOptional("awsElasticBlockStore", newValue) }
        }
        public var hostPath: CoreV1.HostPathVolumeSource {
            get { json.value("hostPath") }
            set { json.setValue("hostPath", newValue) }
        }
        public var glusterfs: JSON? {
            get { json.optional("glusterfs") }
            set { json.setOptional("glusterfs", newValue) }
        }
        public var nfs: CoreV1.NFSVolumeSource {
            get { json.value("nfs") }
            set { json.setValue("nfs", newValue) }
        }
        public var rbd: JSON? {
            get { json.optional("rbd") }
            set { json.setOptional("rbd", newValue) }
        }
        public var iscsi: JSON? {
            get { json.optional("iscsi") }
            set { json.setOptional("iscsi", newValue) }
        }
        public var cinder: JSON? {
            get { json.optional("cinder") }
            set { json.setOptional("cinder", newValue) }
        }
        public var cephfs: JSON? {
            get { json.optional("cephfs") }
            set { json.setOptional("cephfs", newValue) }
        }
        public var fc: JSON? {
            get { json.optional("fc") }
            set { json.setOptional("fc", newValue) }
        }
        public var flocker: JSON? {
            get { json.optional("flocker") }
            set { json.setOptional("flocker", newValue) }
        }
        public var flexVolume: JSON? {
            get { json.optional("flexVolume") }
            set { json.setOptional("flexVolume", newValue) }
        }
        public var azureFile: JSON? {
            get { json.optional("azureFile") }
            set { json.setOptional("azureFile", newValue) }
        }
        public var vsphereVolume: JSON? {
            get { json.optional("vsphereVolume") }
            set { json.setOptional("vsphereVolume", newValue) }
        }
        public var quobyte: JSON? {
            get { json.optional("quobyte") }
            set { json.setOptional("quobyte", newValue) }
        }
        public var azureDisk: JSON? {
            get { json.optional("azureDisk") }
            set { json.setOptional("azureDisk", newValue) }
        }
        public var photonPersistentDisk: JSON? {
            get { json.optional("photonPersistentDisk") }
            set { json.setOptional("photonPersistentDisk", newValue) }
        }
        public var portworxVolume: JSON? {
            get { json.optional("portworxVolume") }
            set { json.setOptional("portworxVolume", newValue) }
        }
        public var scaleIO: JSON? {
            get { json.optional("scaleIO") }
            set { json.setOptional("scaleIO", newValue) }
        }
        public var local: CoreV1.LocalVolumeSource {
            get { json.value("local") }
            set { json.setValue("local", newValue) }
        }
        public var storageos: JSON? {
            get { json.optional("storageos") }
            set { json.setOptional("storageos", newValue) }
        }
        public var csi: CoreV1.CSIPersistentVolumeSource {
            get { json.value("csi") }
            set { json.setValue("csi", newValue) }
        }
    }
    public struct PersistentVolumeSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var capacity: JSONObject {
            get { json.members("capacity") }
            set { json.setMembers("capacity", newValue) }
        }
        public var gcePersistentDisk: JSON? {
            get { json.optional("gcePersistentDisk") }
            set { json.setOptional("gcePersistentDisk", newValue) }
        }
        public var awsElasticBlockStore: JSON? {
            get { json.optional("awsElasticBlockStore") }
            set { json.setOptional("awsElasticBlockStore", newValue) }
        }
        public var hostPath: CoreV1.HostPathVolumeSource {
            get { json.value("hostPath") }
            set { json.setValue("hostPath", newValue) }
        }
        public var glusterfs: JSON? {
            get { json.optional("glusterfs") }
            set { json.setOptional("glusterfs", newValue) }
        }
        public var nfs: CoreV1.NFSVolumeSource {
            get { json.value("nfs") }
            set { json.setValue("nfs", newValue) }
        }
        public var rbd: JSON? {
            get { json.optional("rbd") }
            set { json.setOptional("rbd", newValue) }
        }
        public var iscsi: JSON? {
            get { json.optional("iscsi") }
            set { json.setOptional("iscsi", newValue) }
        }
        public var cinder: JSON? {
            get { json.optional("cinder") }
            set { json.setOptional("cinder", newValue) }
        }
        public var cephfs: JSON? {
            get { json.optional("cephfs") }
            set { json.setOptional("cephfs", newValue) }
        }
        public var fc: JSON? {
            get { json.optional("fc") }
            set { json.setOptional("fc", newValue) }
        }
        public var flocker: JSON? {
            get { json.optional("flocker") }
            set { json.setOptional("flocker", newValue) }
        }
        public var flexVolume: JSON? {
            get { json.optional("flexVolume") }
            set { json.setOptional("flexVolume", newValue) }
        }
        public var azureFile: JSON? {
            get { json.optional("azureFile") }
            set { json.setOptional("azureFile", newValue) }
        }
        public var vsphereVolume: JSON? {
            get { json.optional("vsphereVolume") }
            set { json.setOptional("vsphereVolume", newValue) }
        }
        public var quobyte: JSON? {
            get { json.optional("quobyte") }
            set { json.setOptional("quobyte", newValue) }
        }
        public var azureDisk: JSON? {
            get { json.optional("azureDisk") }
            set { json.setOptional("azureDisk", newValue) }
        }
        public var photonPersistentDisk: JSON? {
            get { json.optional("photonPersistentDisk") }
            set { json.setOptional("photonPersistentDisk", newValue) }
        }
        public var portworxVolume: JSON? {
            get { json.optional("portworxVolume") }
            set { json.setOptional("portworxVolume", newValue) }
        }
        public var scaleIO: JSON? {
            get { json.optional("scaleIO") }
            set { json.setOptional("scaleIO", newValue) }
        }
        public var local: CoreV1.LocalVolumeSource {
            get { json.value("local") }
            set { json.setValue("local", newValue) }
        }
        public var storageos: JSON? {
            get { json.optional("storageos") }
            set { json.setOptional("storageos", newValue) }
        }
        public var csi: CoreV1.CSIPersistentVolumeSource {
            get { json.value("csi") }
            set { json.setValue("csi", newValue) }
        }
        public var accessModes: [String] {
            get { json.list("accessModes") }
            set { json.setList("accessModes", newValue) }
        }
        public var claimRef: CoreV1.ObjectReference {
            get { json.value("claimRef") }
            set { json.setValue("claimRef", newValue) }
        }
        public var persistentVolumeReclaimPolicy: String {
            get { json.value("persistentVolumeReclaimPolicy") }
            set { json.setValue("persistentVolumeReclaimPolicy", newValue) }
        }
        public var storageClassName: String {
            get { json.value("storageClassName") }
            set { json.setValue("storageClassName", newValue) }
        }
        public var mountOptions: [String] {
            get { json.list("mountOptions") }
            set { json.setList("mountOptions", newValue) }
        }
        public var volumeMode: String? {
            get { json.optional("volumeMode") }
            set { json.setOptional("volumeMode", newValue) }
        }
        public var nodeAffinity: CoreV1.VolumeNodeAffinity {
            get { json.value("nodeAffinity") }
            set { json.setValue("nodeAffinity", newValue) }
        }
        public var volumeAttributesClassName: String? {
            get { json.optional("volumeAttributesClassName") }
            set { json.setOptional("volumeAttributesClassName", newValue) }
        }
    }
    public struct PersistentVolumeStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var phase: String {
            get { json.value("phase") }
            set { json.setValue("phase", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var lastPhaseTransitionTime: WallTime? {
            get { json.time("lastPhaseTransitionTime") }
            set { json.setTime("lastPhaseTransitionTime", newValue) }
        }
    }
    public struct Pod: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.PodSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CoreV1.PodStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct PodAffinity: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var requiredDuringSchedulingIgnoredDuringExecution: [CoreV1.PodAffinityTerm] {
            get { json.list("requiredDuringSchedulingIgnoredDuringExecution") }
            set { json.setList("requiredDuringSchedulingIgnoredDuringExecution", newValue) }
        }
        public var preferredDuringSchedulingIgnoredDuringExecution: [CoreV1.WeightedPodAffinityTerm] {
            get { json.list("preferredDuringSchedulingIgnoredDuringExecution") }
            set { json.setList("preferredDuringSchedulingIgnoredDuringExecution", newValue) }
        }
    }
    public struct PodAffinityTerm: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var labelSelector: MetaV1.LabelSelector {
            get { json.value("labelSelector") }
            set { json.setValue("labelSelector", newValue) }
        }
        public var namespaces: [String] {
            get { json.list("namespaces") }
            set { json.setList("namespaces", newValue) }
        }
        public var topologyKey: String {
            get { json.value("topologyKey") }
            set { json.setRequired("topologyKey", newValue) }
        }
        public var namespaceSelector: MetaV1.LabelSelector {
            get { json.value("namespaceSelector") }
            set { json.setValue("namespaceSelector", newValue) }
        }
        public var matchLabelKeys: [String] {
            get { json.list("matchLabelKeys") }
            set { json.setList("matchLabelKeys", newValue) }
        }
        public var mismatchLabelKeys: [String] {
            get { json.list("mismatchLabelKeys") }
            set { json.setList("mismatchLabelKeys", newValue) }
        }
    }
    public struct PodAntiAffinity: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var requiredDuringSchedulingIgnoredDuringExecution: [CoreV1.PodAffinityTerm] {
            get { json.list("requiredDuringSchedulingIgnoredDuringExecution") }
            set { json.setList("requiredDuringSchedulingIgnoredDuringExecution", newValue) }
        }
        public var preferredDuringSchedulingIgnoredDuringExecution: [CoreV1.WeightedPodAffinityTerm] {
            get { json.list("preferredDuringSchedulingIgnoredDuringExecution") }
            set { json.setList("preferredDuringSchedulingIgnoredDuringExecution", newValue) }
        }
    }
    public struct PodCertificateProjection: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var signerName: String {
            get { json.value("signerName") }
            set { json.setValue("signerName", newValue) }
        }
        public var keyType: String {
            get { json.value("keyType") }
            set { json.setValue("keyType", newValue) }
        }
        public var maxExpirationSeconds: Int64? {
            get { json.optional("maxExpirationSeconds") }
            set { json.setOptional("maxExpirationSeconds", newValue) }
        }
        public var credentialBundlePath: String {
            get { json.value("credentialBundlePath") }
            set { json.setValue("credentialBundlePath", newValue) }
        }
        public var keyPath: String {
            get { json.value("keyPath") }
            set { json.setValue("keyPath", newValue) }
        }
        public var certificateChainPath: String {
            get { json.value("certificateChainPath") }
            set { json.setValue("certificateChainPath", newValue) }
        }
        public var userAnnotations: [String: String] {
            get { json.strings("userAnnotations") }
            set { json.setStrings("userAnnotations", newValue) }
        }
    }
    public struct PodCondition: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var status: String {
            get { json.value("status") }
            set { json.setRequired("status", newValue) }
        }
        public var lastProbeTime: WallTime? {
            get { json.time("lastProbeTime") }
            set { json.setTime("lastProbeTime", newValue) }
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
    public struct PodDNSConfig: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var nameservers: [String] {
            get { json.list("nameservers") }
            set { json.setList("nameservers", newValue) }
        }
        public var searches: [String] {
            get { json.list("searches") }
            set { json.setList("searches", newValue) }
        }
        public var options: [CoreV1.PodDNSConfigOption] {
            get { json.list("options") }
            set { json.setList("options", newValue) }
        }
    }
    public struct PodDNSConfigOption: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var value: String? {
            get { json.optional("value") }
            set { json.setOptional("value", newValue) }
        }
    }
    public struct PodExtendedResourceClaimStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var requestMappings: [CoreV1.ContainerExtendedResourceRequest] {
            get { json.list("requestMappings") }
            set { json.setList("requestMappings", newValue) }
        }
        public var resourceClaimName: String {
            get { json.value("resourceClaimName") }
            set { json.setRequired("resourceClaimName", newValue) }
        }
    }
    public struct PodIP: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ip: String {
            get { json.value("ip") }
            set { json.setRequired("ip", newValue) }
        }
    }
    public struct PodOS: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
    }
    public struct PodReadinessGate: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var conditionType: String {
            get { json.value("conditionType") }
            set { json.setRequired("conditionType", newValue) }
        }
    }
    public struct PodResourceClaim: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var resourceClaimName: String? {
            get { json.optional("resourceClaimName") }
            set { json.setOptional("resourceClaimName", newValue) }
        }
        public var resourceClaimTemplateName: String? {
            get { json.optional("resourceClaimTemplateName") }
            set { json.setOptional("resourceClaimTemplateName", newValue) }
        }
    }
    public struct PodResourceClaimStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var resourceClaimName: String? {
            get { json.optional("resourceClaimName") }
            set { json.setOptional("resourceClaimName", newValue) }
        }
    }
    public struct PodSchedulingGate: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
    }
    public struct PodSchedulingGroup: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var podGroupName: String? {
            get { json.optional("podGroupName") }
            set { json.setOptional("podGroupName", newValue) }
        }
    }
    public struct PodSecurityContext: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var seLinuxOptions: CoreV1.SELinuxOptions {
            get { json.value("seLinuxOptions") }
            set { json.setValue("seLinuxOptions", newValue) }
        }
        public var windowsOptions: CoreV1.WindowsSecurityContextOptions {
            get { json.value("windowsOptions") }
            set { json.setValue("windowsOptions", newValue) }
        }
        public var runAsUser: Int64? {
            get { json.optional("runAsUser") }
            set { json.setOptional("runAsUser", newValue) }
        }
        public var runAsGroup: Int64? {
            get { json.optional("runAsGroup") }
            set { json.setOptional("runAsGroup", newValue) }
        }
        public var runAsNonRoot: Bool? {
            get { json.optional("runAsNonRoot") }
            set { json.setOptional("runAsNonRoot", newValue) }
        }
        public var supplementalGroups: [Int64] {
            get { json.list("supplementalGroups") }
            set { json.setList("supplementalGroups", newValue) }
        }
        public var supplementalGroupsPolicy: String? {
            get { json.optional("supplementalGroupsPolicy") }
            set { json.setOptional("supplementalGroupsPolicy", newValue) }
        }
        public var fsGroup: Int64? {
            get { json.optional("fsGroup") }
            set { json.setOptional("fsGroup", newValue) }
        }
        public var sysctls: [CoreV1.Sysctl] {
            get { json.list("sysctls") }
            set { json.setList("sysctls", newValue) }
        }
        public var fsGroupChangePolicy: String? {
            get { json.optional("fsGroupChangePolicy") }
            set { json.setOptional("fsGroupChangePolicy", newValue) }
        }
        public var seccompProfile: CoreV1.SeccompProfile {
            get { json.value("seccompProfile") }
            set { json.setValue("seccompProfile", newValue) }
        }
        public var appArmorProfile: CoreV1.AppArmorProfile {
            get { json.value("appArmorProfile") }
            set { json.setValue("appArmorProfile", newValue) }
        }
        public var seLinuxChangePolicy: String? {
            get { json.optional("seLinuxChangePolicy") }
            set { json.setOptional("seLinuxChangePolicy", newValue) }
        }
    }
    public struct PodSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var volumes: [CoreV1.Volume] {
            get { json.list("volumes") }
            set { json.setList("volumes", newValue) }
        }
        public var initContainers: [CoreV1.Container] {
            get { json.list("initContainers") }
            set { json.setList("initContainers", newValue) }
        }
        public var containers: [CoreV1.Container] {
            get { json.list("containers") }
            set { json.setList("containers", newValue) }
        }
        public var ephemeralContainers: [CoreV1.EphemeralContainer] {
            get { json.list("ephemeralContainers") }
            set { json.setList("ephemeralContainers", newValue) }
        }
        public var restartPolicy: String {
            get { json.value("restartPolicy") }
            set { json.setValue("restartPolicy", newValue) }
        }
        public var terminationGracePeriodSeconds: Int64? {
            get { json.optional("terminationGracePeriodSeconds") }
            set { json.setOptional("terminationGracePeriodSeconds", newValue) }
        }
        public var activeDeadlineSeconds: Int64? {
            get { json.optional("activeDeadlineSeconds") }
            set { json.setOptional("activeDeadlineSeconds", newValue) }
        }
        public var dnsPolicy: String {
            get { json.value("dnsPolicy") }
            set { json.setValue("dnsPolicy", newValue) }
        }
        public var nodeSelector: [String: String] {
            get { json.strings("nodeSelector") }
            set { json.setStrings("nodeSelector", newValue) }
        }
        public var serviceAccountName: String {
            get { json.value("serviceAccountName") }
            set { json.setValue("serviceAccountName", newValue) }
        }
        public var serviceAccount: String {
            get { json.value("serviceAccount") }
            set { json.setValue("serviceAccount", newValue) }
        }
        public var automountServiceAccountToken: Bool? {
            get { json.optional("automountServiceAccountToken") }
            set { json.setOptional("automountServiceAccountToken", newValue) }
        }
        public var nodeName: String {
            get { json.value("nodeName") }
            set { json.setValue("nodeName", newValue) }
        }
        public var hostNetwork: Bool {
            get { json.value("hostNetwork") }
            set { json.setValue("hostNetwork", newValue) }
        }
        public var hostPID: Bool {
            get { json.value("hostPID") }
            set { json.setValue("hostPID", newValue) }
        }
        public var hostIPC: Bool {
            get { json.value("hostIPC") }
            set { json.setValue("hostIPC", newValue) }
        }
        public var shareProcessNamespace: Bool? {
            get { json.optional("shareProcessNamespace") }
            set { json.setOptional("shareProcessNamespace", newValue) }
        }
        public var securityContext: CoreV1.PodSecurityContext {
            get { json.value("securityContext") }
            set { json.setValue("securityContext", newValue) }
        }
        public var imagePullSecrets: [CoreV1.LocalObjectReference] {
            get { json.list("imagePullSecrets") }
            set { json.setList("imagePullSecrets", newValue) }
        }
        public var hostname: String {
            get { json.value("hostname") }
            set { json.setValue("hostname", newValue) }
        }
        public var subdomain: String {
            get { json.value("subdomain") }
            set { json.setValue("subdomain", newValue) }
        }
        public var affinity: CoreV1.Affinity {
            get { json.value("affinity") }
            set { json.setValue("affinity", newValue) }
        }
        public var schedulerName: String {
            get { json.value("schedulerName") }
            set { json.setValue("schedulerName", newValue) }
        }
        public var tolerations: [CoreV1.Toleration] {
            get { json.list("tolerations") }
            set { json.setList("tolerations", newValue) }
        }
        public var hostAliases: [CoreV1.HostAlias] {
            get { json.list("hostAliases") }
            set { json.setList("hostAliases", newValue) }
        }
        public var priorityClassName: String {
            get { json.value("priorityClassName") }
            set { json.setValue("priorityClassName", newValue) }
        }
        public var priority: Int64? {
            get { json.optional("priority") }
            set { json.setOptional("priority", newValue) }
        }
        public var dnsConfig: CoreV1.PodDNSConfig {
            get { json.value("dnsConfig") }
            set { json.setValue("dnsConfig", newValue) }
        }
        public var readinessGates: [CoreV1.PodReadinessGate] {
            get { json.list("readinessGates") }
            set { json.setList("readinessGates", newValue) }
        }
        public var runtimeClassName: String? {
            get { json.optional("runtimeClassName") }
            set { json.setOptional("runtimeClassName", newValue) }
        }
        public var enableServiceLinks: Bool? {
            get { json.optional("enableServiceLinks") }
            set { json.setOptional("enableServiceLinks", newValue) }
        }
        public var preemptionPolicy: String? {
            get { json.optional("preemptionPolicy") }
            set { json.setOptional("preemptionPolicy", newValue) }
        }
        public var overhead: JSONObject {
            get { json.members("overhead") }
            set { json.setMembers("overhead", newValue) }
        }
        public var topologySpreadConstraints: [CoreV1.TopologySpreadConstraint] {
            get { json.list("topologySpreadConstraints") }
            set { json.setList("topologySpreadConstraints", newValue) }
        }
        public var setHostnameAsFQDN: Bool? {
            get { json.optional("setHostnameAsFQDN") }
            set { json.setOptional("setHostnameAsFQDN", newValue) }
        }
        public var os: CoreV1.PodOS {
            get { json.value("os") }
            set { json.setValue("os", newValue) }
        }
        public var hostUsers: Bool? {
            get { json.optional("hostUsers") }
            set { json.setOptional("hostUsers", newValue) }
        }
        public var schedulingGates: [CoreV1.PodSchedulingGate] {
            get { json.list("schedulingGates") }
            set { json.setList("schedulingGates", newValue) }
        }
        public var resourceClaims: [CoreV1.PodResourceClaim] {
            get { json.list("resourceClaims") }
            set { json.setList("resourceClaims", newValue) }
        }
        public var resources: CoreV1.ResourceRequirements {
            get { json.value("resources") }
            set { json.setValue("resources", newValue) }
        }
        public var hostnameOverride: String? {
            get { json.optional("hostnameOverride") }
            set { json.setOptional("hostnameOverride", newValue) }
        }
        public var schedulingGroup: CoreV1.PodSchedulingGroup {
            get { json.value("schedulingGroup") }
            set { json.setValue("schedulingGroup", newValue) }
        }
    }
    public struct PodStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var phase: String {
            get { json.value("phase") }
            set { json.setValue("phase", newValue) }
        }
        public var conditions: [CoreV1.PodCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var reason: String {
            get { json.value("reason") }
            set { json.setValue("reason", newValue) }
        }
        public var nominatedNodeName: String {
            get { json.value("nominatedNodeName") }
            set { json.setValue("nominatedNodeName", newValue) }
        }
        public var hostIP: String {
            get { json.value("hostIP") }
            set { json.setValue("hostIP", newValue) }
        }
        public var hostIPs: [CoreV1.HostIP] {
            get { json.list("hostIPs") }
            set { json.setList("hostIPs", newValue) }
        }
        public var podIP: String {
            get { json.value("podIP") }
            set { json.setValue("podIP", newValue) }
        }
        public var podIPs: [CoreV1.PodIP] {
            get { json.list("podIPs") }
            set { json.setList("podIPs", newValue) }
        }
        public var startTime: WallTime? {
            get { json.time("startTime") }
            set { json.setTime("startTime", newValue) }
        }
        public var initContainerStatuses: [CoreV1.ContainerStatus] {
            get { json.list("initContainerStatuses") }
            set { json.setList("initContainerStatuses", newValue) }
        }
        public var containerStatuses: [CoreV1.ContainerStatus] {
            get { json.list("containerStatuses") }
            set { json.setList("containerStatuses", newValue) }
        }
        public var qosClass: String {
            get { json.value("qosClass") }
            set { json.setValue("qosClass", newValue) }
        }
        public var ephemeralContainerStatuses: [CoreV1.ContainerStatus] {
            get { json.list("ephemeralContainerStatuses") }
            set { json.setList("ephemeralContainerStatuses", newValue) }
        }
        public var resize: String {
            get { json.value("resize") }
            set { json.setValue("resize", newValue) }
        }
        public var resourceClaimStatuses: [CoreV1.PodResourceClaimStatus] {
            get { json.list("resourceClaimStatuses") }
            set { json.setList("resourceClaimStatuses", newValue) }
        }
        public var extendedResourceClaimStatus: CoreV1.PodExtendedResourceClaimStatus {
            get { json.value("extendedResourceClaimStatus") }
            set { json.setValue("extendedResourceClaimStatus", newValue) }
        }
        public var allocatedResources: JSONObject {
            get { json.members("allocatedResources") }
            set { json.setMembers("allocatedResources", newValue) }
        }
        public var resources: CoreV1.ResourceRequirements {
            get { json.value("resources") }
            set { json.setValue("resources", newValue) }
        }
        public var nodeAllocatableResourceClaimStatuses: [CoreV1.NodeAllocatableResourceClaimStatus] {
            get { json.list("nodeAllocatableResourceClaimStatuses") }
            set { json.setList("nodeAllocatableResourceClaimStatuses", newValue) }
        }
    }
    public struct PodTemplate: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var template: CoreV1.PodTemplateSpec {
            get { json.value("template") }
            set { json.setValue("template", newValue) }
        }
    }
    public struct PodTemplateSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.PodSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct PortStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var port: Int64 {
            get { json.value("port") }
            set { json.setRequired("port", newValue) }
        }
        public var `protocol`: String {
            get { json.value("protocol") }
            set { json.setRequired("protocol", newValue) }
        }
        public var error: String? {
            get { json.optional("error") }
            set { json.setOptional("error", newValue) }
        }
    }
    public struct PreferredSchedulingTerm: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var weight: Int64 {
            get { json.value("weight") }
            set { json.setRequired("weight", newValue) }
        }
        public var preference: CoreV1.NodeSelectorTerm {
            get { json.value("preference") }
            set { json.setValue("preference", newValue) }
        }
    }
    public struct Probe: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var exec: CoreV1.ExecAction {
            get { json.value("exec") }
            set { json.setValue("exec", newValue) }
        }
        public var httpGet: CoreV1.HTTPGetAction {
            get { json.value("httpGet") }
            set { json.setValue("httpGet", newValue) }
        }
        public var tcpSocket: CoreV1.TCPSocketAction {
            get { json.value("tcpSocket") }
            set { json.setValue("tcpSocket", newValue) }
        }
        public var grpc: CoreV1.GRPCAction {
            get { json.value("grpc") }
            set { json.setValue("grpc", newValue) }
        }
        public var initialDelaySeconds: Int64 {
            get { json.value("initialDelaySeconds") }
            set { json.setValue("initialDelaySeconds", newValue) }
        }
        public var timeoutSeconds: Int64 {
            get { json.value("timeoutSeconds") }
            set { json.setValue("timeoutSeconds", newValue) }
        }
        public var periodSeconds: Int64 {
            get { json.value("periodSeconds") }
            set { json.setValue("periodSeconds", newValue) }
        }
        public var successThreshold: Int64 {
            get { json.value("successThreshold") }
            set { json.setValue("successThreshold", newValue) }
        }
        public var failureThreshold: Int64 {
            get { json.value("failureThreshold") }
            set { json.setValue("failureThreshold", newValue) }
        }
        public var terminationGracePeriodSeconds: Int64? {
            get { json.optional("terminationGracePeriodSeconds") }
            set { json.setOptional("terminationGracePeriodSeconds", newValue) }
        }
    }
    public struct ProbeHandler: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var exec: CoreV1.ExecAction {
            get { json.value("exec") }
            set { json.setValue("exec", newValue) }
        }
        public var httpGet: CoreV1.HTTPGetAction {
            get { json.value("httpGet") }
            set { json.setValue("httpGet", newValue) }
        }
        public var tcpSocket: CoreV1.TCPSocketAction {
            get { json.value("tcpSocket") }
            set { json.setValue("tcpSocket", newValue) }
        }
        public var grpc: CoreV1.GRPCAction {
            get { json.value("grpc") }
            set { json.setValue("grpc", newValue) }
        }
    }
    public struct ProjectedVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var sources: [CoreV1.VolumeProjection] {
            get { json.list("sources") }
            set { json.setList("sources", newValue) }
        }
        public var defaultMode: Int64? {
            get { json.optional("defaultMode") }
            set { json.setOptional("defaultMode", newValue) }
        }
    }
    public struct ReplicationController: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.ReplicationControllerSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CoreV1.ReplicationControllerStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct ReplicationControllerCondition: DocumentView {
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
    public struct ReplicationControllerSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var replicas: Int64? {
            get { json.optional("replicas") }
            set { json.setOptional("replicas", newValue) }
        }
        public var minReadySeconds: Int64 {
            get { json.value("minReadySeconds") }
            set { json.setValue("minReadySeconds", newValue) }
        }
        public var selector: [String: String] {
            get { json.strings("selector") }
            set { json.setStrings("selector", newValue) }
        }
        public var template: CoreV1.PodTemplateSpec {
            get { json.value("template") }
            set { json.setValue("template", newValue) }
        }
    }
    public struct ReplicationControllerStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var replicas: Int64 {
            get { json.value("replicas") }
            set { json.setRequired("replicas", newValue) }
        }
        public var fullyLabeledReplicas: Int64 {
            get { json.value("fullyLabeledReplicas") }
            set { json.setValue("fullyLabeledReplicas", newValue) }
        }
        public var readyReplicas: Int64 {
            get { json.value("readyReplicas") }
            set { json.setValue("readyReplicas", newValue) }
        }
        public var availableReplicas: Int64 {
            get { json.value("availableReplicas") }
            set { json.setValue("availableReplicas", newValue) }
        }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var conditions: [CoreV1.ReplicationControllerCondition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct ResourceClaim: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var request: String {
            get { json.value("request") }
            set { json.setValue("request", newValue) }
        }
    }
    public struct ResourceFieldSelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var containerName: String {
            get { json.value("containerName") }
            set { json.setValue("containerName", newValue) }
        }
        public var resource: String {
            get { json.value("resource") }
            set { json.setRequired("resource", newValue) }
        }
        public var divisor: JSON? {
            get { json.optional("divisor") }
            set { json.setOptional("divisor", newValue) }
        }
    }
    public struct ResourceHealth: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var resourceID: String {
            get { json.value("resourceID") }
            set { json.setRequired("resourceID", newValue) }
        }
        public var health: String {
            get { json.value("health") }
            set { json.setValue("health", newValue) }
        }
        public var message: String? {
            get { json.optional("message") }
            set { json.setOptional("message", newValue) }
        }
    }
    public struct ResourceQuota: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.ResourceQuotaSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CoreV1.ResourceQuotaStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct ResourceQuotaSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var hard: JSONObject {
            get { json.members("hard") }
            set { json.setMembers("hard", newValue) }
        }
        public var scopes: [String] {
            get { json.list("scopes") }
            set { json.setList("scopes", newValue) }
        }
        public var scopeSelector: CoreV1.ScopeSelector {
            get { json.value("scopeSelector") }
            set { json.setValue("scopeSelector", newValue) }
        }
    }
    public struct ResourceQuotaStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var hard: JSONObject {
            get { json.members("hard") }
            set { json.setMembers("hard", newValue) }
        }
        public var used: JSONObject {
            get { json.members("used") }
            set { json.setMembers("used", newValue) }
        }
    }
    public struct ResourceRequirements: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var limits: JSONObject {
            get { json.members("limits") }
            set { json.setMembers("limits", newValue) }
        }
        public var requests: JSONObject {
            get { json.members("requests") }
            set { json.setMembers("requests", newValue) }
        }
        public var claims: [CoreV1.ResourceClaim] {
            get { json.list("claims") }
            set { json.setList("claims", newValue) }
        }
    }
    public struct ResourceStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var resources: [CoreV1.ResourceHealth] {
            get { json.list("resources") }
            set { json.setList("resources", newValue) }
        }
    }
    public struct SELinuxOptions: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var user: String {
            get { json.value("user") }
            set { json.setValue("user", newValue) }
        }
        public var role: String {
            get { json.value("role") }
            set { json.setValue("role", newValue) }
        }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
        public var level: String {
            get { json.value("level") }
            set { json.setValue("level", newValue) }
        }
    }
    public struct ScopeSelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var matchExpressions: [CoreV1.ScopedResourceSelectorRequirement] {
            get { json.list("matchExpressions") }
            set { json.setList("matchExpressions", newValue) }
        }
    }
    public struct ScopedResourceSelectorRequirement: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var scopeName: String {
            get { json.value("scopeName") }
            set { json.setRequired("scopeName", newValue) }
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
    public struct SeccompProfile: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var type: String {
            get { json.value("type") }
            set { json.setRequired("type", newValue) }
        }
        public var localhostProfile: String? {
            get { json.optional("localhostProfile") }
            set { json.setOptional("localhostProfile", newValue) }
        }
    }
    public struct Secret: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var immutable: Bool? {
            get { json.optional("immutable") }
            set { json.setOptional("immutable", newValue) }
        }
        public var data: [String: String] {
            get { json.strings("data") }
            set { json.setStrings("data", newValue) }
        }
        public var stringData: [String: String] {
            get { json.strings("stringData") }
            set { json.setStrings("stringData", newValue) }
        }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
    }
    public struct SecretEnvSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct SecretKeySelector: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct SecretProjection: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var items: [CoreV1.KeyToPath] {
            get { json.list("items") }
            set { json.setList("items", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct SecretReference: DocumentView {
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
    }
    public struct SecretVolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var secretName: String {
            get { json.value("secretName") }
            set { json.setValue("secretName", newValue) }
        }
        public var items: [CoreV1.KeyToPath] {
            get { json.list("items") }
            set { json.setList("items", newValue) }
        }
        public var defaultMode: Int64? {
            get { json.optional("defaultMode") }
            set { json.setOptional("defaultMode", newValue) }
        }
        public var optional: Bool? {
            get { json.optional("optional") }
            set { json.setOptional("optional", newValue) }
        }
    }
    public struct SecurityContext: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var capabilities: CoreV1.Capabilities {
            get { json.value("capabilities") }
            set { json.setValue("capabilities", newValue) }
        }
        public var privileged: Bool? {
            get { json.optional("privileged") }
            set { json.setOptional("privileged", newValue) }
        }
        public var seLinuxOptions: CoreV1.SELinuxOptions {
            get { json.value("seLinuxOptions") }
            set { json.setValue("seLinuxOptions", newValue) }
        }
        public var windowsOptions: CoreV1.WindowsSecurityContextOptions {
            get { json.value("windowsOptions") }
            set { json.setValue("windowsOptions", newValue) }
        }
        public var runAsUser: Int64? {
            get { json.optional("runAsUser") }
            set { json.setOptional("runAsUser", newValue) }
        }
        public var runAsGroup: Int64? {
            get { json.optional("runAsGroup") }
            set { json.setOptional("runAsGroup", newValue) }
        }
        public var runAsNonRoot: Bool? {
            get { json.optional("runAsNonRoot") }
            set { json.setOptional("runAsNonRoot", newValue) }
        }
        public var readOnlyRootFilesystem: Bool? {
            get { json.optional("readOnlyRootFilesystem") }
            set { json.setOptional("readOnlyRootFilesystem", newValue) }
        }
        public var allowPrivilegeEscalation: Bool? {
            get { json.optional("allowPrivilegeEscalation") }
            set { json.setOptional("allowPrivilegeEscalation", newValue) }
        }
        public var procMount: String? {
            get { json.optional("procMount") }
            set { json.setOptional("procMount", newValue) }
        }
        public var seccompProfile: CoreV1.SeccompProfile {
            get { json.value("seccompProfile") }
            set { json.setValue("seccompProfile", newValue) }
        }
        public var appArmorProfile: CoreV1.AppArmorProfile {
            get { json.value("appArmorProfile") }
            set { json.setValue("appArmorProfile", newValue) }
        }
    }
    public struct Service: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoreV1.ServiceSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: CoreV1.ServiceStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct ServiceAccount: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var secrets: [CoreV1.ObjectReference] {
            get { json.list("secrets") }
            set { json.setList("secrets", newValue) }
        }
        public var imagePullSecrets: [CoreV1.LocalObjectReference] {
            get { json.list("imagePullSecrets") }
            set { json.setList("imagePullSecrets", newValue) }
        }
        public var automountServiceAccountToken: Bool? {
            get { json.optional("automountServiceAccountToken") }
            set { json.setOptional("automountServiceAccountToken", newValue) }
        }
    }
    public struct ServiceAccountTokenProjection: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var audience: String {
            get { json.value("audience") }
            set { json.setValue("audience", newValue) }
        }
        public var expirationSeconds: Int64? {
            get { json.optional("expirationSeconds") }
            set { json.setOptional("expirationSeconds", newValue) }
        }
        public var path: String {
            get { json.value("path") }
            set { json.setRequired("path", newValue) }
        }
    }
    public struct ServicePort: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setValue("name", newValue) }
        }
        public var `protocol`: String {
            get { json.value("protocol") }
            set { json.setValue("protocol", newValue) }
        }
        public var appProtocol: String? {
            get { json.optional("appProtocol") }
            set { json.setOptional("appProtocol", newValue) }
        }
        public var port: Int64 {
            get { json.value("port") }
            set { json.setRequired("port", newValue) }
        }
        public var targetPort: JSON? {
            get { json.optional("targetPort") }
            set { json.setOptional("targetPort", newValue) }
        }
        public var nodePort: Int64 {
            get { json.value("nodePort") }
            set { json.setValue("nodePort", newValue) }
        }
    }
    public struct ServiceSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var ports: [CoreV1.ServicePort] {
            get { json.list("ports") }
            set { json.setList("ports", newValue) }
        }
        public var selector: [String: String] {
            get { json.strings("selector") }
            set { json.setStrings("selector", newValue) }
        }
        public var clusterIP: String {
            get { json.value("clusterIP") }
            set { json.setValue("clusterIP", newValue) }
        }
        public var clusterIPs: [String] {
            get { json.list("clusterIPs") }
            set { json.setList("clusterIPs", newValue) }
        }
        public var type: String {
            get { json.value("type") }
            set { json.setValue("type", newValue) }
        }
        public var externalIPs: [String] {
            get { json.list("externalIPs") }
            set { json.setList("externalIPs", newValue) }
        }
        public var sessionAffinity: String {
            get { json.value("sessionAffinity") }
            set { json.setValue("sessionAffinity", newValue) }
        }
        public var loadBalancerIP: String {
            get { json.value("loadBalancerIP") }
            set { json.setValue("loadBalancerIP", newValue) }
        }
        public var loadBalancerSourceRanges: [String] {
            get { json.list("loadBalancerSourceRanges") }
            set { json.setList("loadBalancerSourceRanges", newValue) }
        }
        public var externalName: String {
            get { json.value("externalName") }
            set { json.setValue("externalName", newValue) }
        }
        public var externalTrafficPolicy: String {
            get { json.value("externalTrafficPolicy") }
            set { json.setValue("externalTrafficPolicy", newValue) }
        }
        public var healthCheckNodePort: Int64 {
            get { json.value("healthCheckNodePort") }
            set { json.setValue("healthCheckNodePort", newValue) }
        }
        public var publishNotReadyAddresses: Bool {
            get { json.value("publishNotReadyAddresses") }
            set { json.setValue("publishNotReadyAddresses", newValue) }
        }
        public var sessionAffinityConfig: CoreV1.SessionAffinityConfig {
            get { json.value("sessionAffinityConfig") }
            set { json.setValue("sessionAffinityConfig", newValue) }
        }
        public var ipFamilies: [String] {
            get { json.list("ipFamilies") }
            set { json.setList("ipFamilies", newValue) }
        }
        public var ipFamilyPolicy: String? {
            get { json.optional("ipFamilyPolicy") }
            set { json.setOptional("ipFamilyPolicy", newValue) }
        }
        public var allocateLoadBalancerNodePorts: Bool? {
            get { json.optional("allocateLoadBalancerNodePorts") }
            set { json.setOptional("allocateLoadBalancerNodePorts", newValue) }
        }
        public var loadBalancerClass: String? {
            get { json.optional("loadBalancerClass") }
            set { json.setOptional("loadBalancerClass", newValue) }
        }
        public var internalTrafficPolicy: String? {
            get { json.optional("internalTrafficPolicy") }
            set { json.setOptional("internalTrafficPolicy", newValue) }
        }
        public var trafficDistribution: String? {
            get { json.optional("trafficDistribution") }
            set { json.setOptional("trafficDistribution", newValue) }
        }
    }
    public struct ServiceStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var loadBalancer: CoreV1.LoadBalancerStatus {
            get { json.value("loadBalancer") }
            set { json.setValue("loadBalancer", newValue) }
        }
        public var conditions: [MetaV1.Condition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
    public struct SessionAffinityConfig: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var clientIP: CoreV1.ClientIPConfig {
            get { json.value("clientIP") }
            set { json.setValue("clientIP", newValue) }
        }
    }
    public struct SleepAction: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var seconds: Int64 {
            get { json.value("seconds") }
            set { json.setRequired("seconds", newValue) }
        }
    }
    public struct Sysctl: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var value: String {
            get { json.value("value") }
            set { json.setRequired("value", newValue) }
        }
    }
    public struct TCPSocketAction: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var port: JSON? {
            get { json.optional("port") }
            set { json.setOptional("port", newValue) }
        }
        public var host: String {
            get { json.value("host") }
            set { json.setValue("host", newValue) }
        }
    }
    public struct Taint: DocumentView {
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
    public struct Toleration: DocumentView {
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
    public struct TopologySelectorLabelRequirement: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var key: String {
            get { json.value("key") }
            set { json.setRequired("key", newValue) }
        }
        public var values: [String] {
            get { json.list("values") }
            set { json.setList("values", newValue) }
        }
    }
    public struct TopologySelectorTerm: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var matchLabelExpressions: [CoreV1.TopologySelectorLabelRequirement] {
            get { json.list("matchLabelExpressions") }
            set { json.setList("matchLabelExpressions", newValue) }
        }
    }
    public struct TopologySpreadConstraint: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var maxSkew: Int64 {
            get { json.value("maxSkew") }
            set { json.setRequired("maxSkew", newValue) }
        }
        public var topologyKey: String {
            get { json.value("topologyKey") }
            set { json.setRequired("topologyKey", newValue) }
        }
        public var whenUnsatisfiable: String {
            get { json.value("whenUnsatisfiable") }
            set { json.setRequired("whenUnsatisfiable", newValue) }
        }
        public var labelSelector: MetaV1.LabelSelector {
            get { json.value("labelSelector") }
            set { json.setValue("labelSelector", newValue) }
        }
        public var minDomains: Int64? {
            get { json.optional("minDomains") }
            set { json.setOptional("minDomains", newValue) }
        }
        public var nodeAffinityPolicy: String? {
            get { json.optional("nodeAffinityPolicy") }
            set { json.setOptional("nodeAffinityPolicy", newValue) }
        }
        public var nodeTaintsPolicy: String? {
            get { json.optional("nodeTaintsPolicy") }
            set { json.setOptional("nodeTaintsPolicy", newValue) }
        }
        public var matchLabelKeys: [String] {
            get { json.list("matchLabelKeys") }
            set { json.setList("matchLabelKeys", newValue) }
        }
    }
    public struct TypedLocalObjectReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiGroup: String? {
            get { json.optional("apiGroup") }
            set { json.setOptional("apiGroup", newValue) }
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
    public struct TypedObjectReference: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var apiGroup: String? {
            get { json.optional("apiGroup") }
            set { json.setOptional("apiGroup", newValue) }
        }
        public var kind: String {
            get { json.value("kind") }
            set { json.setRequired("kind", newValue) }
        }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var namespace: String? {
            get { json.optional("namespace") }
            set { json.setOptional("namespace", newValue) }
        }
    }
    public struct Volume: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var hostPath: CoreV1.HostPathVolumeSource {
            get { json.value("hostPath") }
            set { json.setValue("hostPath", newValue) }
        }
        public var emptyDir: CoreV1.EmptyDirVolumeSource {
            get { json.value("emptyDir") }
            set { json.setValue("emptyDir", newValue) }
        }
        public var gcePersistentDisk: JSON? {
            get { json.optional("gcePersistentDisk") }
            set { json.setOptional("gcePersistentDisk", newValue) }
        }
        public var awsElasticBlockStore: JSON? {
            get { json.optional("awsElasticBlockStore") }
            set { json.setOptional("awsElasticBlockStore", newValue) }
        }
        public var gitRepo: JSON? {
            get { json.optional("gitRepo") }
            set { json.setOptional("gitRepo", newValue) }
        }
        public var secret: CoreV1.SecretVolumeSource {
            get { json.value("secret") }
            set { json.setValue("secret", newValue) }
        }
        public var nfs: CoreV1.NFSVolumeSource {
            get { json.value("nfs") }
            set { json.setValue("nfs", newValue) }
        }
        public var iscsi: JSON? {
            get { json.optional("iscsi") }
            set { json.setOptional("iscsi", newValue) }
        }
        public var glusterfs: JSON? {
            get { json.optional("glusterfs") }
            set { json.setOptional("glusterfs", newValue) }
        }
        public var persistentVolumeClaim: CoreV1.PersistentVolumeClaimVolumeSource {
            get { json.value("persistentVolumeClaim") }
            set { json.setValue("persistentVolumeClaim", newValue) }
        }
        public var rbd: JSON? {
            get { json.optional("rbd") }
            set { json.setOptional("rbd", newValue) }
        }
        public var flexVolume: JSON? {
            get { json.optional("flexVolume") }
            set { json.setOptional("flexVolume", newValue) }
        }
        public var cinder: JSON? {
            get { json.optional("cinder") }
            set { json.setOptional("cinder", newValue) }
        }
        public var cephfs: JSON? {
            get { json.optional("cephfs") }
            set { json.setOptional("cephfs", newValue) }
        }
        public var flocker: JSON? {
            get { json.optional("flocker") }
            set { json.setOptional("flocker", newValue) }
        }
        public var downwardAPI: CoreV1.DownwardAPIVolumeSource {
            get { json.value("downwardAPI") }
            set { json.setValue("downwardAPI", newValue) }
        }
        public var fc: JSON? {
            get { json.optional("fc") }
            set { json.setOptional("fc", newValue) }
        }
        public var azureFile: JSON? {
            get { json.optional("azureFile") }
            set { json.setOptional("azureFile", newValue) }
        }
        public var configMap: CoreV1.ConfigMapVolumeSource {
            get { json.value("configMap") }
            set { json.setValue("configMap", newValue) }
        }
        public var vsphereVolume: JSON? {
            get { json.optional("vsphereVolume") }
            set { json.setOptional("vsphereVolume", newValue) }
        }
        public var quobyte: JSON? {
            get { json.optional("quobyte") }
            set { json.setOptional("quobyte", newValue) }
        }
        public var azureDisk: JSON? {
            get { json.optional("azureDisk") }
            set { json.setOptional("azureDisk", newValue) }
        }
        public var photonPersistentDisk: JSON? {
            get { json.optional("photonPersistentDisk") }
            set { json.setOptional("photonPersistentDisk", newValue) }
        }
        public var projected: CoreV1.ProjectedVolumeSource {
            get { json.value("projected") }
            set { json.setValue("projected", newValue) }
        }
        public var portworxVolume: JSON? {
            get { json.optional("portworxVolume") }
            set { json.setOptional("portworxVolume", newValue) }
        }
        public var scaleIO: JSON? {
            get { json.optional("scaleIO") }
            set { json.setOptional("scaleIO", newValue) }
        }
        public var storageos: JSON? {
            get { json.optional("storageos") }
            set { json.setOptional("storageos", newValue) }
        }
        public var csi: CoreV1.CSIVolumeSource {
            get { json.value("csi") }
            set { json.setValue("csi", newValue) }
        }
        public var ephemeral: CoreV1.EphemeralVolumeSource {
            get { json.value("ephemeral") }
            set { json.setValue("ephemeral", newValue) }
        }
        public var image: CoreV1.ImageVolumeSource {
            get { json.value("image") }
            set { json.setValue("image", newValue) }
        }
    }
    public struct VolumeDevice: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var devicePath: String {
            get { json.value("devicePath") }
            set { json.setRequired("devicePath", newValue) }
        }
    }
    public struct VolumeMount: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var readOnly: Bool {
            get { json.value("readOnly") }
            set { json.setValue("readOnly", newValue) }
        }
        public var recursiveReadOnly: String? {
            get { json.optional("recursiveReadOnly") }
            set { json.setOptional("recursiveReadOnly", newValue) }
        }
        public var mountPath: String {
            get { json.value("mountPath") }
            set { json.setRequired("mountPath", newValue) }
        }
        public var subPath: String {
            get { json.value("subPath") }
            set { json.setValue("subPath", newValue) }
        }
        public var mountPropagation: String? {
            get { json.optional("mountPropagation") }
            set { json.setOptional("mountPropagation", newValue) }
        }
        public var subPathExpr: String {
            get { json.value("subPathExpr") }
            set { json.setValue("subPathExpr", newValue) }
        }
    }
    public struct VolumeMountStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var name: String {
            get { json.value("name") }
            set { json.setRequired("name", newValue) }
        }
        public var mountPath: String {
            get { json.value("mountPath") }
            set { json.setRequired("mountPath", newValue) }
        }
        public var readOnly: Bool {
            get { json.value("readOnly") }
            set { json.setValue("readOnly", newValue) }
        }
        public var recursiveReadOnly: String? {
            get { json.optional("recursiveReadOnly") }
            set { json.setOptional("recursiveReadOnly", newValue) }
        }
        public var volumeStatus: CoreV1.VolumeStatus {
            get { json.value("volumeStatus") }
            set { json.setValue("volumeStatus", newValue) }
        }
    }
    public struct VolumeNodeAffinity: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var required: CoreV1.NodeSelector {
            get { json.value("required") }
            set { json.setValue("required", newValue) }
        }
    }
    public struct VolumeProjection: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var secret: CoreV1.SecretProjection {
            get { json.value("secret") }
            set { json.setValue("secret", newValue) }
        }
        public var downwardAPI: CoreV1.DownwardAPIProjection {
            get { json.value("downwardAPI") }
            set { json.setValue("downwardAPI", newValue) }
        }
        public var configMap: CoreV1.ConfigMapProjection {
            get { json.value("configMap") }
            set { json.setValue("configMap", newValue) }
        }
        public var serviceAccountToken: CoreV1.ServiceAccountTokenProjection {
            get { json.value("serviceAccountToken") }
            set { json.setValue("serviceAccountToken", newValue) }
        }
        public var clusterTrustBundle: CoreV1.ClusterTrustBundleProjection {
            get { json.value("clusterTrustBundle") }
            set { json.setValue("clusterTrustBundle", newValue) }
        }
        public var podCertificate: CoreV1.PodCertificateProjection {
            get { json.value("podCertificate") }
            set { json.setValue("podCertificate", newValue) }
        }
    }
    public struct VolumeResourceRequirements: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var limits: JSONObject {
            get { json.members("limits") }
            set { json.setMembers("limits", newValue) }
        }
        public var requests: JSONObject {
            get { json.members("requests") }
            set { json.setMembers("requests", newValue) }
        }
    }
    public struct VolumeSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var hostPath: CoreV1.HostPathVolumeSource {
            get { json.value("hostPath") }
            set { json.setValue("hostPath", newValue) }
        }
        public var emptyDir: CoreV1.EmptyDirVolumeSource {
            get { json.value("emptyDir") }
            set { json.setValue("emptyDir", newValue) }
        }
        public var gcePersistentDisk: JSON? {
            get { json.optional("gcePersistentDisk") }
            set { json.setOptional("gcePersistentDisk", newValue) }
        }
        public var awsElasticBlockStore: JSON? {
            get { json.optional("awsElasticBlockStore") }
            set { json.setOptional("awsElasticBlockStore", newValue) }
        }
        public var gitRepo: JSON? {
            get { json.optional("gitRepo") }
            set { json.setOptional("gitRepo", newValue) }
        }
        public var secret: CoreV1.SecretVolumeSource {
            get { json.value("secret") }
            set { json.setValue("secret", newValue) }
        }
        public var nfs: CoreV1.NFSVolumeSource {
            get { json.value("nfs") }
            set { json.setValue("nfs", newValue) }
        }
        public var iscsi: JSON? {
            get { json.optional("iscsi") }
            set { json.setOptional("iscsi", newValue) }
        }
        public var glusterfs: JSON? {
            get { json.optional("glusterfs") }
            set { json.setOptional("glusterfs", newValue) }
        }
        public var persistentVolumeClaim: CoreV1.PersistentVolumeClaimVolumeSource {
            get { json.value("persistentVolumeClaim") }
            set { json.setValue("persistentVolumeClaim", newValue) }
        }
        public var rbd: JSON? {
            get { json.optional("rbd") }
            set { json.setOptional("rbd", newValue) }
        }
        public var flexVolume: JSON? {
            get { json.optional("flexVolume") }
            set { json.setOptional("flexVolume", newValue) }
        }
        public var cinder: JSON? {
            get { json.optional("cinder") }
            set { json.setOptional("cinder", newValue) }
        }
        public var cephfs: JSON? {
            get { json.optional("cephfs") }
            set { json.setOptional("cephfs", newValue) }
        }
        public var flocker: JSON? {
            get { json.optional("flocker") }
            set { json.setOptional("flocker", newValue) }
        }
        public var downwardAPI: CoreV1.DownwardAPIVolumeSource {
            get { json.value("downwardAPI") }
            set { json.setValue("downwardAPI", newValue) }
        }
        public var fc: JSON? {
            get { json.optional("fc") }
            set { json.setOptional("fc", newValue) }
        }
        public var azureFile: JSON? {
            get { json.optional("azureFile") }
            set { json.setOptional("azureFile", newValue) }
        }
        public var configMap: CoreV1.ConfigMapVolumeSource {
            get { json.value("configMap") }
            set { json.setValue("configMap", newValue) }
        }
        public var vsphereVolume: JSON? {
            get { json.optional("vsphereVolume") }
            set { json.setOptional("vsphereVolume", newValue) }
        }
        public var quobyte: JSON? {
            get { json.optional("quobyte") }
            set { json.setOptional("quobyte", newValue) }
        }
        public var azureDisk: JSON? {
            get { json.optional("azureDisk") }
            set { json.setOptional("azureDisk", newValue) }
        }
        public var photonPersistentDisk: JSON? {
            get { json.optional("photonPersistentDisk") }
            set { json.setOptional("photonPersistentDisk", newValue) }
        }
        public var projected: CoreV1.ProjectedVolumeSource {
            get { json.value("projected") }
            set { json.setValue("projected", newValue) }
        }
        public var portworxVolume: JSON? {
            get { json.optional("portworxVolume") }
            set { json.setOptional("portworxVolume", newValue) }
        }
        public var scaleIO: JSON? {
            get { json.optional("scaleIO") }
            set { json.setOptional("scaleIO", newValue) }
        }
        public var storageos: JSON? {
            get { json.optional("storageos") }
            set { json.setOptional("storageos", newValue) }
        }
        public var csi: CoreV1.CSIVolumeSource {
            get { json.value("csi") }
            set { json.setValue("csi", newValue) }
        }
        public var ephemeral: CoreV1.EphemeralVolumeSource {
            get { json.value("ephemeral") }
            set { json.setValue("ephemeral", newValue) }
        }
        public var image: CoreV1.ImageVolumeSource {
            get { json.value("image") }
            set { json.setValue("image", newValue) }
        }
    }
    public struct VolumeStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var image: CoreV1.ImageVolumeStatus {
            get { json.value("image") }
            set { json.setValue("image", newValue) }
        }
    }
    public struct WeightedPodAffinityTerm: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var weight: Int64 {
            get { json.value("weight") }
            set { json.setRequired("weight", newValue) }
        }
        public var podAffinityTerm: CoreV1.PodAffinityTerm {
            get { json.value("podAffinityTerm") }
            set { json.setValue("podAffinityTerm", newValue) }
        }
    }
    public struct WindowsSecurityContextOptions: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var gmsaCredentialSpecName: String? {
            get { json.optional("gmsaCredentialSpecName") }
            set { json.setOptional("gmsaCredentialSpecName", newValue) }
        }
        public var gmsaCredentialSpec: String? {
            get { json.optional("gmsaCredentialSpec") }
            set { json.setOptional("gmsaCredentialSpec", newValue) }
        }
        public var runAsUserName: String? {
            get { json.optional("runAsUserName") }
            set { json.setOptional("runAsUserName", newValue) }
        }
        public var hostProcess: Bool? {
            get { json.optional("hostProcess") }
            set { json.setOptional("hostProcess", newValue) }
        }
    }
}
