import Settings

/// Decides whether `martlet server` or `martlet agent`, given no data directory, means the joined
/// host. What such a command meant on one machine comes first.
package struct BareCommand {
    private let home: DataDirectory
    private let workingDirectory: String

    package init(home: String = DataDirectory.hostDefault, workingDirectory: String = ".") {
        self.home = DataDirectory(home)
        self.workingDirectory = workingDirectory
    }

    /// False for a store member: one with etcd's flags or variables, or with a `default.etcd`.
    package func meansServer(etcdFlags: [String], environment: [String: String]) -> Bool {
        home.isJoinedHost && etcdFlags.isEmpty && !EtcdFlags.areGiven(in: environment)
            && !DataDirectory(workingDirectory + "/default.etcd").hasLayout
    }

    /// False in the folder of `martlet up`, where it runs that cluster's first agent.
    package var meansAgent: Bool {
        home.isJoinedHost && !DataDirectory(workingDirectory + "/.martlet").hasLayout
    }
}
