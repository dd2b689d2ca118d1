package import Host

extension DataDirectory {
    /// What `martlet start` and `up` write before they lay out a cluster.
    private static let earlyFiles: Set<String> = [
        "lock", "up.log", "named.json", "namespaces", "running.json", "start.lock",
    ]

    /// Whether nothing in it can be the user's: it is named `.martlet`, or has no contents yet.
    package func holdsOnlyOwnFiles() throws(HostError) -> Bool {
        if path.hasSuffix("/.martlet") { return true }
        return try Files.names(path).allSatisfy(Self.earlyFiles.contains)
    }

    /// Whether a first start has ended here before it laid out a cluster.
    package var hasOnlyFailedToStart: Bool {
        Files.exists(lockPath)
            && (try? Files.names(path).allSatisfy(Self.earlyFiles.contains)) == true
    }

    /// The entries that hold keys, tokens or the cluster's data, as git matches them.
    private static let secretEntries: [String] = [
        "pki*", "kubeconfig", "replica-[0-9]*", "node-[0-9]*", "backups", "snapshots", "restoring",
        "restoring-part", "repository-work", "host.json", "up.log",
        "imported-images", "running.json",
    ]

    /// Keeps the keys out of a git repository around the directory. A `.gitignore` that is there
    /// already stays, but one of Martlet's gets the entries that it lacks.
    ///
    /// - Parameter wholly: false for a folder that also has files of the user's.
    package func ignoreInGit(wholly: Bool = true) throws {
        let old: String? = try Files.readTextIfPresent(path + "/.gitignore")
        var text: String = wholly ? "*\n" : Self.secretEntries.map { "/\($0)\n" }.joined()
        if let old {
            let lines = Set(old.split(separator: "\n"))
            let missing: [String] = Self.secretEntries.filter { !lines.contains("/\($0)") }
            guard old.hasPrefix("/pki*\n"), old.hasSuffix("\n"), !missing.isEmpty else { return }
            text = old + missing.map { "/\($0)\n" }.joined()
        }
        try Files.save(path + "/.gitignore", text: text, mode: 0o644)
    }
}
