package import Basics

/// The keys that belong to Kubernetes or to Martlet. Their owners have an undo of their own, which
/// keeps the rules between objects that a copy of old bytes would break.
package enum ReservedPrefix: String, Error, CaseIterable {
    case kubernetes = "/registry/"
    case martlet = "/martlet/"

    private var bytes: Bytes { Bytes(rawValue.utf8) }

    /// Throws the reserved prefix that all keys with this prefix are under, if there is one.
    package static func refuse(within prefix: Bytes) throws(ReservedPrefix) {
        for reserved in allCases where prefix.hasPrefix(reserved.bytes) { throw reserved }
    }

    /// Throws the reserved prefix that one of these keys is under, if `prefix` encloses it. A store
    /// that has never had such keys can so be set back as a whole.
    static func refuse(among keys: some Sequence<Bytes>, under prefix: Bytes)
        throws(ReservedPrefix)
    {
        for reserved in allCases {
            let start: Bytes = reserved.bytes
            guard start.hasPrefix(prefix) else { continue }
            if keys.contains(where: { $0.hasPrefix(start) }) { throw reserved }
        }
    }
}
