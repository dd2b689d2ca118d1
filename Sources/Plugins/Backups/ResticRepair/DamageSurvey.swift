import Basics
import Host

/// Finds out which files of a repository are damaged, and what its intact index files say.
///
/// A file counts as damaged only if two readings give the same wrong content, and as missing only
/// if two listings lack it. Storage that fails a read, or keeps changing its answer, is an error.
struct DamageSurvey {
    private let storage: any RepositoryStorage
    private let key: MasterKey
    /// The SHA-256 that each file has in fact.
    private var sums: [RepositoryFile: String] = [:]
    private(set) var damaged: Set<RepositoryFile> = []
    /// By their ids, the intact index files.
    private(set) var indexes: [String: [PackIndex.Entry]] = [:]
    /// By pack, the blobs that those files place in it.
    private(set) var indexed: [String: Set<Blob>] = [:]

    /// Reads the whole repository, and changes nothing.
    init(of storage: any RepositoryStorage, key: MasterKey) throws {
        (self.storage, self.key) = (storage, key)
        // restic writes a pack before its index, so this order sees every indexed pack.
        for folder in [RepositoryFile.Folder.locks, .snapshots, .index, .data] {
            let first: [String: String] = try storage.sums(in: folder)
            for id in try storage.ids(in: folder).union(first.keys).sorted() {
                let file = RepositoryFile(folder, id)
                let sum = first[id] == id ? id : RepositoryFile.id(of: try storage.read(file.path))
                guard sum == id || sum == first[id] else { throw Self.unsteady(file) }
                try note(file, sum: sum)
            }
        }
        guard indexed.isEmpty || !packs.isEmpty else {
            throw HostError("its folder data is empty; is all of the storage mounted?")
        }
    }

    /// The packs that are there, damaged or not.
    var packs: [RepositoryFile] { sums.keys.filter { $0.folder == .data }.sorted { $0.id < $1.id } }

    /// The packs that an index names, and that are not there.
    var missing: [RepositoryFile] {
        indexed.keys.map { RepositoryFile(.data, $0) }.filter { sums[$0] == nil }
    }

    func isIntact(pack id: String) -> Bool {
        let file = RepositoryFile(.data, id)
        return sums[file] != nil && !damaged.contains(file)
    }

    /// Returns the content that the survey has seen, or throws.
    func read(_ file: RepositoryFile) throws -> Bytes {
        let bytes: Bytes = try storage.read(file.path)
        guard RepositoryFile.id(of: bytes) == sums[file] else { throw Self.unsteady(file) }
        return bytes
    }

    /// Records what a file holds now.
    mutating func note(_ file: RepositoryFile, sum: String) throws {
        sums[file] = sum
        if sum == file.id { damaged.remove(file) } else { damaged.insert(file) }
        guard file.folder == .index, sum == file.id else { return }
        guard let index = try key.decode(PackIndex.self, from: try read(file)) else {
            throw HostError("\(file.path) has an unknown format")
        }
        indexes[file.id] = index.packs ?? []
        for entry in index.packs ?? [] { indexed[entry.id, default: []].formUnion(entry.blobs) }
    }

    /// Checks each blob of a pack, which finds damage from before restic computed the pack's name.
    /// Returns the blobs in its header, or nil if the pack is damaged.
    mutating func inspect(_ file: RepositoryFile) throws -> [Blob]? {
        let pack = Pack(try read(file), key: key)
        if let blobs = try pack.header(), try blobs.allSatisfy({ try pack.piece($0) != nil }) {
            return blobs
        }
        damaged.insert(file)
        return nil
    }

    private static func unsteady(_ file: RepositoryFile) -> HostError {
        HostError("\(file.path) reads differently each time, so check that storage")
    }
}
