import AddressRecords
import Basics
package import ClusterSettings
import Destinations
package import HostFiles
import PluginParameters

/// Works out, before the store runs, which of a start's flags will write their settings.
package struct SettingsAtStart {
    private let options: HostOptions
    private(set) var flags: SettingFlags
    private let changes: SettingValues
    private let backups: BackupSettings
    /// Whether the server is about to join a cluster that has its own settings.
    private let isJoining: Bool
    private let hasJoined: Bool

    /// Checks the flags and writes nothing. Call it before a new directory is laid out, and after
    /// a restore has put its files there.
    package init(_ hostFiles: StoredHost, _ options: HostOptions, isRestored: Bool = false) throws {
        self.options = options
        let host = try hostFiles.joined
        let given = try options.settings()
        var known = try hostFiles.backups.values
        known[.apiAddress] = host?.apiAddress?.description
        known[.podNetwork] = host?.podNetwork.rawValue
        let saved: SettingFlags? = try hostFiles.file.clusterSettings
        let hasServed = hostFiles.hasLayout && (host == nil || host?.ownServer != nil)
        isJoining = options.server != nil && (host == nil || options.rejoins)
        hasJoined = host != nil
        flags = saved ?? SettingFlags()
        if isRestored || isJoining { flags.withdrawRequests() }
        // A server that has not followed this store's settings proposes those that it last knew.
        if isRestored || saved == nil && hasServed {
            flags.inherited = known.filter { given[$0] == nil }
        }
        let changes = isRestored ? given : flags.changes(in: given, known: known)
        self.changes = changes
        flags.request(changes, stamp: Self.newStamp())
        flags.noteStart(with: given)
        backups = try BackupSettings.resolve(options.backups, in: hostFiles) { changes[$0] != nil }
    }

    /// The options without the settings that they only repeat.
    package var optionsWithoutRepeats: HostOptions {
        var options = options
        let declinesAddress = isJoining && options.apiAddress == .some(nil)
        if changes[.apiAddress] == nil, !declinesAddress { options.apiAddress = .none }
        if changes[.addressPool] == nil { options.addressPool = nil }
        if changes[.podNetwork] == nil, hasJoined { options.podNetwork = nil }
        return options
    }

    /// Puts the changes into the host's file, from which its server process writes them.
    package func record(in file: inout HostFile) {
        guard file.member?.identity.role != .agent else { return }
        var flags = flags
        if file.member?.isWitness == true {
            flags.withdrawRequests()
        } else if isJoining, options.apiAddress == .some(nil) {
            // A server that joins without the address does not take it from the others.
            flags.inherited[.apiAddress] = ""
        }
        (file.clusterSettings, file.backups) = (flags, backups)
    }

    private static func newStamp() -> String {
        String(UInt64.random(in: .min ... .max), radix: 16)
    }
}

extension HostOptions {
    /// For a server process that is started by hand.
    package init(
        _ kubernetes: KubernetesOptions, backups: BackupSettings.Request = BackupSettings.Request()
    ) {
        self.init(role: .server)
        (self.kubernetes, self.backups) = (kubernetes, backups)
    }

    /// The settings that these flags name.
    package func settings() throws -> SettingValues {
        var values = try backups.values().overlaid(with: kubernetes.retention)
        values[.apiAddress] = apiAddress.map { $0?.description ?? "" }
        values[.addressPool] = addressPool?.description
        values[.podNetwork] = podNetwork?.rawValue
        return values
    }
}

extension KubernetesOptions {
    /// The settings that the retention flags name.
    package var retention: SettingValues {
        [
            .historyRetention: historyRetentionSeconds.map(Setting.text(seconds:)),
            .volumeTrashRetention: volumeTrashSeconds.map(Setting.text(seconds:)),
        ]
    }
}
