// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum AutoscalingV1 {
    public struct Scale: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: AutoscalingV1.ScaleSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: AutoscalingV1.ScaleStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct ScaleSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var replicas: Int64 {
            get { json.value("replicas") }
            set { json.setValue("replicas", newValue) }
        }
    }
    public struct ScaleStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var replicas: Int64 {
            get { json.value("replicas") }
            set { json.setRequired("replicas", newValue) }
        }
        public var selector: String {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
    }
}
