// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum SchedulingV1 {
    public struct PriorityClass: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var value: Int64 {
            get { json.value("value") }
            set { json.setRequired("value", newValue) }
        }
        public var globalDefault: Bool {
            get { json.value("globalDefault") }
            set { json.setValue("globalDefault", newValue) }
        }
        public var description: String {
            get { json.value("description") }
            set { json.setValue("description", newValue) }
        }
        public var preemptionPolicy: String? {
            get { json.optional("preemptionPolicy") }
            set { json.setOptional("preemptionPolicy", newValue) }
        }
    }
}
