import Basics
import CSQLite
import Host

/// The SQLite file in which k3s keeps its keys. Each row of the table `kine` is one write, and its
/// id is the revision. All calls block.
@safe final class KineDatabase {
    static let magic: Bytes = Bytes("SQLite format 3\0".utf8)

    private let path: String
    private var connection: OpaquePointer?

    /// Everything is read as of this moment, also while k3s writes.
    init(_ path: String) throws {
        self.path = path
        unsafe connection = nil
        let real: String = Files.resolved(path) ?? path
        let escaped: String = real.replacing("%", with: "%25").replacing("?", with: "%3f")
            .replacing("#", with: "%23")
        // The newest writes may be in the log. Without one, SQLite would leave a new one behind.
        let mode: String = Files.exists(real + "-wal") ? "" : "?immutable=1"
        let flags: Int32 = SQLITE_OPEN_READONLY | SQLITE_OPEN_URI
        try check(unsafe sqlite3_open_v2("file:" + escaped + mode, &connection, flags, nil))
        try check(unsafe sqlite3_busy_timeout(connection, 30_000))
        try unsafe query("BEGIN") { _ in }
    }

    deinit { unsafe sqlite3_close(connection) }

    func revision() throws -> Int64 {
        var newest: Int64 = 1
        try unsafe query("SELECT MAX(id) FROM kine") { row in
            newest = max(newest, unsafe sqlite3_column_int64(row, 0))
        }
        guard newest < 1 << 52 else { throw HostError("\(path) has the revision \(newest)") }
        return newest
    }

    /// Visits the current value of each key that begins with the prefix.
    func forEach(under prefix: Bytes, _ body: (_ key: Bytes, _ value: Bytes) throws -> Void) throws
    {
        let (first, last) = (prefix.hex, (prefix + [0xff]).hex)
        let text: String = """
            SELECT name, value FROM kine WHERE deleted = 0 AND id IN (
                SELECT MAX(id) FROM kine
                WHERE name >= CAST(x'\(first)' AS TEXT) AND name < CAST(x'\(last)' AS TEXT)
                GROUP BY name)
            """
        try unsafe query(text) { row in
            try body(unsafe Self.bytes(of: row, at: 0), unsafe Self.bytes(of: row, at: 1))
        }
    }

    private func query(_ text: String, _ visit: (OpaquePointer?) throws -> Void) throws {
        var statement: OpaquePointer?
        try check(unsafe sqlite3_prepare_v2(connection, text, -1, &statement, nil))
        defer { unsafe sqlite3_finalize(statement) }
        while true {
            let code: Int32 = unsafe sqlite3_step(statement)
            guard code == SQLITE_ROW else { return try check(code) }
            try unsafe visit(statement)
        }
    }

    private static func bytes(of row: OpaquePointer?, at column: Int32) -> Bytes {
        let start: UnsafeRawPointer? = unsafe sqlite3_column_blob(row, column)
        let count = Int(unsafe sqlite3_column_bytes(row, column))
        return unsafe Bytes(UnsafeRawBufferPointer(start: start, count: count))
    }

    private func check(_ code: Int32) throws(HostError) {
        guard code != SQLITE_OK, code != SQLITE_DONE else { return }
        let reason: String = unsafe String(cString: sqlite3_errmsg(connection))
        throw HostError("cannot read \(path) as the database of k3s: \(reason)")
    }
}
