import Basics

/// Reads what is left of the archive of one tree, from a source that throws `BackupFile.Gap`.
package final class TarSalvage {
    private let reader: TarReader
    private let top: Bytes
    /// The last entry that was given out, below the top.
    private var last: String?
    private var isLost: Bool = false
    /// What is missing. The entries of a directory are in the order of their names.
    package private(set) var losses: [String] = []

    /// - Parameter top: the name of the tree, which tells its entries from those of an archive that
    ///   is a file in it.
    package init(_ source: @escaping BackupFile.Source, top: String) {
        (reader, self.top) = (TarReader(source), Bytes(top.utf8))

    }

    /// The content of an entry throws `BackupFile.Gap` if it is not whole.
    package func next() throws -> ArchiveEntry? {
        var found: ArchiveEntry?
        repeat {
            do {
                if isLost, try !reader.resynchronize() { break }
                found = try reader.next()
                if isLost, found?.topName != top { found = nil }
            } catch let error where error is BackupFile.Gap || error is BackupError {
                isLost = true
            }
        } while isLost && found == nil
        let name = found.map { Bytes($0.path.dropFirst(top.count + 1)).readable }
        if isLost {
            let start = last.flatMap { $0.isEmpty ? nil : $0 } ?? "the beginning"
            losses.append("any files between \(start) and \(name ?? "the end")")
        }
        (last, isLost) = (name, false)
        guard var entry = found, let name else { return nil }
        entry.content = { [self, content = entry.content] in
            do { return try content() } catch let error
                where error is BackupFile.Gap || error is BackupError
            {
                losses.append(name)
                isLost = true
                throw BackupFile.Gap()
            }
        }
        return entry
    }
}
