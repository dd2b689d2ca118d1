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

    /// The token is a secret, and so is never encoded. Neither is `apiAddress`, which only the
    /// start acts on, and whose two kinds of nil JSON cannot tell apart.
    private enum CodingKeys: CodingKey {
        case role, server, tokenPath, rejoins, name, address, ipv6Address, externalAddress
        case externalIPv6Address, labels, taints, cniConfiguration, cniPlugins, runtime, kubernetes
        case isWitness, podNetwork, tlsNames, apiPort, addressPool, storePort, externalStore
        case manifestFolder, restore, backups
    }

    package init(role: HostRole) { self.role = role }

    /// Only the first start needs the token, so its file may be deleted afterwards.
    package func readToken() throws(HostError) -> JoinToken {
        var text: String? = token
        if let tokenPath { text = try Files.loadText(tokenPath) }
        guard let text else { throw HostError("--server needs --token or --token-file") }
        guard let parsed = JoinToken(text) else {
            throw HostError(
                "\(tokenPath ?? "--token") does not hold a valid token"
                    + UserFile.remark(on: Bytes(text.utf8)), remedy: .passWholeToken)
        }
        return parsed
    }
}
