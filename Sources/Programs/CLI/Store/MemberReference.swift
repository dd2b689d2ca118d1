import ReplicaCore
public import Store

/// A member as people name it: by its name, by the number that `martlet up` gave it, or by its id
/// as etcdctl prints it.
public struct MemberReference: Sendable {
    public var text: String

    public init(_ text: String) {
        self.text = text
    }

    /// What it is called if it is none of the members at the moment.
    public var name: String { UInt16(text) == nil ? text : "replica-\(text)" }

    /// Whoever is called like this goes before whose id it is.
    public func find(in members: [Member]) -> Member? {
        let id = UInt64(text, radix: 16)
        return members.first { $0.knownName == text } ?? members.first { $0.knownName == name }
            ?? members.first { $0.id == id }
    }
}

extension Member {
    /// One that was added by its address, and has not come yet, is called by that.
    public var knownName: String {
        guard name.isEmpty, let url = peerURLs.first, let address = PeerAddress(url: url) else {
            return name
        }
        return "\(address.host):\(address.port)"
    }
}
