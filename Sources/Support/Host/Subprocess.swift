public import Basics
import CHost
import Dispatch
import Glibc

/// Runs a host program to completion, without a shell.
public enum Subprocess {
    public struct Result: Sendable {
        /// The exit code, or 128 plus the number of the signal that ended the program.
        public var status: Int32
        public var output: Bytes
        /// Standard error without trailing newlines.
        public var errorText: String

        public var outputText: String { String(decoding: output, as: UTF8.self) }
    }

    /// The path of a program in `PATH` or in the system's administration directories.
    public static func find(_ name: String) -> String? {
        if name.contains("/") { return unsafe access(name, X_OK) == 0 ? name : nil }
        let path: String = unsafe getenv("PATH").map { unsafe String(cString: $0) } ?? ""
        return (path + ":/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin").split(separator: ":")
            .map { "\($0)/\(name)" }
            .first { unsafe access($0, X_OK) == 0 && !Files.isDirectory($0) }
    }

    public static func run(
        _ program: String, _ arguments: [String], input: Bytes = []
    ) async throws -> Result {
        try await withCheckedThrowingContinuation { continuation in
            DispatchQueue.global().async {
                continuation.resume(
                    with: Swift.Result { try runBlocking(program, arguments, input: input) })
            }
        }
    }

    /// Throws only if the program cannot be started; check `status` for its result.
    public static func runBlocking(
        _ program: String, _ arguments: [String], input: Bytes = []
    ) throws(FileError) -> Result {
        guard let path: String = find(program) else {
            throw FileError(operation: "run", path: program, code: ENOENT)
        }
        // In-memory files cannot fill up and deadlock as pipes can.
        let streams: [Int32] = (0..<3).map { _ in martlet_memory_file() }
        defer { for stream in streams where stream >= 0 { close(stream) } }
        guard !streams.contains(-1), unsafe pwrite(streams[0], input, input.count, 0) == input.count
        else { throw FileError(operation: "run", path: path, code: errno) }
        let words: [String] = [path] + arguments
        guard !words.contains(where: { $0.utf8.contains(0) }) else {
            throw FileError(operation: "run", path: path, code: EINVAL)
        }
        let packed: [CChar] = words.flatMap(\.utf8CString)
        let status: Int32 = unsafe martlet_run_program(packed, words.count, streams)
        guard status >= 0 else { throw FileError(operation: "run", path: path, code: -status) }
        var errors: Bytes = try Files.read("/proc/self/fd/\(streams[2])")
        while errors.last == 0x0a { errors.removeLast() }
        return Result(
            status: status, output: try Files.read("/proc/self/fd/\(streams[1])", bytesMax: .max),
            errorText: String(decoding: errors, as: UTF8.self))
    }
}
