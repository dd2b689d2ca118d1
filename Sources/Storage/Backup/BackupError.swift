public import Keyspace
public import WriteAheadLog

/// Why a restore, a recovery or an archive cannot go on: one line that names the file.
public struct BackupError: Error, Sendable, CustomStringConvertible {
    public var message: String
    /// Whether a file system had no room.
    package var isNoSpace: Bool = false

    public init(_ message: String) {
        self.message = message
    }

    public init(_ error: KeyspaceError) {
        message = error.message
        isNoSpace = error.code == .noSpace
    }

    public init(_ error: LogError) {
        message = error.description
        isNoSpace = error.kind == .full
    }

    public var description: String { message }
}

/// Runs calls of the keyspace, and makes their errors the backup's.
func keyspace<Value>(
    _ body: () throws(KeyspaceError) -> Value
) throws(BackupError) -> Value {
    do throws(KeyspaceError) { return try body() } catch { throw BackupError(error) }
}
