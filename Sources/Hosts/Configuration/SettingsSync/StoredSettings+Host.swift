import Basics
package import ClusterSettings
import Documents
import Host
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

extension StoredSettings {
    /// Reads the JSON of these settings. Errors name `place`.
    static func decode(_ bytes: Bytes, from place: String) throws -> StoredSettings {
        if let format = (try? JSON.parse(bytes))?["format"]?.intValue, format > formatVersion {
            throw HostError("\(place): format \(format) is newer than this martlet understands")
        }
        do { return try JoinCoding.decode(bytes) } catch {
            throw HostError("\(place) is damaged: \(error)")
        }
    }
}
