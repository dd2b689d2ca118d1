import AgentCore
import Basics
import CNode
import Glibc
import HTTP
import Host
import PodRuntime

/// A file or folder inside a node's log folder. Blocking.
private final class LogFolderEntry: Sendable {
    private let descriptor: Int32
    let isFolder: Bool
    /// The size when it was opened, so that a busy writer cannot prolong a response.
    let size: Int

    /// Nil for anything else, such as a pipe or a link that leads out of `root`.
    ///
    /// Pods may write to the folder, so the checks are made on the open entry, not on its name.
    init?(_ parts: [String], in root: String) {
        guard let root = Files.resolved(root), !parts.contains(where: { $0.utf8.contains(0) }),
            let path = Files.resolved(([root] + parts).joined(separator: "/"))
        else { return nil }
        let handle: Int32 = unsafe martlet_open_entry(AT_FDCWD, path)
        guard handle >= 0 else { return nil }
        defer { close(handle) }
        var status = stat()
        guard let place = Files.linkTarget("/proc/self/fd/\(handle)"),
            (place + "/").utf8.starts(with: (root + "/").utf8), unsafe fstat(handle, &status) == 0,
            [S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT)
        else { return nil }
        let opened: Int32 = unsafe open("/proc/self/fd/\(handle)", O_RDONLY | O_CLOEXEC)
        guard opened >= 0 else { return nil }
        descriptor = opened
        isFolder = status.st_mode & S_IFMT == S_IFDIR
        size = status.st_size
    }

    deinit { close(descriptor) }

    /// A line for each name in the folder, as it is written in a URL.
    func listing() throws(FileError) -> String {
        let path: String = "/proc/self/fd/\(descriptor)/"
        return try Files.entries(path).map {
            PercentCoding.encode($0) + (Files.isDirectory(path + $0) ? "/\n" : "\n")
        }.joined()
    }

    /// The next part of the file, which is empty at its end.
    func part(at offset: Int) throws(RuntimeError) -> Bytes {
        var bytes = Bytes(repeating: 0, count: min(size - offset, 1 << 16))
        let count: Int = unsafe pread(descriptor, &bytes, bytes.count, offset)
        guard count >= 0 else { throw RuntimeError("Error", "cannot read a log: error \(errno)") }
        bytes.removeLast(bytes.count - count)
        return bytes
    }
}

extension NodeAgent {
    /// Answers `GET /logs/PATH` from the node's log folder. Returns false for other requests.
    func serveLogFolder(_ head: HTTPRequestHead, _ writer: HTTPResponseWriter) async -> Bool {
        let parts: [Substring] = head.path.split(separator: "/")
        guard head.method == "GET", parts.first == "logs" else { return false }
        guard !head.query.split(separator: "&").contains(where: { $0.hasPrefix("query=") }) else {
            refuse(writer, 400, "log queries are not supported; name a file under logs/")
            return true
        }
        let names: [String] = parts.dropFirst().map { PercentCoding.decode($0) }
        let found: LogFolderEntry? = try? await runtime.host.blocking { [logRoot] in
            LogFolderEntry(names, in: logRoot)
        }
        guard let entry = found else {
            refuse(writer, 404, "the node's log folder has no file \(head.path)")
            return true
        }
        writer.start(
            status: 200,
            headers: ["content-type": "text/plain", "x-content-type-options": "nosniff"])
        do {
            try await send(entry, writer)
            writer.finish()
        } catch {
            writer.abort()
        }
        return true
    }

    private func send(_ entry: LogFolderEntry, _ writer: HTTPResponseWriter) async throws {
        if entry.isFolder {
            return try await writer.write(
                try await runtime.host.blocking { Bytes(try entry.listing().utf8) })
        }
        var offset: Int = 0
        while !writer.isCancelled {
            let bytes: Bytes = try await runtime.host.blocking { [offset] in
                try entry.part(at: offset)
            }
            if bytes.isEmpty { return }
            try await writer.write(bytes)
            offset += bytes.count
        }
    }
}
