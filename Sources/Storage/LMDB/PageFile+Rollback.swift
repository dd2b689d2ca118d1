public import Basics
import Glibc

/// Takes a file back to an earlier transaction, by putting that one's meta pages back.
///
/// This is sound only if a reader has held the transaction ever since, so that LMDB has reused none
/// of its pages.
extension PageFile {
    /// The part of a meta page that LMDB uses.
    private static let metaBytes: Int = 152

    /// What `rollBack` needs to return to the newest transaction. Nobody may commit meanwhile.
    public func rollbackPoint() throws(LMDBError) -> Bytes {
        guard metas().damage.isEmpty else {
            throw LMDBError(code: EIO, operation: "read the meta pages of \(path)")
        }
        return bytes(at: 0, count: Self.metaBytes)
            + bytes(at: UInt64(pageBytes), count: Self.metaBytes)
    }

    /// Nobody may have the file open. If this is interrupted, the newest transaction is still the
    /// newest, and the call can be repeated.
    public func rollBack(to point: Bytes) throws(LMDBError) {
        guard point.count == 2 * Self.metaBytes, let newest: Meta = metas().metas.first else {
            throw LMDBError(code: EINVAL, operation: "roll back \(path)")
        }
        let file: Int32 = unsafe open(path, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { throw LMDBError(code: errno, operation: "open \(path)") }
        defer { close(file) }
        // The transactions take turns with the two pages.
        let newestPage = Int(newest.transaction % 2)
        for page in [1 - newestPage, newestPage] {
            let saved = Bytes(point[(page * Self.metaBytes)...].prefix(Self.metaBytes))
            guard unsafe pwrite(file, saved, saved.count, off_t(page * pageBytes)) == saved.count,
                fdatasync(file) == 0
            else { throw LMDBError(code: errno, operation: "roll back \(path)") }
        }
    }
}
