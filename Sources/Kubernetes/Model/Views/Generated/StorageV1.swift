// Made by tools/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum StorageV1 {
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
}
