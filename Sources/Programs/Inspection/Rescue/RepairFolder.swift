import Basics
import Documents
import Host
import Keyspace

/// The files that `repair` writes, and the lines that explain those beside the result.
struct RepairFolder {
    let path: String
    /// The keys that may have been deleted, in order. Only `withDoubtful` has them.
    var doubtful: [Bytes] = []
    private var hasEnabledAuth: Bool = false
    private var hasNewPassword: Bool = false

    init(_ path: String) { self.path = path }

    var result: String { path + "/repaired.snapshot" }
    var withDoubtful: String { path + "/with-doubtful-keys.snapshot" }
    private var passwordFile: String { path + "/root-password" }

    /// Returns the changes that keep authentication on, and saves root's password if it is new.
    mutating func close(_ auth: AuthState) throws -> [AuthChange] {
        let login = try RootLogin(closing: auth)
        (hasEnabledAuth, hasNewPassword) = (!auth.isEnabled, login.password != nil)
        if let password = login.password {
            try Files.write(Bytes((password + "\n").utf8), to: passwordFile, syncs: true)
        }
        return login.changes
    }

    func write(isComplete: Bool, to output: Output) {
        if hasEnabledAuth {
            output.line(
                "auth      authentication may have been on, so it is on; if it was not, run"
                    + " `etcdctl --user root auth disable` after the restore",
                ["part": "authEnabled"])
        }
        if hasNewPassword {
            output.line(
                "auth      the user root has a new password, which is in \(passwordFile)",
                ["part": "rootPassword", "path": .string(passwordFile)])
        }
        for key in doubtful { output.document(["part": "doubtful", "key": .string(key.readable)]) }
        if !doubtful.isEmpty {
            output.line(
                """
                doubtful  the result lacks \(counted(doubtful.count, "key")) that may have been \
                deleted; \(withDoubtful) has those too
                  to list them: martlet dump \(result) compare \(withDoubtful) --no-values
                """,
                [
                    "part": "doubtfulKeys", "keys": .integer(Int64(doubtful.count)),
                    "path": .string(withDoubtful),
                ])
        }
        output.line(
            "verdict   the repair is \(isComplete ? "complete" : "partial")",
            ["part": "verdict", "isComplete": .bool(isComplete)])
    }
}
