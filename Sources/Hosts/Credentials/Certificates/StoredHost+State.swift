package import HostFiles

extension StoredHost {
    /// Throws, with the file's name, if a state file or key that the host's processes need is there
    /// but unreadable. It changes nothing. Blocking.
    package func requireReadableState() throws {
        let host: HostSettings? = try joined
        try Authorities.requireReadable(in: directory)
        guard hasLayout else { return }
        let layout: ClusterLayout = try self.layout
        guard !layout.isStoreOnly, host?.isWitness != true else { return }
        try AccessKeys(directory: directory).requireReadable()
        // The replica of a joined server is needed even if its node cannot start.
        for node in layout.nodes.prefix(ClusterShape.agentsMax) where host == nil {
            _ = try RuntimeIdentity.of(node, in: directory, layout)
        }
    }
}
