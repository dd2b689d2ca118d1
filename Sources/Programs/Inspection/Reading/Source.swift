import Basics
import Glibc
import Keyspace

/// The content of a place: a keyspace, and what stands beside it.
///
/// Where the keyspace turns out to be damaged, what `repair` would save of it is read instead, from
/// there on.
final class Source {
    typealias Change = KeyspaceInspector.Change

    let place: Place
    /// Of a snapshot file.
    let snapshot: SnapshotHeader?
    /// Damage was met, and only what is intact is shown.
    private(set) var isDamaged = false
    private var opened: KeyspaceInspector?

    init(_ place: Place) throws {
        self.place = place
        switch place.kind {
        case .replica, .keyspace: snapshot = nil
        case .snapshot: snapshot = try SnapshotFile.header(place.path)
        case .archive, .folder:
            throw DumpError(
                "\(place.path) is no replica and no snapshot: only log and verify know it")
        }
    }

    var path: String { place.path }

    // MARK: The keyspace

    func summary() throws -> KeyspaceInspector.Summary {
        try read { keyspace in try keyspace.summary() }
    }

    func keys(_ range: KeyRange, _ visit: (Change) -> Void) throws {
        var last: Change?
        try read { keyspace in
            try keyspace.keys(range, after: last) { change in
                last = change
                visit(change)
            }
        }
    }

    func changes(_ range: KeyRange, _ visit: (Change) -> Void) throws {
        var last: Change?
        try read { keyspace in
            try keyspace.changes(range, after: last) { change in
                last = change
                visit(change)
            }
        }
    }

    /// All retained changes, by revision.
    func records(_ visit: (Change) -> Void) throws {
        var last: Change?
        try read { keyspace in
            try keyspace.records(after: last) { change in
                last = change
                visit(change)
            }
        }
    }

    func get(_ key: Bytes, revision: Int64) throws -> KeyValue? {
        try read { keyspace in try keyspace.get(key, revision: revision) }.get()
    }

    /// Answers the revision, which 0 leaves to the keyspace.
    func values(
        _ range: KeyRange, revision: Int64, _ visit: (KeyValue) -> Void
    ) throws -> Int64 {
        var rest = range
        return try read { keyspace in
            try keyspace.values(rest, revision: revision) { keyValue in
                rest.start = keyValue.key + [0]
                visit(keyValue)
            }
        }.get()
    }

    private func read<Value>(_ body: (KeyspaceInspector) throws -> Value) throws -> Value {
        do {
            return try body(try keyspace())
        } catch let error as KeyspaceError where !isDamaged && error.isDamage {
            try salvage(error)
            return try body(try keyspace())
        }
    }

    /// Opened once: LMDB takes one opening per process.
    private func keyspace() throws -> KeyspaceInspector {
        if let opened { return opened }
        let keyspace =
            snapshot == nil
            ? try KeyspaceInspector(directory: place.keyspacePath)
            : try TemporaryFolder.use { folder in try Self.unpack(path, in: folder) }
        opened = keyspace
        return keyspace
    }

    private func salvage(_ error: KeyspaceError) throws {
        opened = nil
        isDamaged = true
        let salvage = try TemporaryFolder.use { folder in
            let file = folder + "/intact.snapshot"
            let salvage = try place.salvage(to: file)
            opened = try Self.unpack(file, in: folder)
            return salvage
        }
        let lost =
            salvage.lost.isEmpty
            ? "which is all" : "without \(salvage.lost.count) changes that are known to be lost"
        Output.complain("martlet-dump: \(error); shown is what is intact of \(path), \(lost)")
    }

    /// The folder may go as soon as the keyspace is open.
    private static func unpack(
        _ snapshot: String, in folder: String
    ) throws -> KeyspaceInspector {
        try SnapshotFile.restore(snapshot, into: folder + "/keyspace", isSynced: false)
        return try KeyspaceInspector(directory: folder + "/keyspace")
    }

    // MARK: Files

    /// Files of a folder with this ending, by name.
    static func files(in folder: String, suffix: String) -> [String] {
        guard let stream = unsafe opendir(folder) else { return [] }
        defer { unsafe closedir(stream) }
        var names: [String] = []
        while let entry = unsafe readdir(stream) {
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) {
                unsafe $0.withMemoryRebound(to: CChar.self, capacity: 256) {
                    unsafe String(cString: $0)
                }
            }
            if name.hasSuffix(suffix) { names.append(name) }
        }
        return names.sorted().map { folder + "/" + $0 }
    }

    static func bytes(ofFile path: String) -> Int64 {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? Int64(status.st_size) : 0
    }

    static func exists(_ path: String) -> Bool {
        unsafe access(path, F_OK) == 0
    }
}

extension KeyspaceError {
    /// What is intact can perhaps be read all the same.
    fileprivate var isDamage: Bool { code == .corrupt || code == .badSnapshot }
}
