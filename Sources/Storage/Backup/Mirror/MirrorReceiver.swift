import Basics
import Glibc
import Host

/// Applies the passes of a `MirrorSender`. Contents gather in a flat pool, and the last pass makes
/// the tree of them. It writes nowhere else, whatever the sender says. All calls block.
package final class MirrorReceiver {
    let pool: Descriptor
    /// Nil reads nothing back.
    private let digest: MirrorSender.Digest?
    private var current: (header: MirrorRecord.File, file: Descriptor)?
    private var block: Bytes = []

    /// - Parameter pool: an empty folder, which the caller removes afterwards.
    package init(pool: String, digest: MirrorSender.Digest?) throws {
        (self.pool, self.digest) = (try Descriptor(folder: pool), digest)
    }

    /// Applies one pass, and reads back every block that the sender has read. The last pass puts
    /// the tree into `folder`, which is empty and on the pool's file system. Throws unless all is
    /// stored as it was sent.
    package func receive(_ batches: @escaping BackupFile.Source, into folder: String) throws {
        let next = MirrorRecord.reading(batches)
        let entries: ArchiveEntry.Source = { [self] in
            while let record = try next() {
                if let entry = try apply(record) { return entry }
            }
            return nil
        }
        if let refused = try TreeUnpacker.unpack(entries, into: folder, pool: pool).values.first {
            throw BackupError(refused.text)
        }
    }

    /// Returns the record's entry, if it has one.
    func apply(_ record: MirrorRecord) throws -> ArchiveEntry? {
        switch record {
        case .file(let header):
            try Self.requirePlain([header.copy[...]])
            let file = try Descriptor(header.copy, in: pool, flags: O_RDWR | O_CREAT)
            try file.resize(to: header.size)
            current = (header, file)
        case .block(let offset, let sum, let data):
            guard let (header, file) = current, offset >= 0, offset < header.size else {
                throw BackupError("a block of the copy lies outside its file")
            }
            let count = Int(min(MirrorRecord.blockBytes, header.size - offset))
            try file.write(data.prefix(count), at: offset)
            guard let digest else { return nil }
            if block.count != count { block = Bytes(zeros: count) }
            try file.read(count, at: offset, into: &block)
            guard try digest(block) == sum else {
                throw BackupError("the copy of \(header.path.readable) differs at byte \(offset)")
            }
        case .drop(let copy):
            try Self.requirePlain([copy[...]])
            unsafe unlinkat(pool.number, copy.cString, 0)
        case .entry(let entry):
            for path in [entry.path] + (entry.kind == .hardLink ? [entry.target] : []) {
                try Self.requirePlain(path.split(separator: 0x2f, omittingEmptySubsequences: false))
            }
            if entry.kind == .file { try Self.requirePlain([entry.target[...]]) }
            return entry
        }
        return nil
    }

    private static func requirePlain(_ names: [ArraySlice<UInt8>]) throws {
        for name in names
        where name.count <= 2 && name.allSatisfy({ $0 == 0x2e })
            || name.contains(where: { $0 == 0 || $0 == 0x2f })
        {
            throw BackupError("a path of the copy leaves its folder")
        }
    }
}
