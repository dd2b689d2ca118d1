// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Documents

public enum PolicyV1 {
    public struct Eviction: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var deleteOptions: MetaV1.DeleteOptions {
            get { json.value("deleteOptions") }
            set { json.setValue("deleteOptions", newValue) }
        }
    }
    public struct PodDisruptionBudget: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: PolicyV1.PodDisruptionBudgetSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
        public var status: PolicyV1.PodDisruptionBudgetStatus {
            get { json.value("status") }
            set { json.setValue("status", newValue) }
        }
    }
    public struct PodDisruptionBudgetSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var minAvailable: JSON? {
            get { json.optional("minAvailable") }
            set { json.setOptional("minAvailable", newValue) }
        }
        public var selector: MetaV1.LabelSelector {
            get { json.value("selector") }
            set { json.setValue("selector", newValue) }
        }
        public var maxUnavailable: JSON? {
            get { json.optional("maxUnavailable") }
            set { json.setOptional("maxUnavailable", newValue) }
        }
        public var unhealthyPodEvictionPolicy: String? {
            get { json.optional("unhealthyPodEvictionPolicy") }
            set { json.setOptional("unhealthyPodEvictionPolicy", newValue) }
        }
    }
    public struct PodDisruptionBudgetStatus: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var observedGeneration: Int64 {
            get { json.value("observedGeneration") }
            set { json.setValue("observedGeneration", newValue) }
        }
        public var disruptedPods: JSONObject {
            get { json.members("disruptedPods") }
            set { json.setMembers("disruptedPods", newValue) }
        }
        public var disruptionsAllowed: Int64 {
            get { json.value("disruptionsAllowed") }
            set { json.setRequired("disruptionsAllowed", newValue) }
        }
        public var currentHealthy: Int64 {
            get { json.value("currentHealthy") }
            set { json.setRequired("currentHealthy", newValue) }
        }
        public var desiredHealthy: Int64 {
            get { json.value("desiredHealthy") }
            set { json.setRequired("desiredHealthy", newValue) }
        }
        public var expectedPods: Int64 {
            get { json.value("expectedPods") }
            set { json.setRequired("expectedPods", newValue) }
        }
        public var conditions: [MetaV1.Condition] {
            get { json.list("conditions") }
            set { json.setList("conditions", newValue) }
        }
    }
}
