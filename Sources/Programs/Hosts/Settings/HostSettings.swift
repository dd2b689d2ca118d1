import Basics
import Documents
import Joining
import NodeAgent
import ServiceProxy

/// `DATA-DIR/host.json`: what makes a directory one host of several. A join writes it last.
struct HostSettings: Codable, Sendable {
    private static let formatVersion: Int64 = 1
    /// Pods reach the API through this port of their own host.
    static let relayPort: UInt16 = 6444

    private var format: Int64 = HostSettings.formatVersion
    var identity: HostIdentity
    var podNetwork: PodNetworkMode = .vxlan
    /// Of the interface that has the node's address.
    var mtu: Int64 = 1_500
    var apiPort: UInt16 = 6443
    var tlsNames: [String] = []
    /// The value of `--server`, which is tried after the known servers.
    var server: ServerAddress?
    /// The components that the servers had turned off when an agent last asked.
    var disabled: [String] = []
    var cniConfiguration: String = "/etc/cni/net.d"
    var cniPlugins: String = "/opt/cni/bin"

    init(_ identity: HostIdentity) { self.identity = identity }

    var podMTU: Int64 {
        max(mtu, 576) - (podNetwork == .vxlan ? OverlayPlan.vxlanOverheadBytes : 0)
    }

    var nodeNetwork: NodeNetwork {
        var network = NodeNetwork()
        network.address = identity.address
        network.mtu = podMTU
        if podNetwork == .cni { network.cni = (cniConfiguration, cniPlugins) }
        return network
    }

    /// Nil on an agent.
    var ownServer: ServerAddress? {
        guard identity.role == .server else { return nil }
        return ServerAddress(name: identity.name, host: "\(identity.address)", port: apiPort)
    }

    /// Nil for a directory of `martlet up`.
    static func read(_ directory: DataDirectory) throws(CommandError) -> HostSettings? {
        guard directory.isJoinedHost else { return nil }
        let bytes: Bytes = try Files.read(directory.hostPath)
        if let format = (try? JSON.parse(bytes))?["format"]?.intValue, format > formatVersion {
            throw CommandError(
                "\(directory.hostPath): format \(format) is newer than this martlet understands",
                exitCode: FatalExit.foreignDirectory.rawValue)
        }
        do {
            return try JoinCoding.decode(bytes) as HostSettings
        } catch {
            throw CommandError("\(directory.hostPath): \(error)")
        }
    }

    func write(to directory: DataDirectory) throws {
        try Files.write(directory.hostPath, try JoinCoding.encode(self) + [0x0a], mode: 0o600)
        try Files.syncFolder(of: directory.hostPath)
    }
}

extension DataDirectory {
    /// Where a joined host keeps its data unless it is told otherwise.
    package static let hostDefault: String = "/var/lib/martlet"

    var hostPath: String { path + "/host.json" }
    package var isJoinedHost: Bool { Files.exists(hostPath) }

    /// Writes files that a server has sent into `pki`.
    func install(_ files: [String: Bytes]) throws(CommandError) {
        try Files.makeDirectory(pkiPath, mode: 0o700)
        for (name, content) in files {
            guard !name.utf8.contains(UInt8(ascii: "/")) else {
                throw CommandError("the server sent a file with the invalid name \(name)")
            }
            try Files.write("\(pkiPath)/\(name)", content, mode: 0o600)
        }
        try Files.syncFolder(of: pkiPath + "/.")
    }
}
