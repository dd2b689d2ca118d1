// Made by tools/generators/make-schema. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public enum CoordinationV1 {
    public struct Lease: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var metadata: MetaV1.ObjectMeta {
            get { json.value("metadata") }
            set { json.setValue("metadata", newValue) }
        }
        public var spec: CoordinationV1.LeaseSpec {
            get { json.value("spec") }
            set { json.setValue("spec", newValue) }
        }
    }
    public struct LeaseSpec: DocumentView {
        public var json: JSON
        public init(_ json: JSON) { self.json = json }
        public var holderIdentity: String? {
            get { json.optional("holderIdentity") }
            set { json.setOptional("holderIdentity", newValue) }
        }
        public var leaseDurationSeconds: Int64? {
            get { json.optional("leaseDurationSeconds") }
            set { json.setOptional("leaseDurationSeconds", newValue) }
        }
        public var acquireTime: WallTime? {
            get { json.time("acquireTime") }
            set { json.setMicroTime("acquireTime", newValue) }
        }
        public var renewTime: WallTime? {
            get { json.time("renewTime") }
            set { json.setMicroTime("renewTime", newValue) }
        }
        public var leaseTransitions: Int64? {
            get { json.optional("leaseTransitions") }
            set { json.setOptional("leaseTransitions", newValue) }
        }
        public var strategy: String? {
            get { json.optional("strategy") }
            set { json.setOptional("strategy", newValue) }
        }
        public var preferredHolder: String? {
            get { json.optional("preferredHolder") }
            set { json.setOptional("preferredHolder", newValue) }
        }
    }
}
