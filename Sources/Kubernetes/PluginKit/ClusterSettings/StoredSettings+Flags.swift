package import Basics

extension StoredSettings {
    /// Writes those of a server's flags that are not written yet. At the server's first call, what
    /// it has inherited stays in force there, and changes no other host. A repeated call does
    /// nothing.
    package mutating func take(
        _ remembered: SettingFlags, of server: String, id: String, at time: WallTime
    ) {
        let isNew = servers[server]?.id != id
        if isNew {
            // Only the founder decides on these switches, and only once.
            var inherited = remembered.inherited
            if !servers.isEmpty {
                for setting in Setting.onInNewClusters { inherited[setting] = nil }
            }
            servers[server] = Server(id: id)
            adopt(inherited, of: server)
        }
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
    }

    /// The first value that is not a default becomes the cluster's, so it outlives its server.
    private mutating func adopt(_ inherited: SettingValues, of server: String) {
        let agentsTrash = values(on: Self.agents).trashSeconds
        own[server] = nil
        for setting in inherited.settings where inherited[setting] != values.text(setting) {
            // No server has ever had its own pool, pod network or repository.
            let isShared = [.addressPool, .podNetwork].contains(setting) || setting.isForRepository
            if values.has(setting) {
                if !isShared { own[server, default: [:]][setting] = inherited[setting] }
                continue
            }
            values[setting] = inherited[setting]
            for other in servers.keys where other != server && !isShared {
                if own[other]?[setting] == nil { own[other, default: [:]][setting] = "" }
            }
        }
        if values(on: Self.agents).trashSeconds != agentsTrash {
            let kept = agentsTrash == .max ? "" : Setting.text(seconds: agentsTrash)
            own[Self.agents] = [.volumeTrashRetention: kept]
        }
    }
}
