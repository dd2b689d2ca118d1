package import Basics
import Host

/// Takes the damaged data of a restic repository out of its index, so that the next backup stores
/// that data again. See docs/internals/decisions/0027-repair.md.
///
/// Every blob that can be read at the start can be read after each single step, so the repair may
/// be killed anywhere and needs no journal. It never removes a snapshot, so the same holds for
/// every backup.
///
/// 1. It adds new packs with the intact blobs of the damaged ones, and index files that name them.
/// 2. It checks that the index files which are to stay name every blob that was readable.
/// 3. It takes the other index files out, and asks restic for the same proof.
/// 4. Only then does it take the damaged packs out. If an earlier step fails, it is all undone.
package struct Repair {
    /// What restic must confirm.
    package struct Claim {
        /// The `Blob.name` of everything that was readable, which must still be in the index.
        package let blobs: Set<String>
        /// The packs that hold them, which must be intact.
        package let packs: Set<String>
    }

    private struct Configuration: Decodable {
        let version: Int
    }

    /// The folder that keeps a copy of every file that was taken out or replaced.
    package static let keptFolder: String = "damaged"
    /// The host name in a repair's lock. If the lock named this host, restic would send SIGHUP to
    /// its process to see whether it still runs.
    package static let lockHolder: String = "(martlet repair)"
    /// Keeps an index file under the 8 MiB that the format allows.
    private static let blobsPerIndex: Int = 20_000

    private let storage: any RepositoryStorage
    private let key: MasterKey
    private let now: () -> WallTime
    private var added: [RepositoryFile] = []
    /// The index files that were taken out, with the paths of their copies.
    private var withdrawn: [(file: RepositoryFile, copy: String)] = []

    package init(_ storage: any RepositoryStorage, key: MasterKey, now: @escaping () -> WallTime) {
        (self.storage, self.key, self.now) = (storage, key, now)
    }

    /// Repairs what can be repaired. Blocks.
    ///
    /// - Parameters:
    ///   - suspects: packs that restic has complained about.
    ///   - spare: returns another copy of a file, if there is one. It need not be intact.
    ///   - prove: throws unless the claim holds. It is not called if there is nothing to take out.
    package consuming func run(
        suspects: Set<String>, spare: (RepositoryFile) -> Bytes?, prove: (Claim) throws -> Void
    ) throws {
        // This also shows that the key works, without which every blob would seem damaged.
        guard let found = try key.decode(Configuration.self, from: try storage.read("config")),
            (1...2).contains(found.version)
        else { throw HostError("only versions 1 and 2 of restic's format can be repaired") }
        var lock = try RepairLock(in: storage, key: key, now: now())
        defer { lock.release() }
        var survey = try DamageSurvey(of: storage, key: key)
        try lock.renew(now: now())
        try replaceWithSpares(&survey, spare)
        do {
            try rewriteIndex(&survey, suspects: suspects, lock: &lock, prove: prove)
        } catch {
            try putBack(lock: &lock)
            throw error
        }
        // A damaged snapshot stays, or the next prune would delete the data that it names.
        for file in survey.damaged where [.data, .locks].contains(file.folder) {
            try keep(file, survey)
            try storage.remove(file.path)
        }
    }

    private func replaceWithSpares(
        _ survey: inout DamageSurvey, _ spare: (RepositoryFile) -> Bytes?
    )
        throws
    {
        for file in survey.damaged.union(survey.missing) {
            guard let bytes = spare(file), RepositoryFile.id(of: bytes) == file.id else { continue }
            let copy: String? = survey.damaged.contains(file) ? try keep(file, survey) : nil
            do { try storage.store(bytes, at: file.path) } catch {
                if let copy { try storage.store(try storage.read(copy), at: file.path) }
                throw error
            }
            try survey.note(file, sum: file.id)
        }
    }

    private mutating func rewriteIndex(
        _ survey: inout DamageSurvey, suspects: Set<String>, lock: inout RepairLock,
        prove: (Claim) throws -> Void
    ) throws {
        let (layout, readable) = try gather(&survey, suspects: suspects)
        let stale = survey.indexes.filter { $0.value.contains { layout[$0.id] == nil } }
        var staying: [PackIndex.Entry] = survey.indexes.filter { stale[$0.key] == nil }
            .flatMap(\.value)
        var unlisted: [String: Set<Blob>] = layout
        for entry in staying { unlisted[entry.id]?.subtract(entry.blobs) }
        try lock.renew(now: now())
        staying += try addIndexes(for: unlisted.filter { !$0.value.isEmpty })
        guard readable.isSubset(of: Set(staying.lazy.flatMap(\.blobs).map(\.name))) else {
            throw HostError("the new index lacks data that can still be read")
        }
        let doomed: [RepositoryFile] =
            stale.keys.map { RepositoryFile(.index, $0) }
            + survey.damaged.filter { $0.folder == .index }
        for file in doomed {
            withdrawn.append((file, try keep(file, survey)))
            try storage.remove(file.path)
        }
        if added.isEmpty, doomed.isEmpty, survey.damaged.isEmpty { return }
        try prove(Claim(blobs: readable, packs: Set(layout.keys)))
        try lock.renew(now: now())
    }

    /// Gives every readable blob a place in an intact pack. Returns the blobs by pack, as the index
    /// should have them, and their names.
    private mutating func gather(_ survey: inout DamageSurvey, suspects: Set<String>) throws -> (
        layout: [String: Set<Blob>], readable: Set<String>
    ) {
        for id in suspects where survey.isIntact(pack: id) {
            _ = try survey.inspect(RepositoryFile(.data, id))
        }
        var layout: [String: Set<Blob>] = survey.indexed.filter { survey.isIntact(pack: $0.key) }
        var readable = Set(layout.values.joined().lazy.map(\.name))
        // These have lost their index, or are from an interrupted repair or backup.
        for file in survey.packs where layout[file.id] == nil && survey.isIntact(pack: file.id) {
            guard let blobs = try survey.inspect(file),
                !readable.isSuperset(of: blobs.map(\.name))
            else { continue }
            layout[file.id] = Set(blobs)
            readable.formUnion(blobs.map(\.name))
        }
        for file in survey.packs where survey.damaged.contains(file) {
            let old = Pack(try survey.read(file), key: key)
            let listed = Set(try old.header() ?? []).union(survey.indexed[file.id] ?? [])
            let pieces: [Pack.Piece] = try listed.sorted { $0.offset < $1.offset }.compactMap {
                guard let piece = try old.piece($0) else { return nil }
                return readable.insert($0.name).inserted ? piece : nil
            }
            guard !pieces.isEmpty else { continue }
            let new = try Pack(of: pieces, key: key)
            let blobs: [Blob] = try new.header()?.filter { try new.piece($0) != nil } ?? []
            layout[try add(new.bytes, to: .data)] = Set(blobs)
        }
        return (layout, readable)
    }

    /// Returns the entries that the new files hold.
    private mutating func addIndexes(for layout: [String: Set<Blob>]) throws -> [PackIndex.Entry] {
        var (groups, count): ([[PackIndex.Entry]], Int) = ([], 0)
        for (id, blobs) in layout.sorted(by: { $0.key < $1.key }) {
            count += blobs.count
            if groups.isEmpty || count > Self.blobsPerIndex {
                groups.append([])
                count = blobs.count
            }
            groups[groups.count - 1].append(
                PackIndex.Entry(id: id, blobs: blobs.sorted { $0.offset < $1.offset }))
        }
        return try groups.flatMap { group -> [PackIndex.Entry] in
            let bytes: Bytes = try key.encode(PackIndex(group))
            _ = try add(bytes, to: .index)
            return try key.decode(PackIndex.self, from: bytes)?.packs ?? []
        }
    }

    /// Returns the new file's id.
    private mutating func add(_ bytes: Bytes, to folder: RepositoryFile.Folder) throws -> String {
        let file = RepositoryFile(folder, RepositoryFile.id(of: bytes))
        // A write that reports a failure may still have taken effect.
        added.append(file)
        try storage.store(bytes, at: file.path)
        return file.id
    }

    /// Copies a file to `keptFolder`, and returns the copy's path. That ends in the sum of the
    /// content, so a file that is damaged a second time does not overwrite its first copy.
    @discardableResult
    private func keep(_ file: RepositoryFile, _ survey: DamageSurvey) throws -> String {
        let bytes: Bytes = try survey.read(file)
        let name: String = "\(file.id).\(RepositoryFile.id(of: bytes).prefix(8))"
        let path: String = "\(Self.keptFolder)/\(file.folder.rawValue)/\(name)"
        try storage.store(bytes, at: path)
        return path
    }

    private func putBack(lock: inout RepairLock) throws {
        // Without the lock, a prune or another repair may have built on the new files.
        try lock.renew(now: now())
        for (file, copy) in withdrawn {
            let bytes: Bytes = try storage.read(copy)
            guard copy.hasSuffix(RepositoryFile.id(of: bytes).prefix(8)) else {
                throw HostError("\(copy) does not read back as it was written")
            }
            try storage.store(bytes, at: file.path)
        }
        for file in added.reversed() where try storage.ids(in: file.folder).contains(file.id) {
            try storage.remove(file.path)
        }
    }
}
