// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum NodeV1 {
    public struct Overhead: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var podFixed: JSONObject {
            get { json.members("podFixed") }
            set { json.setMembers("podFixed", newValue) }
        }
    }
    public struct RuntimeClass: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var handler: String {
            get { json.value("handler") }
            set { json.setRequired("handler", newValue) }
        }
        public var overhead: NodeV1.Overhead {
            get { json.value("overhead") }
            set { json.setValue("overhead", newValue) }
        }
        public var scheduling: NodeV1.Scheduling {
            get { json.value("scheduling") }
            set { json.setValue("scheduling", newValue) }
        }
    }
    public struct Scheduling: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var nodeSelector: [String: String] {
            get { json.strings("nodeSelector") }
            set { json.setStrings("nodeSelector", newValue) }
        }
        public var tolerations: [CoreV1.Toleration] {
            get { json.list("tolerations") }
            set { json.setList("tolerations", newValue) }
        }
    }
}
