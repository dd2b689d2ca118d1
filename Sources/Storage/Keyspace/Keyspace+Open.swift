import Basics
import Glibc
import Host
package import LMDB

extension Keyspace {
    /// As `checkFile`, for a file that another process may be writing: what looks like damage in
    /// the middle of a commit does not come again.
    package static func checkFileInUse(in directory: String) throws(KeyspaceError) {
        for _ in 1..<5 {
            do throws(KeyspaceError) { return try checkFile(in: directory) } catch {}
        }
        try checkFile(in: directory)
    }

    /// Before LMDB believes a file: throws when it is damaged, or none of ours.
    static func checkFile(in directory: String) throws(KeyspaceError) {
        let path = directory + "/" + fileName
        // LMDB begins anew in a file without a byte, which it may have made just before a kill.
        guard Files.exists(path) else { return }
        let file = try lmdb { () throws(LMDBError) in try PageFile(path) }
        guard file.fileBytes > 0 else { return }
        if let damage = file.damageAtOpening() { throw KeyspaceError(damage, in: file) }
        guard let newest = file.metas().metas.first, newest.main.entries > 0 else { return }
        let names = file.tables(newest, { _ in }).map(\.name)
        if names.contains(where: { TableName(rawValue: $0) != nil }) { return }
        // In a torn keyspace, any page may stand where the list of tables should be.
        let count = Int(clamping: newest.main.entries)
        if Tables.names.count...Tables.names.count + 2 ~= count, names.count != count,
            (try? PageAudit(file, newest))?.unclaimedPages != 0
        {
            throw KeyspaceError(.corrupt, "\(path): the page that lists its tables is lost")
        }
        throw KeyspaceError(
            .foreignFormat, "\(path) is not a keyspace of Martlet, but something else's LMDB file")
    }

    package static func openToRead(_ directory: String) throws(LMDBError) -> Environment {
        var options = Options()
        return try openEnvironment(directory, &options, isReadOnly: true)
    }

    /// Reserves as much address space as it gets, and says how much that is.
    static func openEnvironment(
        _ directory: String, _ options: inout Options, isReadOnly: Bool = false
    ) throws(LMDBError) -> Environment {
        var settings = Environment.Options()
        settings.mapBytes = options.mapBytes
        defer { options.mapBytes = settings.mapBytes }
        settings.skipsSync = !options.buffer.defersCommits
        settings.isReadOnly = isReadOnly
        while true {
            do throws(LMDBError) {
                return try Environment(path: directory, options: settings)
            } catch {
                guard error.code == ENOMEM, settings.mapBytes > 1 << 30 else { throw error }
                settings.mapBytes /= 4
            }
        }
    }

    /// Reads the state record, or writes the first one into a new file.
    ///
    /// - Parameter found: the tables that the file had.
    static func load(
        _ transaction: borrowing WriteTransaction, _ tables: Tables, found: Tables?
    ) throws(KeyspaceError) -> StoredState {
        let view = unsafe transaction.view
        let name = Bytes(StoredState.name.utf8)
        let applier = unsafe Applier(LayeredChanges(transaction.changes), tables, StoredState())
        if let bytes = try applier.view.get(name, in: tables.meta) {
            let stored = try StoredState(decoding: bytes)
            // All of them were made before the state: a damaged name hides one.
            guard let found, found.packed != nil || !stored.hasPacked else {
                throw KeyspaceError(.corrupt, "keyspace without all its tables")
            }
            return stored
        }
        for table in tables.all {
            do throws(LMDBError) {
                guard unsafe try view.statistics(of: table).entries == 0 else {
                    throw LMDBError(code: 0, operation: "")
                }
            } catch {
                if error.code != 0 { throw KeyspaceError(error) }
                throw KeyspaceError(.corrupt, "keyspace without its state record")
            }
        }
        applier.seal.base = 0
        try applier.storeState()
        return applier.stored
    }
}

extension StateView {
    /// Who may do what.
    func auth() throws(KeyspaceError) -> AuthSnapshot {
        guard let blob = try blob(Keyspace.authName), !Mutant.isOn(.usersForgotten) else {
            return .initial
        }
        do throws(DecodingFailure) {
            return AuthSnapshot(try AuthState(decoding: blob))
        } catch {
            throw KeyspaceError(.corrupt, "table meta, key auth: \(error)")
        }
    }
}
