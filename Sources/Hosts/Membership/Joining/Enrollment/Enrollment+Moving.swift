import Host
package import HostFiles

extension Enrollment {
    /// Founds a cluster whose store begins with the objects of one that moves in.
    ///
    /// - Parameter components: those that no host runs, because workloads go on doing their jobs.
    package mutating func found(from snapshot: String, without components: [String]) async throws
        -> ClusterLayout
    {
        var layout: ClusterLayout = try await run(restoring: nil)
        host.disabled = components
        try seed(&layout, from: snapshot)
        return layout
    }
}
