import Basics
import CHost
import Dispatch
import Glibc
import Host
import Supervisor

/// A program of the host whose standard input or output is streamed. All calls block.
final class HostProgram: Sendable {
    private let name: String
    private let socket: Int32
    private let errors: Int32
    private let ended = DispatchGroup()
    private let status: Locked<Int32> = Locked(0)

    /// Runs a program to its end, and returns its output. A failure carries its last words.
    @discardableResult
    static func run(_ name: String, _ arguments: [String], input: Bytes = []) throws -> String {
        let result = try Subprocess.runBlocking(try find(name), arguments, input: input)
        guard result.status == 0 else { throw failure(name, result.status, result.errorText) }
        return result.outputText
    }

    static func find(_ name: String) throws(CommandError) -> String {
        guard let path = Subprocess.find(name) else {
            throw CommandError("the program \(name) is not installed")
        }
        return path
    }

    init(_ name: String, _ arguments: [String]) throws {
        let words: [String] = [try Self.find(name)] + arguments
        var pair: [Int32] = [-1, -1]
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard unsafe socketpair(AF_UNIX, type, 0, &pair) == 0 else {
            throw Files.failure("cannot run", name)
        }
        self.name = name
        socket = pair[0]
        errors = martlet_memory_file()
        let streams: [Int32] = [pair[1], pair[1], errors]
        ended.enter()
        startThread(name) { [ended, status] in
            let packed: [CChar] = words.flatMap(\.utf8CString)
            let code: Int32 = unsafe martlet_run_program(packed, words.count, streams)
            status.withLock { $0 = code }
            close(streams[0])
            ended.leave()
        }
    }

    /// A program that still runs ends at its next read or write.
    deinit {
        close(socket)
        ended.wait()
        close(errors)
    }

    /// The next piece of its output; nil at the end.
    func read() throws -> Bytes? {
        var piece = Bytes(repeating: 0, count: 256 << 10)
        while true {
            let count: Int = unsafe recv(socket, &piece, piece.count, Int32(MSG_WAITALL))
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw Files.failure("cannot read from", name) }
            piece.removeLast(piece.count - count)
            return count == 0 ? nil : piece
        }
    }

    /// Drops what the program no longer reads: `finish` tells whether it failed.
    func write(_ bytes: Bytes) {
        var rest: Bytes = bytes
        while !rest.isEmpty {
            let count: Int = unsafe send(socket, rest, rest.count, Int32(MSG_NOSIGNAL))
            guard count > 0 || errno == EINTR else { return }
            rest.removeFirst(max(0, count))
        }
    }

    /// Ends its input and waits for it.
    func finish(accepting codes: ClosedRange<Int32> = 0...0) throws {
        shutdown(socket, Int32(SHUT_WR))
        ended.wait()
        let code: Int32 = status.withLock { $0 }
        guard !codes.contains(code) else { return }
        throw Self.failure(name, code, Files.readText("/proc/self/fd/\(errors)") ?? "")
    }

    private static func failure(_ name: String, _ code: Int32, _ text: String) -> CommandError {
        let filler: [String] = ["tar: Exiting with", "tar: Error is not", "age: report unexpected"]
        let last: String = text.split(separator: "\n")
            .filter { line in !filler.contains { line.contains($0) } }
            .suffix(3).map { $0.trimmingPrefix("\(name): ") }.joined(separator: "; ")
        // tar gives no cause for a write that the disk took only a part of.
        let cause: String = text.contains(": Wrote only ") ? "\(errnoText(ENOSPC)): " : ""
        return CommandError(
            "\(name): \(cause)" + (last.isEmpty ? "exit code \(code)" : last.prefix(900)))
    }
}
