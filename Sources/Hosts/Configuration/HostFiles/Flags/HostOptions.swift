package import AddressRecords
package import Basics
package import Host
package import PluginParameters
import Supervisor

/// What the flags of a host ask for. Nil or empty means the remembered or default value.
package struct HostOptions: Codable, Sendable, Equatable {
    package var role: HostRole
    package var server: ServerAddress?
    package var token: String?
    package var tokenPath: String?
    /// Whether a host that has joined before takes new credentials with the token.
    package var rejoins: Bool = false
    package var name: String?
    package var address: IPAddress?
    package var ipv6Address: IPAddress?
    package var externalAddress: IPAddress?
    package var externalIPv6Address: IPAddress?
    package var labels: [String: String] = [:]
    package var taints: [NodeTaint] = []
    package var cniConfiguration: String?
    package var cniPlugins: String?
    package var runtime: RuntimeSettings.Request = RuntimeSettings.Request()
    package var kubernetes: KubernetesOptions = KubernetesOptions()

    // Only servers have these.
    package var isWitness: Bool = false
    package var agentToken: String?
    package var agentTokenPath: String?
    package var podNetwork: PodNetworkMode?
    package var tlsNames: [String] = []
    package var apiPort: UInt16?
    /// `.some(nil)` takes the address away.
    package var apiAddress: IPAddress??
    package var addressPool: AddressPool?
    package var storePort: UInt16?
    package var externalStore: ExternalStore?
    package var manifestFolder: String?
    package var restore: RestoreRequest?
    package var backups: BackupSettings.Request = BackupSettings.Request()

    /// The tokens are secrets, and so are never encoded. Neither is `apiAddress`, which only the
    /// start acts on, and whose two kinds of nil JSON cannot tell apart.
    private enum CodingKeys: CodingKey {
        case role, server, tokenPath, rejoins, name, address, ipv6Address, externalAddress
        case externalIPv6Address, labels, taints, cniConfiguration, cniPlugins, runtime, kubernetes
        case isWitness, podNetwork, tlsNames, apiPort, addressPool, storePort, externalStore
        case manifestFolder, restore, backups, agentTokenPath
    }

    package init(role: HostRole) { self.role = role }

    /// Only the first start needs the token, so its file may be deleted afterwards.
    package func readToken() throws(HostError) -> GivenToken {
        guard let found = try Self.read(token, at: tokenPath, flag: "--token") else {
            throw HostError("--server needs --token or --token-file")
        }
        return found
    }

    /// The tokens that a server's flags choose for its cluster.
    ///
    /// - Parameters:
    ///   - isFirst: whether the server has joined no other, so that `--token` is its choice.
    ///   - isNew: whether the files must be there.
    package func chosenTokens(isFirst: Bool, isNew: Bool) throws(HostError) -> [ChosenToken.Digest]
    {
        let flags: [(role: HostRole, text: String?, path: String?, name: String)] = [
            (.server, token, tokenPath, "--token"),
            (.agent, agentToken, agentTokenPath, "--agent-token"),
        ]
        var digests: [ChosenToken.Digest] = []
        for (role, text, path, name) in flags where role == .agent || isFirst {
            if let path, !isNew, !Files.mayExist(path) { continue }
            switch try Self.read(text, at: path, flag: name) {
            case .chosen(let chosen)?: digests.append(chosen.digest(for: role))
            // MARTLET_TOKEN may hold one for another host, and a former joiner still has its own.
            case .generated? where role == .agent || isNew && path != nil:
                throw HostError("\(path ?? name) must hold a secret of your own choice")
            case .generated?, nil: break
            }
        }
        guard Set(digests.map(\.id)).count == digests.count else {
            throw HostError("--agent-token must differ from --token, which lets servers join")
        }
        return digests
    }

    private static func read(_ given: String?, at path: String?, flag: String) throws(HostError)
        -> GivenToken?
    {
        var text: String? = given
        if let path { text = try Files.loadText(path) }
        guard let text else { return nil }
        guard let parsed = GivenToken(text) else {
            throw HostError(
                "\(path ?? flag) does not hold a valid token"
                    + UserFile.remark(on: Bytes(text.utf8))
                    + ", or a secret of at least \(ChosenToken.lengthMin) characters",
                remedy: .passWholeToken)
        }
        return parsed
    }
}
