public import HTTP
import Identity

/// The user of a request.
public struct Identity: Sendable, Hashable {
    public static let nodesGroup = "system:nodes"
    private static let nodePrefix = "system:node:"

    public var user: String
    public var groups: [String]
    private var uid: String = ""
    private var extra: [String: [String]] = [:]

    init(info: UserInfo) {
        user = info.name
        groups = info.groups
        uid = info.uid
        extra = info.extra
    }

    public init(_ peer: PeerIdentity?) {
        guard let peer, !peer.commonName.isEmpty else {
            user = "system:anonymous"
            groups = ["system:unauthenticated"]
            return
        }
        user = peer.commonName
        groups = peer.organizations + ["system:authenticated"]
        uid = peer.uid
    }

    var info: UserInfo {
        var info = UserInfo(name: user, groups: groups)
        info.uid = uid
        info.extra = extra
        return info
    }

    /// The node whose agent this is; nil for everybody else.
    public var nodeName: String? {
        guard groups.contains(Self.nodesGroup), user.hasPrefix(Self.nodePrefix) else { return nil }
        let name = String(user.dropFirst(Self.nodePrefix.count))
        return name.isEmpty ? nil : name
    }
}
