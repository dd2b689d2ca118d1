import Destinations
import Host
import HostFiles
import SettingsSync
import VolumeCopies

extension ClusterHealth {
    /// The volumes that a restore left here for other hosts. It fails if one cannot take its own,
    /// and is absent without any.
    func restoredVolumesCheck() async -> [Check] {
        await optionalCheck("restored volumes") {
            let found = try await onThread { try RestoredVolumes.report(on: directory) }
            return found.isEmpty ? nil : (!found.contains(where: \.hasFailed), found.map(\.line))
        }
    }

    /// What this host's backup files hold. It is absent without any.
    func backupCheck(asksStore: Bool) async -> [Check] {
        await optionalCheck("backup") {
            asksStore
                ? try await SettingsAdministration(hostFiles).fileHealth()
                : try await BackupAdministration(hostFiles).fileHealth(in: nil)
        }
    }

    /// The same on all servers, and absent without a repository.
    func repositoryCheck() async -> [Check] {
        await optionalCheck("repository") {
            do { return try await SettingsAdministration(hostFiles).repositoryHealth() } catch {
                // The check of the settings reports a store that does not answer.
                guard (try? hostFiles.backups)?.repository != nil else { return nil }
                throw error
            }
        }
    }

    /// The check is absent if `body` returns nil, and has failed if that throws.
    private func optionalCheck(
        _ name: String, _ body: () async throws -> (isHealthy: Bool, lines: [String])?
    ) async -> [Check] {
        do {
            guard let (isHealthy, lines) = try await body() else { return [] }
            return [Check(name: name, isHealthy: isHealthy, detail: lines.joined(separator: "; "))]
        } catch {
            return [Check(name: name, isHealthy: false, detail: "\(error)")]
        }
    }
}
