// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum StorageV1 {
    public struct CSIDriver: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: StorageV1.CSIDriverSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct CSIDriverSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var attachRequired: Bool? {
            get { json.optional("attachRequired") }
            set { json.setOptional("attachRequired", newValue) }
        }
        public var podInfoOnMount: Bool? {
            get { json.optional("podInfoOnMount") }
            set { json.setOptional("podInfoOnMount", newValue) }
        }
        public var volumeLifecycleModes: [String] {
            get { json.list("volumeLifecycleModes") }
            set { json.setList("volumeLifecycleModes", newValue) }
        }
        public var storageCapacity: Bool? {
            get { json.optional("storageCapacity") }
            set { json.setOptional("storageCapacity", newValue) }
        }
        public var fsGroupPolicy: String? {
            get { json.optional("fsGroupPolicy") }
            set { json.setOptional("fsGroupPolicy", newValue) }
        }
        public var tokenRequests: [StorageV1.TokenRequest] {
            get { json.list("tokenRequests") }
            set { json.setList("tokenRequests", newValue) }
        }
        public var requiresRepublish: Bool? {
            get { json.optional("requiresRepublish") }
            set { json.setOptional("requiresRepublish", newValue) }
        }
        public var seLinuxMount: Bool? {
            get { json.optional("seLinuxMount") }
            set { json.setOptional("seLinuxMount", newValue) }
        }
        public var nodeAllocatableUpdatePeriodSeconds: Int64? {
            get { json.optional("nodeAllocatableUpdatePeriodSeconds") }
            set { json.setOptional("nodeAllocatableUpdatePeriodSeconds", newValue) }
        }
        public var serviceAccountTokenInSecrets: Bool? {
            get { json.optional("serviceAccountTokenInSecrets") }
            set { json.setOptional("serviceAccountTokenInSecrets", newValue) }
        }
        public var preventPodSchedulingIfMissing: Bool? {
            get { json.optional("preventPodSchedulingIfMissing") }
            set { json.setOptional("preventPodSchedulingIfMissing", newValue) }
        }
    }
    public struct StorageClass: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var provisioner: String {
            get { json.value("provisioner") }
            set { json.setRequired("provisioner", newValue) }
        }
        public var parameters: [String: String] {
            get { json.strings("parameters") }
            set { json.setStrings("parameters", newValue) }
        }
        public var reclaimPolicy: String? {
            get { json.optional("reclaimPolicy") }
            set { json.setOptional("reclaimPolicy", newValue) }
        }
        public var mountOptions: [String] {
            get { json.list("mountOptions") }
            set { json.setList("mountOptions", newValue) }
        }
        public var allowVolumeExpansion: Bool? {
            get { json.optional("allowVolumeExpansion") }
            set { json.setOptional("allowVolumeExpansion", newValue) }
        }
        public var volumeBindingMode: String? {
            get { json.optional("volumeBindingMode") }
            set { json.setOptional("volumeBindingMode", newValue) }
        }
        public var allowedTopologies: [CoreV1.TopologySelectorTerm] {
            get { json.list("allowedTopologies") }
            set { json.setList("allowedTopologies", newValue) }
        }
    }
    public struct TokenRequest: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var audience: String {
            get { json.value("audience") }
            set { json.setRequired("audience", newValue) }
        }
        public var expirationSeconds: Int64? {
            get { json.optional("expirationSeconds") }
            set { json.setOptional("expirationSeconds", newValue) }
        }
    }
    public struct VolumeAttachment: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: StorageV1.VolumeAttachmentSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: StorageV1.VolumeAttachmentStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct VolumeAttachmentSource: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var persistentVolumeName: String? {
            get { json.optional("persistentVolumeName") }
            set { json.setOptional("persistentVolumeName", newValue) }
        }
        public var inlineVolumeSpec: CoreV1.PersistentVolumeSpec {
            get { json.value("inlineVolumeSpec") }
            set { json.setValue("inlineVolumeSpec", newValue) }
        }
    }
    public struct VolumeAttachmentSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var attacher: String {
            get { json.value("attacher") }
            set { json.setRequired("attacher", newValue) }
        }
        public var source: StorageV1.VolumeAttachmentSource {
            get { json.value("source") }
            set { json.setValue("source", newValue) }
        }
        public var nodeName: String {
            get { json.value("nodeName") }
            set { json.setRequired("nodeName", newValue) }
        }
    }
    public struct VolumeAttachmentStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var attached: Bool {
            get { json.value("attached") }
            set { json.setRequired("attached", newValue) }
        }
        public var attachmentMetadata: [String: String] {
            get { json.strings("attachmentMetadata") }
            set { json.setStrings("attachmentMetadata", newValue) }
        }
        public var attachError: StorageV1.VolumeError {
            get { json.value("attachError") }
            set { json.setValue("attachError", newValue) }
        }
        public var detachError: StorageV1.VolumeError {
            get { json.value("detachError") }
            set { json.setValue("detachError", newValue) }
        }
    }
    public struct VolumeError: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var time: WallTime? {
            get { json.time("time") }
            set { json.setTime("time", newValue) }
        }
        public var message: String {
            get { json.value("message") }
            set { json.setValue("message", newValue) }
        }
        public var errorCode: Int64? {
            get { json.optional("errorCode") }
            set { json.setOptional("errorCode", newValue) }
        }
    }
}
