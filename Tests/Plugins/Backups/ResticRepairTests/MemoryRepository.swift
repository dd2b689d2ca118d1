import Basics
import ResticRepair
import Testing

struct Failure: Error {}

/// A repository in memory, whose calls a test can watch and disturb.
final class MemoryRepository: RepositoryStorage {
    let key: MasterKey
    var files: [String: Bytes] = [:]
    /// Runs before and after each change.
    var aroundChange: () throws -> Void = {}
    var onRead: (String, Bytes) throws -> Bytes = { $1 }
    var onWrite: (Bytes) -> Bytes = { $0 }

    /// Four packs in two index files. Some blobs are stored twice.
    init(_ random: inout SeededRandom) throws {
        let short = String(repeating: "b", count: 21) + "A=="
        let long = String(repeating: "c", count: 42) + "A="
        key = try MasterKey(
            printed: Bytes(#"{"mac":{"k":"\#(short)","r":"\#(short)"},"encrypt":"\#(long)"}"#.utf8))
        files["config"] = try key.encode(["version": 2])
        for _ in 0..<2 {
            let entries = try [Blob.Kind.data, .tree].map { type in
                try addPack(type, (0...random.below(4)).map { _ in UInt8(random.below(20)) })
            }
            add(try key.encode(PackIndex(entries)), to: .index)
        }
        add(try key.encode(["tree": "root"]), to: .snapshots)
    }

    /// The blob of the number `spoiled` is stored with a wrong content.
    func addPack(_ type: Blob.Kind, _ numbers: Bytes, spoiled: UInt8? = nil) throws
        -> PackIndex.Entry
    {
        let pieces = try numbers.map { number in
            let content = Bytes(repeating: number, count: 60)
            let message = try key.seal(number == spoiled ? [0] : content)
            return Pack.Piece(type, content: content, message: message[...], isCompressed: false)
        }
        let pack = try Pack(of: pieces, key: key)
        return PackIndex.Entry(
            id: add(pack.bytes, to: .data), blobs: try #require(try pack.header()))
    }

    /// In the order of their creation, because their names are random.
    private(set) var paths: [String] = []

    @discardableResult
    func add(_ bytes: Bytes, to folder: RepositoryFile.Folder) -> String {
        let file = RepositoryFile(folder, RepositoryFile.id(of: bytes))
        files[file.path] = bytes
        paths.append(file.path)
        return file.id
    }

    func damage(_ random: inout SeededRandom) {
        let path = paths[random.below(paths.count)]
        guard let count = files[path]?.count, count > 0 else { return }
        switch random.below(6) {
        case 0: files[path] = nil
        case 1: files[path]?.removeLast(1 + random.below(count))
        case 2: files[path]?.append(0)
        default: files[path]?[random.below(count)] ^= 1
        }
    }

    /// The blobs that the intact index files lead to, and those that they name in vain.
    func blobs() throws -> (readable: Set<String>, dangling: Set<String>) {
        var (readable, dangling) = (Set<String>(), Set<String>())
        for (path, bytes) in files where path.hasPrefix("index/") {
            for entry in try key.decode(PackIndex.self, from: bytes)?.packs ?? [] {
                let pack = Pack(files[RepositoryFile(.data, entry.id).path] ?? [], key: key)
                for blob in entry.blobs {
                    if try pack.piece(blob) == nil {
                        dangling.insert(blob.name)
                    } else {
                        readable.insert(blob.name)
                    }
                }
            }
        }
        return (readable, dangling)
    }

    var filesInUse: [String: Bytes] { files.filter { !$0.key.hasPrefix("damaged/") } }

    func repair(
        suspects: Set<String> = [], spares: [String: Bytes] = [:],
        prove: (Repair.Claim) throws -> Void = { _ in }
    ) throws {
        try Repair(self, key: key) { WallTime(seconds: 0) }
            .run(suspects: suspects, spare: { spares[$0.path] }, prove: prove)
    }

    func ids(in folder: RepositoryFile.Folder) -> Set<String> {
        Set(files.keys.filter { $0.hasPrefix(folder.rawValue) }.map { String($0.suffix(64)) })
    }

    func sums(in folder: RepositoryFile.Folder) throws -> [String: String] {
        try ids(in: folder).reduce(into: [:]) {
            $0[$1] = RepositoryFile.id(of: try read(RepositoryFile(folder, $1).path))
        }
    }

    func read(_ path: String) throws -> Bytes { try onRead(path, try #require(files[path])) }
    func write(_ bytes: Bytes, to path: String) throws { try set(path, onWrite(bytes)) }
    func remove(_ path: String) throws { try set(path, nil) }

    private func set(_ path: String, _ bytes: Bytes?) throws {
        try aroundChange()
        files[path] = bytes
        try aroundChange()
    }
}
