import Glibc

/// How many files and connections a process may have open at once.
package enum DescriptorLimit {
    /// For log, keyspace, snapshots and peers, whatever clients do; etcd keeps as many back.
    static let reserved = 150
    private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)

    private static var current: rlimit? {
        var limit = rlimit()
        return unsafe getrlimit(resource, &limit) == 0 ? limit : nil
    }

    /// Takes as many as the system lets the process have.
    package static func raise() {
        guard var limit: rlimit = current else { return }
        limit.rlim_cur = limit.rlim_max
        _ = unsafe setrlimit(resource, &limit)
    }

    /// The API port gets the larger share, because every host holds three connections to it.
    package static var apiConnectionsMax: Int { connectionsMax / 4 * 3 }

    /// Connections that all ports together may have.
    package static var connectionsMax: Int {
        guard let limit: rlimit = current else { return .max }
        let all = Int(clamping: limit.rlim_cur)
        return max(all / 4, all - reserved)
    }
}
