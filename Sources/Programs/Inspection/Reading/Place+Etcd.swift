import Bolt
import EtcdAPI

/// Checks etcd's files before they are read.
extension Place {
    /// What is wrong with the compression or the hash of the database; nil if nothing is.
    ///
    /// - Parameter checksHash: nil checks it if anything follows the pages.
    private func etcdFault(_ pages: BoltPages, checksHash: Bool?) -> String? {
        if let fault = decompressed?.fault {
            // gzip unpacks a Zip64 archive whole, but then misreads its length.
            return (try? EtcdDatabase.checkHash(file)) == nil ? fault : nil
        }
        guard checksHash ?? !pages.fileBytes.isMultiple(of: pages.pageBytes), !pages.isCutOff else {
            return nil
        }
        do { try EtcdDatabase.checkHash(file) } catch { return reason(of: error) }
        return nil
    }

    /// An error about the database, without the file's name.
    private func reason(of error: any Error) -> String {
        String("\(error)".trimmingPrefix(file + ": "))
    }

    /// Nil if the hash and all pages of the database are in order.
    func rescueIfDamaged(checksHash: Bool? = nil) throws -> EtcdRescue? {
        let pages = try BoltPages(file, mayBeLost: kind == .etcdDirectory)
        let fault: String? = etcdFault(pages, checksHash: checksHash)
        let isHashed: Bool = checksHash ?? pages.isSnapshot
        guard fault != nil || EtcdRescue.isNeeded(for: pages, hasRightHash: isHashed) else {
            return nil
        }
        return try EtcdRescue(self, fault: fault)
    }

    /// The entries of the log after `applied` that may change keys; nil without a readable log.
    private func etcdWrites(after applied: UInt64) -> [Described]? {
        guard kind == .etcdDirectory else { return nil }
        return try? EtcdEntries(folder: etcdLogPath, filesMax: 2).entries
            .filter { $0.index > applied }.map { Described($0) }.filter(\.isWrite)
    }

    /// Says if a data directory's database may lack writes that etcd has acknowledged.
    func noteEtcdWrites(after applied: UInt64) {
        guard kind == .etcdDirectory else { return }
        guard let writes = etcdWrites(after: applied) else {
            return Output.complain("\(path) has no log; the last writes may be missing")
        }
        guard let later = writes.first else { return }
        Output.complain(
            "the database in \(path) may lack the last writes; the action"
                + " `log --index \(later.index)..` shows them")
    }
}
