package import HostFiles

extension HostPlan {
    /// The steps that put a host's settings back after a start that never became ready.
    ///
    /// Once the servers have answered, the store may hold objects of the new nodes and ranges, so
    /// only the settings that can have failed a node go back. A new cluster keeps its files, and so
    /// does a store that may have got Kubernetes' objects.
    ///
    /// - Parameter hasPods: whether pods of the new runtime may still be running.
    package static func undoing(
        from before: StoredHost, to after: StoredHost, hasServed: Bool, hasPods: Bool
    ) throws -> HostPlan {
        guard before.hasLayout, try before.layout.isStoreOnly == after.layout.isStoreOnly else {
            return HostPlan()
        }
        let old: HostFile = try before.file
        var file: HostFile = try after.file
        var steps: [Step] = []
        if !hasPods { file.runtime = old.runtime }
        if let mode = old.network?.proxyMode { file.network?.proxyMode = mode }
        // The other hosts may already know a joined host's new address, and have its settings.
        if !hasServed, file.member == nil {
            file.network = old.network ?? file.network
            (file.backups, file.clusterSettings) = (old.backups, old.clusterSettings)
            if try before.layout != after.layout { steps.append(.writeLayout(try before.layout)) }
        }
        if try file != after.file { steps.append(.writeSettings(file)) }
        return HostPlan(chains: steps.map { [$0] })
    }
}
