extension Keyspace {
    /// Raises the revision of a restored keyspace, so that whoever remembers a revision of the
    /// cluster it was saved from never meets one of the new cluster with the same number.
    ///
    /// History begins at the new revision then: those that are left out have no record, and watches
    /// from a remembered one on are refused instead of silently missing what happened between.
    /// etcd's `--bump-revision`.
    ///
    /// - Parameter markCompacted: also with a count of 0, as etcd's `--mark-compacted`.
    public func bumpRevision(by count: Int64, markCompacted: Bool) throws(KeyspaceError) {
        precondition(count >= 0)
        guard count > 0 || markCompacted else { return }
        try change { applier throws(KeyspaceError) in
            applier.stored.state.revision += count
            _ = try applier.compact(to: applier.stored.state.revision)
        }
        while try compactStep(records: 10_000) {}
    }
}
