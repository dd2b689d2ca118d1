/// The settings that a host's last start had, and that the next one repeats.
/// Nothing in it depends on the folder from which the host is started again.
package struct RememberedFlags: Codable, Sendable, Equatable {
    /// What has stated a setting.
    package enum Origin: String, Codable, Sendable {
        case commandLine = "command-line"
        case configFile = "config"
        case kindFile = "kind-config"
    }

    package var flags: [GivenFlag] = []
    /// By setting, for each one that has been stated and not forgotten since.
    package var origins: [String: Origin]?
    /// The values that the file of `--config` had, by which the next start finds those that were
    /// edited. Nil if no file has been read.
    package var configValues: [String: [String]]?
    /// What the relative paths in that file start from.
    package var configFolder: String?
    /// The `restore` of that file which has been carried out.
    package var restoredFrom: String?
    /// Only a local cluster remembers variables.
    package var environment: RememberedEnvironment = RememberedEnvironment { _ in nil }

    /// Their paths must be absolute.
    package init(flags: [GivenFlag] = []) { self.flags = flags }

    /// Adds a flag that holds although it was not given.
    package mutating func add(_ flag: GivenFlag) { flags.append(flag) }

    /// The same, less the flags with these names.
    package func without(_ names: Set<String>) -> RememberedFlags {
        var rest = self
        rest.flags = flags.filter { !names.contains($0.name) }
        rest.origins = origins?.filter { !names.contains($0.key) }
        return rest
    }
}
