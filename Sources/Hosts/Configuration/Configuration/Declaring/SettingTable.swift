package import HostFiles

/// The settings that one command takes.
package struct SettingTable: Sendable {
    /// Those of all commands. Two may share a name if no command takes both.
    package static let all: [HostSetting] =
        HostSetting.ofLocalClusters + HostSetting.ofJoinedHosts + HostSetting.ofProcesses
        + HostSetting.ofNetwork + HostSetting.ofAccess + HostSetting.ofBackups + HostSetting.ofStore

    /// In the order in which they are applied.
    package let settings: [HostSetting]

    package init(_ command: HostCommandName) {
        settings = Self.all.filter { $0.reach.commands.contains(command) }
    }

    /// The setting that a flag of this name states. Nil if the command has no such flag.
    package subscript(flag: String) -> HostSetting? {
        settings.first { $0.spellings.contains(flag) }
    }

    /// The other name of a switch that has a `no-` form.
    package func opposite(of flag: String) -> String? {
        let other: String = flag.hasPrefix("no-") ? String(flag.dropFirst(3)) : "no-" + flag
        return self[other] == nil ? nil : other
    }

    /// The same for all flags that state one setting: aliases, and a switch and its opposite.
    func key(of flag: String) -> String { String((self[flag]?.name ?? flag).trimmingPrefix("no-")) }

    /// Puts the values of these flags into a specification, which already has the defaults.
    func apply(_ flags: [GivenFlag], to host: inout HostSpecification) throws(FlagError) {
        for setting in settings {
            let texts: [String] = setting.texts(in: flags)
            if !texts.isEmpty { try setting.apply(texts, &host) }
        }
    }

    /// The same flags, with absolute paths.
    func anchoring(_ flags: [GivenFlag], in folder: String) -> [GivenFlag] {
        flags.map { flag in
            guard let value = flag.value, value.first ?? "/" != "/", self[flag.name]?.isPath == true
            else { return flag }
            return GivenFlag(name: flag.name, value: "\(folder)/\(value)")
        }
    }
}

extension HostSpecification {
    /// The settings in which the two differ, as sorted names of flags without their dashes.
    /// Where a setting came from makes no difference, and neither does the directory.
    package func differences(from other: HostSpecification) -> [String] {
        Set(SettingTable.all.filter { $0.differs?(self, other) == true }.map(\.name)).sorted()
    }

    /// The same, but with the remembered flags and with the values that the directory keeps.
    /// Throws if one of its files is unreadable.
    package func asStored(_ stored: StoredHost) throws -> HostSpecification {
        var (result, kept) = (self, HostSpecification(directory: directory, local: LocalOptions()))
        for setting in SettingTable(.up).settings {
            guard let texts: [String] = try setting.keptTexts?(stored) else { continue }
            if !texts.isEmpty { try setting.apply(texts, &kept) }
            setting.copy?(kept, &result)
        }
        result.remembered = try stored.remembered
        // A running cluster never counts as holding just what a backup does.
        result.options.restore = nil
        return result
    }
}
