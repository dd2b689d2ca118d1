package import Basics

/// A digest of each chain and set of an nftables table, in the kernel's encoding. Pure.
package struct TableContent: Sendable, Equatable {
    /// A part of a table, without the handles and counts that the kernel has added.
    package struct Object: Sendable {
        let kind: NftMessage
        /// Of the chain or set that it is or belongs to.
        let name: String
        /// Its attributes.
        let bytes: Bytes

        package init(_ kind: NftMessage, _ name: String, _ bytes: Bytes) {
            (self.kind, self.name, self.bytes) = (kind, name, bytes)
        }
    }

    private static let flags: String = "its flags"

    private var digests: [String: Int] = [:]

    package init() {}

    /// The order of a chain's rules counts, and that of a set's elements does not.
    package mutating func add(_ object: Object) {
        let key: String =
            switch object.kind {
            case .chain, .rule: "the chain " + object.name
            case .set, .elements: "the set " + object.name
            case .table, .generation: Self.flags
            }
        var hasher = Hasher()
        unsafe object.bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        if object.kind == .rule { hasher.combine(digests[key]) }
        digests[key, default: 0] &+= hasher.finalize()
    }

    /// Names a part that is not as in `wanted`. Nil if there is none.
    package func difference(from wanted: TableContent) -> String? {
        Set(digests.keys).union(wanted.digests.keys).filter { digests[$0] != wanted.digests[$0] }
            .min()
    }
}
