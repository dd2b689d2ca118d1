import CLMDB

/// An error code of LMDB or of the operating system, with what was being done.
public struct LMDBError: Error, Equatable, CustomStringConvertible {
    /// LMDB's code (negative) or an `errno` value.
    public var code: Int32
    public var operation: String

    public init(code: Int32, operation: String) {
        self.code = code
        self.operation = operation
    }

    public var message: String { unsafe String(cString: mdb_strerror(code)) }
    public var description: String { "LMDB \(operation): \(message) (\(code))" }

    /// The map is as large as it may get.
    public var isMapFull: Bool { code == MDB_MAP_FULL }
}

/// Throws for every result but success.
func check(_ result: Int32, _ operation: @autoclosure () -> String) throws(LMDBError) {
    if result != MDB_SUCCESS { throw LMDBError(code: result, operation: operation()) }
}
