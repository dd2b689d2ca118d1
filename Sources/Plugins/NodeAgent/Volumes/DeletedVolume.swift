/// The directory of a deleted volume, which its node still keeps.
package struct DeletedVolume: Codable, Sendable, Equatable {
    package let name: String
    /// `NAMESPACE/NAME`, if the node knows it.
    package let claim: String?
    /// What it takes on the disk.
    package let bytes: UInt64
    /// The Unix time at which it went to the trash; nil while it cannot be moved there.
    package let deletedSeconds: Int64?
}
