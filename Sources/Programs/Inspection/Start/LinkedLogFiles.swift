import Basics
import Host
import WriteAheadLog

/// A log whose folder has symbolic links to the segments of another log. A segment is copied before
/// its first change, so the other log is only ever opened for reading.
final class LinkedLogFiles: LogFiles {
    private let writable: DirectoryLogFiles
    private let readable: DirectoryLogFiles

    init(path: String) {
        writable = DirectoryLogFiles(path: path)
        readable = DirectoryLogFiles(path: path, isReadOnly: true)
    }

    func place(of name: String) -> String { writable.place(of: name) }
    func names() throws(LogError) -> [String] { try writable.names() }
    func create(_ name: String) throws(LogError) -> any LogFile { try writable.create(name) }
    func remove(_ name: String) throws(LogError) { try writable.remove(name) }
    func syncDirectory() {}

    func rename(_ name: String, to newName: String) throws(LogError) {
        try writable.rename(name, to: newName)
    }

    func open(_ name: String) throws(LogError) -> any LogFile {
        guard Files.linkTarget(place(of: name)) != nil else { return try writable.open(name) }
        return Segment(name, try readable.open(name), in: writable)
    }

    private final class Segment: LogFile {
        private let name: String
        private let folder: DirectoryLogFiles
        private var file: any LogFile
        private var isCopied: Bool = false
        private var unwantedFrom: UInt64?

        init(_ name: String, _ file: any LogFile, in folder: DirectoryLogFiles) {
            (self.name, self.file, self.folder) = (name, file, folder)
        }

        private func copied() throws(LogError) -> any LogFile {
            if isCopied { return file }
            try folder.remove(name)
            let copy: any LogFile = try folder.create(name)
            for offset in stride(from: 0, to: try file.size(), by: 1 << 20) {
                try copy.write(try file.read(at: offset, count: 1 << 20), at: offset)
            }
            if let unwantedFrom { try copy.reuse(from: unwantedFrom) }
            (file, isCopied) = (copy, true)
            return copy
        }

        func size() throws(LogError) -> UInt64 { try file.size() }
        func reserve(_ size: UInt64) throws(LogError) { try copied().reserve(size) }
        func truncate(_ size: UInt64) throws(LogError) { try copied().truncate(size) }
        func sync() {}
        func close() { file.close() }

        /// Later writes put zeros there, which can decide how the log's end is read.
        func reuse(from offset: UInt64) throws(LogError) {
            if isCopied { try file.reuse(from: offset) } else { unwantedFrom = offset }
        }

        func read(at offset: UInt64, count: Int) throws(LogError) -> Bytes {
            try file.read(at: offset, count: count)
        }

        func write(_ bytes: Bytes, at offset: UInt64) throws(LogError) {
            try copied().write(bytes, at: offset)
        }
    }
}
