/// What is known of one member or endpoint. A value that is not known is nil.
package struct MemberRow {
    package let endpoint: String?
    package let name: String?
    /// The member's id is hexadecimal, as etcdctl takes it.
    package let id: String?
    package let role: String?
    package let term: UInt64?
    package let index: UInt64?
    package let revision: UInt64?
    package let bytes: UInt64?
    package let kind: String?
    package let lag: UInt64?
    package let state: String
}
