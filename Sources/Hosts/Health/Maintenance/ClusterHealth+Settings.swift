import ClusterSettings
import Host
import HostFiles
import SettingsSync
import Views

extension ClusterHealth {
    /// Fails for a destination that cannot be decrypted, and for servers that admit different pods.
    static func settings(_ hostFiles: StoredHost) async throws -> String {
        let cluster = try SettingsAdministration(hostFiles)
        let stored: StoredSettings = try await cluster.read()
        if let note = stored.values.sealedNote { throw HostError(note) }
        try await cluster.requireSamePodSecurity()
        let lines: [String] = try await cluster.exceptions(in: stored)
        return lines.isEmpty ? "the same on all servers" : lines.joined(separator: "; ")
    }

    /// Fails for a host that is too old.
    static func releases(of nodes: [CoreV1.Node], _ hostFiles: StoredHost) async throws -> String {
        let cluster = try SettingsAdministration(hostFiles)
        let witnesses: [String: String] = try await cluster.witnessReleases()
        let refusals: [String] = HostReleases.refusals(nodes, witnesses: witnesses)
        guard refusals.isEmpty else { throw HostError(refusals.prefix(10).joined(separator: "; ")) }
        return HostReleases.summary(nodes, witnesses: witnesses)
    }
}
