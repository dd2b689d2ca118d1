import Basics
package import ClusterSettings
import HostFiles

extension StoredSettings {
    /// The servers of `martlet up` share their flags, and so count as one.
    package static let localServer: String = "local"

    static func name(of host: HostSettings?) -> String { host?.identity.name ?? localServer }

    /// Takes the flags of this host, which is nil under `martlet up`.
    @discardableResult
    mutating func take(_ flags: SettingFlags, of host: HostSettings?) -> [Change] {
        let name: String = Self.name(of: host)
        return take(flags, of: name, id: host?.identity.id ?? name, at: .now())
    }
}
