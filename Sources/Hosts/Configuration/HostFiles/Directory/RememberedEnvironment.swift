import Glibc

/// The variables that change how a cluster runs. Those that only hold credentials are left out:
/// a shell has its user's own, and the flags go into every backup.
package struct RememberedEnvironment: Codable, Sendable, Equatable {
    private static let paths: [String] = [
        "PATH", "SSL_CERT_FILE", "SSL_CERT_DIR", "RCLONE_CONFIG", "AWS_CA_BUNDLE",
    ]
    package static let names: [String] =
        paths + [
            "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy",
            "MARTLET_NETWORK_MEMORY_MIB",
        ]

    package private(set) var values: [String: String] = [:]

    /// Takes the variables that matter, and makes their paths absolute.
    package init(workingDirectory: String = "/", _ lookUp: (String) -> String?) {
        for name in Self.names { values[name] = lookUp(name) }
        for name in Self.paths {
            values[name] = values[name]?.split(separator: ":")
                .map { $0.hasPrefix("/") ? String($0) : "\(workingDirectory)/\($0)" }
                .joined(separator: ":")
        }
    }

    /// Those of this process.
    package static func current(workingDirectory: String) -> RememberedEnvironment {
        RememberedEnvironment(workingDirectory: workingDirectory) { name in
            unsafe getenv(name).map { unsafe String(cString: $0) }
        }
    }

    /// The variables for a restart from this shell. One that the shell sets, in either case, wins.
    /// Every shell sets `PATH`, so its folders only come after the remembered ones.
    package func restarted(from shell: RememberedEnvironment, forgetting: [String])
        -> RememberedEnvironment
    {
        let replaced = Set((forgetting + shell.values.keys).map { $0.uppercased() })
        var result = shell
        for (name, value) in values where !replaced.contains(name.uppercased()) {
            result.values[name] = value
        }
        if let old = values["PATH"], let new = shell.values["PATH"], !forgetting.contains("PATH") {
            var seen: Set<Substring> = []
            result.values["PATH"] = "\(old):\(new)".split(separator: ":")
                .filter { seen.insert($0).inserted }.joined(separator: ":")
        }
        return result
    }
}
