package import Basics

extension StoredSettings {
    /// Writes those of a server's flags that are not written yet, and at the server's first call
    /// what it has inherited. A repeated call does nothing.
    ///
    /// - Returns: the changes in which the cluster's values have replaced those of one server.
    @discardableResult
    package mutating func take(
        _ remembered: SettingFlags, of server: String, id: String, at time: WallTime
    ) -> [Change] {
        let isNew = servers[server]?.id != id
        if isNew {
            servers[server] = Server(id: id)
            adopt(remembered.inherited, of: server)
        }
        let replaced: [Change] = convert(at: time)
        let author = "flags of \(server)"
        var changes: SettingValues = [:]
        for setting in Setting.allCases {
            guard let flag = remembered.flags[setting.rawValue], let stamp = flag.stamp,
                servers[server]?.flags.updateValue(stamp, forKey: setting.rawValue) != stamp
            else { continue }
            // The end of a retention flag takes back no value that someone else has set.
            if setting.isRetention, flag.value.isEmpty,
                let last = history.last(where: { $0.after[setting] != nil }), last.author != author
            {
                continue
            }
            if !isNew || flag.value != remembered.inherited[setting] {
                changes[setting] = flag.value
            }
        }
        write(changes, by: author, at: time)
        return replaced
    }

    /// The first value that is not a default becomes the cluster's. Others are left to `convert`.
    private mutating func adopt(_ inherited: SettingValues, of server: String) {
        own[server] = nil
        for setting in inherited.settings where inherited[setting] != values.text(setting) {
            if !values.has(setting) {
                values[setting] = inherited[setting]
                guard setting == .apiAddress else { continue }
                for other in servers.keys where other != server { withholdAPIAddress(from: other) }
            } else if setting != .addressPool, setting != .podNetwork, !setting.isForRepository {
                own[server, default: [:]][setting] = inherited[setting]
            }
        }
    }
}
