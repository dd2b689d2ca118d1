package import Host

extension DataDirectory {
    /// What `martlet start` and `up` write before they lay out a cluster.
    private static let earlyFiles: Set<String> = ["lock", "up.log", "named.json"]

    /// Whether nothing in it can be the user's: it is named `.martlet`, or has no contents yet.
    package func holdsOnlyOwnFiles() throws(CommandError) -> Bool {
        if path.hasSuffix("/.martlet") { return true }
        return try Files.names(path).allSatisfy(Self.earlyFiles.contains)
    }

    /// Keeps the keys out of a git repository around the directory. A `.gitignore` that is there
    /// already stays.
    package func ignoreInGit() throws(CommandError) {
        guard !Files.exists(path + "/.gitignore") else { return }
        try Files.save(path + "/.gitignore", text: "*\n", mode: 0o644)
    }
}
