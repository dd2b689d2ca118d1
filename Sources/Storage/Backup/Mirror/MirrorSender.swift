package import Basics
import CMartlet
import Glibc

/// One pass over a tree, which brings a `MirrorReceiver` or a `LocalMirror` up to date. All calls
/// block.
///
/// It writes no file and remembers no block. What the receiver has is in a ledger, which each pass
/// gives out and the next one reads beside its walk, in the same order.
package final class MirrorSender {
    package typealias Digest = (Bytes) throws -> Bytes
    /// Takes a batch for the receiver, one for the ledger, and how many bytes the pass has covered.
    package typealias Emit = (_ changes: Bytes, _ ledger: Bytes, _ covered: UInt64) throws -> Void

    struct Block {
        let offset: Int64
        let count: Int
        /// The digest of what the copy has there.
        let had: Bytes?
    }

    private static let batchBytes: Int = 256 << 10
    /// The receiver checks one stretch while the sender reads the next.
    private static let stretchBytes: UInt64 = 16 << 20

    private let pass: Int
    private let isLast: Bool
    private let digest: Digest
    private let emit: Emit
    private let readEarlier: () throws -> MirrorRecord?
    /// The first record of the earlier ledger that the walk has not passed.
    private var earlier: MirrorRecord?
    private var changes: ByteWriter = ByteWriter()
    private var ledger: ByteWriter = ByteWriter()
    private var made: Int = 0
    private var covered: UInt64 = 0
    private var emitted: UInt64 = 0
    /// Set if the copy is on this disk. It then gets the changes in place of `emit`.
    var local: LocalMirror?

    /// - Parameters:
    ///   - pass: differs from that of all earlier passes.
    ///   - ledger: the batches that the pass before gave out.
    package init(
        pass: Int, isLast: Bool, digest: @escaping Digest, ledger: @escaping BackupFile.Source,
        emit: @escaping Emit
    ) {
        (self.pass, self.isLast, self.digest, self.emit) = (pass, isLast, digest, emit)
        readEarlier = MirrorRecord.reading(ledger)
    }

    /// Sends the entry `name` of the folder. The last pass throws if that changes meanwhile.
    package func send(folder: String, name: String, now: () -> WallTime = { .now() }) throws {
        let fingerprint = try walk(folder: folder, name: name, now: now)
        if isLast, try TreeWalk.fingerprint(folder: folder, name: name, progress: {}) != fingerprint
        {
            throw BackupError("something wrote to the volume after its pods had stopped")
        }
    }

    /// Makes the pass, and returns the fingerprint of what it saw.
    func walk(folder: String, name: String, now: () -> WallTime) throws -> Int {
        let walk = try TreeWalk(folder: folder, name: name)
        var builder = EntryBuilder()
        earlier = try readEarlier()
        while var step = try walk.next() {
            var entry = try builder.entry(step, file: nil)
            var known = step.isFile ? try seek(entry.path) : nil
            // Most files have no attributes and one name. They need not be opened to be passed
            // over.
            if let same = known, step.status.st_nlink == 1, same.stamp == Self.stamp(step) {
                (entry.target, known) = (try keep(same, step.status), nil)
            } else if step.isFile, let file = try walk.open(&step) {
                let isSettled = !isLast && file.settle(step.status, now: now())
                entry = try builder.entry(step, file: file)
                if let same = known, entry.kind == .file, same.stamp == Self.stamp(step) {
                    (entry.target, known) = (try keep(same, step.status), nil)
                } else if entry.kind == .file {
                    entry.target = try send(
                        file, entry, isSettled ? Self.stamp(step) : [], over: &known)
                }
            }
            if let known { try add(.drop(copy: known.copy), noting: nil) }
            let isGone = entry.kind == .file && entry.target.isEmpty
            if isLast, !isGone { try add(.entry(entry), noting: nil) }
        }
        _ = try seek(nil)
        try flush()
        return walk.fingerprint
    }

    private static func stamp(_ step: TreeWalk.Step) -> Bytes {
        let status = step.status
        var writer = ByteWriter()
        writer.writeVarint(UInt64(status.st_ino))
        for number in [
            status.st_ctim.tv_sec, status.st_ctim.tv_nsec, status.st_size, step.attributes.count,
        ] {
            writer.writeVarint(Int64(number))
        }
        return writer.bytes
    }

    /// Passes over an unchanged file, and returns its name in the pool.
    private func keep(_ known: MirrorRecord.File, _ status: stat) throws -> Bytes {
        covered += UInt64(clamping: min(status.st_size, status.st_blocks &* 512))
        try add(nil, noting: .file(known))
        while case .block? = earlier {
            try add(nil, noting: earlier)
            earlier = try readEarlier()
        }
        return known.copy
    }

    /// Returns the file's name in the pool. It takes `known` if it builds on that copy.
    private func send(
        _ file: Descriptor, _ entry: ArchiveEntry, _ stamp: Bytes,
        over known: inout MirrorRecord.File?
    ) throws -> Bytes {
        made += 1
        var header = MirrorRecord.File(
            path: entry.path, copy: Bytes("\(pass)-\(made)".utf8), size: entry.size, stamp: stamp)
        if case .block? = earlier, let copy = known.take()?.copy {
            header.copy = copy
        } else if try local?.clone(file, as: header.copy) == true {
            try add(nil, noting: .file(header))
            return header.copy
        }
        try add(.file(header), noting: .file(header))
        var (extents, position) = (entry.extents[...], Int64(0))
        while case let blocks = try nextStretch(&extents, &position, size: entry.size),
            !blocks.isEmpty
        {
            try send(blocks, of: file)
        }
        return header.copy
    }

    /// Covers the blocks that have data now, and those that had some, which may be holes now.
    private func nextStretch(
        _ extents: inout ArraySlice<Range<Int64>>, _ position: inout Int64, size: Int64
    ) throws -> [Block] {
        var blocks: [Block] = []
        while position < size, Int64(blocks.count) * MirrorRecord.blockBytes < Self.stretchBytes {
            extents = extents.drop { $0.upperBound <= position }
            let start = extents.first.map {
                $0.lowerBound - $0.lowerBound % MirrorRecord.blockBytes
            }
            var offset = max(position, start ?? .max)
            var had: Bytes?
            if case .block(let place, let sum, _)? = earlier, (position...offset).contains(place) {
                (offset, had) = (place, sum)
                earlier = try readEarlier()
            }
            position = min(size, offset.saturatingAdd(MirrorRecord.blockBytes))
            if offset < size {
                blocks.append(Block(offset: offset, count: Int(position - offset), had: had))
            }
        }
        return blocks
    }

    private func send(_ blocks: [Block], of file: Descriptor) throws {
        let same = try local?.prepare(blocks, of: file)
        var data: Bytes = []
        for (index, block) in blocks.enumerated() {
            covered += UInt64(block.count)
            if same?[index] == true, let sum = block.had {
                try add(nil, noting: .block(offset: block.offset, digest: sum, data: []))
                continue
            }
            if data.count != block.count { data = Bytes(zeros: block.count) }
            try file.read(block.count, at: block.offset, into: &data)
            let sum = try digest(data)
            try add(
                .block(offset: block.offset, digest: sum, data: sum == block.had ? [] : data),
                noting: .block(offset: block.offset, digest: sum, data: []))
        }
    }

    /// Moves on to the blocks of the path, or to the end, and drops the files on the way.
    private func seek(_ path: Bytes?) throws -> MirrorRecord.File? {
        // A walk visits the contents of `a` before `a.b`.
        func order(_ path: Bytes) -> Bytes { path.map { $0 == 0x2f ? 0 : $0 } }
        while let record = earlier {
            if case .file(let file) = record {
                if file.path == path {
                    earlier = try readEarlier()
                    return file
                }
                if let path, order(path).lexicographicallyPrecedes(order(file.path)) { return nil }
                try add(.drop(copy: file.copy), noting: nil)
            }
            earlier = try readEarlier()
        }
        return nil
    }

    private func add(_ change: MirrorRecord?, noting note: MirrorRecord?) throws {
        if let local { try local.apply(change) } else { change?.write(to: &changes) }
        if !isLast { note?.write(to: &ledger) }
        if changes.count + ledger.count >= Self.batchBytes || covered - emitted >= Self.stretchBytes
        {
            try flush()
        }
    }

    private func flush() throws {
        try emit(changes.bytes, ledger.bytes, covered)
        (changes, ledger, emitted) = (ByteWriter(), ByteWriter(), covered)
    }
}
