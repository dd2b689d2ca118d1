public import Basics
import Dispatch
import Glibc
import Host
public import Logging

/// A file of audit events, one JSON object a line, rotated by size.
///
/// Events are written on a queue of its own, because the file's lock and the disk can block. Each
/// request waits for its event, so the queue holds at most one for each open request. Events
/// that arrive during a write share the next one.
public final class AuditLog: Sleeper {
    private struct File {
        var descriptor: Int32 = -1
        var hasFailed = false
    }

    let policy: AuditPolicy
    private let path: String
    private let bytesMax: Int
    private let backups: Int
    private let log: Logger
    private let file = Locked(File())
    private let waiting: Locked<[(lines: [Bytes], done: @Sendable () -> Void)]> = Locked([])
    private let queue: DispatchQueue = DispatchQueue(label: "audit")

    /// Rotated files are named `path.1` (the newest) to `path.BACKUPS`.
    public init(
        path: String, policy: AuditPolicy, bytesMax: Int, backups: Int,
        log: Logger
    ) throws {
        self.path = path
        self.policy = policy
        self.bytesMax = bytesMax
        self.backups = max(backups, 1)
        self.log = log
        if let slash = path.dropFirst().lastIndex(of: "/") {
            try Files.makeDirectories(String(path[..<slash]))
        }
        try file.withLock { try reopen(&$0) }
    }

    deinit { file.withLock { _ = close($0.descriptor) } }

    /// Calls back on the log's queue after the write. A failure is reported once in the server's
    /// log, and does not fail the request.
    public func append(_ lines: [Bytes], _ done: @escaping @Sendable () -> Void) {
        let isFirst: Bool = waiting.withLock {
            $0.append((lines, done))
            return $0.count == 1
        }
        if isFirst { WakeBatch.wake(self) }
    }

    /// Writes what waits.
    public func wakeUp() {
        queue.async {
            let batch = self.waiting.withLock { exchange(&$0, with: []) }
            self.store(batch.flatMap { $0.lines })
            WakeBatch.whole { for entry in batch { entry.done() } }
        }
    }

    private func store(_ lines: [Bytes]) {
        file.withLock { file in
            do {
                var rest: ArraySlice<Bytes> = lines[...]
                while let first: Bytes = rest.popFirst() { try write(first, &rest, to: &file) }
                file.hasFailed = false
            } catch {
                if !file.hasFailed { log.warning("audit events are being lost: \(error)") }
                file.hasFailed = true
            }
        }
    }

    /// Writes a line, and as many of the `rest` as fit into the same file.
    private func write(_ line: Bytes, _ rest: inout ArraySlice<Bytes>, to file: inout File) throws {
        defer { flock(file.descriptor, LOCK_UN) }
        var size: Int = try lock(&file)
        if size > 0, size + line.count > bytesMax {
            let kept: Int = (1..<backups).first { !Files.exists("\(path).\($0)") } ?? backups
            for number in (0..<kept).reversed() {
                try Files.rename(
                    number == 0 ? path : "\(path).\(number)", to: "\(path).\(number + 1)")
            }
            size = try lock(&file)
        }
        var text: Bytes = line
        while let next: Bytes = rest.first, text.count + next.count <= min(bytesMax - size, 1 << 20)
        {
            text += rest.removeFirst()
        }
        let written: Int = unsafe Glibc.write(file.descriptor, text, text.count)
        guard written != text.count else { return }
        let error = FileError(operation: "write", path: path, code: written < 0 ? errno : ENOSPC)
        _ = ftruncate(file.descriptor, size)
        throw error
    }

    /// Locks the file and returns its size. Another server or logrotate may have renamed it.
    private func lock(_ file: inout File) throws -> Int {
        for _ in 0..<8 {
            var (held, named) = (stat(), stat())
            flock(file.descriptor, LOCK_EX)
            if unsafe fstat(file.descriptor, &held) == 0, unsafe stat(path, &named) == 0,
                held.st_ino == named.st_ino
            {
                return held.st_size
            }
            try reopen(&file)
        }
        throw FileError(operation: "lock", path: path, code: ESTALE)
    }

    private func reopen(_ file: inout File) throws {
        if file.descriptor >= 0 { close(file.descriptor) }
        file.descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        if file.descriptor < 0 { throw FileError(operation: "open", path: path, code: errno) }
    }
}
