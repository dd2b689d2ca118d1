package import Basics
package import ClusterSettings
import Documents
import Host

/// `DATA-DIR/settings.json`
extension SettingFlags {
    static func file(in directory: DataDirectory) -> StateFile<SettingFlags> {
        StateFile(path(in: directory)) { try StoredSettings.decode($0, from: path(in: directory)) }
    }

    package func write(to directory: DataDirectory) throws {
        guard try Self.file(in: directory).get() != self else { return }
        try Files.save(Self.path(in: directory), try JoinCoding.encode(self) + [0x0a], mode: 0o600)
    }

    private static func path(in directory: DataDirectory) -> String {
        directory.path + "/settings.json"
    }
}

extension StoredSettings {
    /// Reads the JSON of these settings, or of the flags that ask for them. Errors name `place`.
    package static func decode<Value: Decodable>(_ bytes: Bytes, from place: String) throws -> Value
    {
        if let format = (try? JSON.parse(bytes))?["format"]?.intValue, format > formatVersion {
            throw HostError("\(place): format \(format) is newer than this martlet understands")
        }
        do { return try JoinCoding.decode(bytes) } catch {
            throw HostError("\(place) is damaged: \(error)")
        }
    }
}
