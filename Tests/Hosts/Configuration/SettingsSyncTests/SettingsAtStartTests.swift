import Basics
import ClusterSettings
import HostFiles
import PluginParameters
import SettingsSync
import Testing

struct SettingsAtStartTests {
    private let address = IPAddress(v4: 192 << 24 | 2 << 8 | 9)

    /// A directory in memory after a start with these options.
    private func started(_ options: HostOptions, from stored: StoredHost? = nil) throws
        -> StoredHost
    {
        var stored = stored ?? StoredHost(empty: DataDirectory("/cluster"))
        var file = try stored.file
        try SettingsAtStart(stored, options).record(in: &file)
        stored.hostFile = .present(file)
        stored.hasLayout = true
        return stored
    }

    @Test func aRepeatedFlagLeavesAloneWhatTheClusterHasChanged() throws {
        var options = HostOptions(role: .server)
        options.backups.keep = 3
        var stored = try started(options)
        var changed = try stored.file
        #expect(changed.backups?.keep == 3)
        changed.backups?.keep = 7
        stored.hostFile = .present(changed)
        #expect(try started(options, from: stored).backups.keep == 7)
        options.backups.keep = 4
        #expect(try started(options, from: stored).backups.keep == 4)
    }

    @Test func onlyAChangedAddressIsCheckedAgain() throws {
        var options = HostOptions(role: .server)
        options.apiAddress = address
        let empty = StoredHost(empty: DataDirectory("/cluster"))
        #expect(try SettingsAtStart(empty, options).optionsWithoutRepeats.apiAddress == address)
        #expect(
            try SettingsAtStart(started(options), options).optionsWithoutRepeats.apiAddress == .none
        )
    }
}
