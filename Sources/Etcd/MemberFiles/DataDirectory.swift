import Basics
import Documents
package import Host

/// The folder that holds a cluster: names of what is in it, and the layout file.
package struct DataDirectory: Codable, Sendable, Hashable {
    /// Absolute path without a slash at the end.
    package let path: String

    package init(_ path: String) {
        var path = path.hasPrefix("/") ? path : currentDirectory() + "/" + path
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        self.path = path
    }

    package var layoutPath: String { path + "/cluster.json" }
    package var kubeconfigPath: String { path + "/kubeconfig" }
    package var pkiPath: String { path + "/pki" }
    package var lockPath: String { path + "/lock" }

    package func replicaPath(_ number: Int) -> String { path + "/replica-\(number)" }
    package func pidPath(_ name: String) -> String { path + "/\(name).pid" }

    package var hasLayout: Bool { Files.isListed(layoutPath) }

    private var noCluster: HostError {
        HostError("\(path) holds no cluster: there is no cluster.json")
    }

    package var layoutFile: StateFile<ClusterLayout> {
        StateFile(layoutPath, formatMax: ClusterLayout.formatVersion) {
            try ClusterLayout(json: $0)
        }
    }

    package func layout(in file: StateFile<ClusterLayout>) throws(HostError) -> ClusterLayout {
        guard let layout = try file.get() else { throw noCluster }
        return layout
    }

    package func readLayout() throws(HostError) -> ClusterLayout { try layout(in: layoutFile) }

    /// Leaves a file alone that has this content, so that a start needs no free space.
    package func write(_ layout: ClusterLayout) throws(HostError) {
        let content: Bytes = layout.json.bytes() + [0x0a]
        guard (try? Files.read(layoutPath)) != content else { return }
        try Files.save(layoutPath, content, mode: 0o600)
    }

    /// Changes the stored layout and returns it. An unchanged one is not written.
    @discardableResult
    package func updateLayout(
        _ change: (inout ClusterLayout) -> Void
    ) throws(HostError) -> ClusterLayout {
        let old: ClusterLayout = try readLayout()
        var new: ClusterLayout = old
        change(&new)
        if new != old { try write(new) }
        return new
    }

    /// Lays out a new cluster of this shape in an empty directory. It never replaces a layout.
    package func layOutNew(_ shape: ClusterShape) throws(HostError) -> ClusterLayout {
        guard !hasLayout else { throw HostError("\(layoutPath) exists already") }
        try Files.ensureDirectory(path, mode: 0o700)
        try requireNoStrayData()
        var random = SystemRandomNumberGenerator()
        let layout = ClusterLayout.new(shape, random: &random)
        try write(layout)
        return layout
    }

    /// Throws if a directory without a layout holds the data of some store.
    package func requireNoStrayData() throws(HostError) {
        if let stray = try Files.names(path).first(where: { $0.hasPrefix("replica-") }) {
            throw HostError(
                "\(path) has \(stray) but no cluster.json: not a directory of this cluster",
                kind: .foreignDirectory)
        }
        guard !Files.exists(path + "/member/snap/db") else {
            throw HostError(
                "\(path) holds etcd's data: serve it with `martlet server` and etcd's flags, or"
                    + " import a snapshot of it",
                kind: .foreignDirectory)
        }
    }

    /// Where the state lies does not change by a flag that is forgotten, or given too many.
    package func check(
        _ external: ExternalStore?, against asked: ExternalStore?
    ) throws(HostError) {
        if let external, asked == nil {
            throw HostError(
                "\(path) holds a cluster with its state in the etcd at \(external.text):"
                    + " start it with --store-endpoints")
        }
        if external == nil, asked != nil {
            throw HostError(
                "\(path) holds a cluster with replicas of its own: --store-endpoints needs"
                    + " another --data-dir")
        }
    }
}
