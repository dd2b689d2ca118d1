import CLMDB

/// The number by which LMDB's table of readers knows this process.
///
/// LMDB would use the process id, which a process in another container may have as well. The two
/// could then not open one file together, and each would free the other's reader slots.
enum ReaderIdentity {
    /// LMDB asks for the process id when it creates an environment, and when it closes one.
    static func assume<Value>(_ body: () -> Value) -> Value {
        martlet_assume_lmdb_identity(true)
        defer { martlet_assume_lmdb_identity(false) }
        return body()
    }
}
