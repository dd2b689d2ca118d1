/// What one server remembers of its own flags, to tell a changed flag from a repeated one.
package struct SettingFlags: Codable, Sendable, Equatable {
    struct Flag: Codable, Sendable, Equatable {
        var value: String
        /// Differs for each value that the flag is given. The store notes it with the write, which
        /// therefore happens once, whenever the server is killed. Nil asks for no write.
        var stamp: String?
    }

    private var format: Int64 = StoredSettings.formatVersion
    /// By key. One that is left out stays, so that its return is no change; but see `noteStart`.
    private(set) var flags: [String: Flag] = [:]
    /// The keys of the flags that the latest start had.
    private var given: [String] = []
    /// What this host proposes while the cluster has no stored settings. It counts only at the
    /// server's first write, and changes no setting that has a value.
    package var inherited: SettingValues = [:]

    package init() {}

    /// Those of these flags that are given for the first time, or with another value. A flag that
    /// belongs with one of them counts too, unless its setting is among the `known` values.
    package func changes(in given: SettingValues, known: SettingValues) -> SettingValues {
        let changed = given.settings.filter { flags[$0.rawValue]?.value != given[$0] }
        return given.filter { setting in
            changed.contains(setting)
                || !known.has(setting)
                    && changed.contains { $0.prerequisite == setting || setting.prerequisite == $0 }
        }
    }

    /// Asks for these values to be written.
    package mutating func request(_ changes: SettingValues, stamp: String) {
        for setting in changes.settings {
            flags[setting.rawValue] = Flag(value: changes.text(setting), stamp: stamp)
        }
    }

    /// Retention flags hold only while they are given, so one that is now left out has changed.
    package mutating func noteStart(with values: SettingValues) {
        for setting in given.compactMap(Setting.init(rawValue:))
        where setting.isRetention && values[setting] == nil {
            let stamp = flags[setting.rawValue]?.stamp.map { $0 + "-ended" }
            flags[setting.rawValue] = Flag(value: "", stamp: stamp)
        }
        given = values.settings.map(\.rawValue)
    }

    /// The flags of the latest start that say something else than these values.
    package func overruled(by values: SettingValues) -> [Setting] {
        given.compactMap(Setting.init(rawValue:)).filter {
            flags[$0.rawValue]?.value != values.text($0)
        }
    }

    /// For a server that goes on with another store, which may not know what was written.
    package mutating func withdrawRequests() {
        flags = flags.mapValues { Flag(value: $0.value, stamp: nil) }
        inherited = [:]
    }
}
