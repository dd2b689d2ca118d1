package import Basics
import CMartlet
import Glibc

/// Runs a program of the host to completion, without a shell.
///
/// The program gets this process's environment and process group, default signal handling and no
/// descriptor beyond the first three. At its deadline it is killed with its descendants, and the
/// call throws. Cancelling the calling task does not end it.
package enum HostProgram {
    package struct Result: Sendable {
        /// The exit code, or 128 plus the number of the signal that ended the program.
        package var status: Int32
        package var output: Bytes
        /// Standard error without trailing newlines.
        package var errorText: String

        package var outputText: String { String(decoding: output, as: UTF8.self) }
    }

    /// For programs that take moments.
    package static let shortDeadline: Duration = .seconds(60)
    /// For programs whose time grows with the user's data.
    package static let bulkDeadline: Duration = .seconds(24 * 3_600)

    /// The path of a program in `PATH` or in the system's administration directories.
    package static func find(_ name: String) -> String? {
        if name.contains("/") { return unsafe access(name, X_OK) == 0 ? name : nil }
        let path: String = unsafe getenv("PATH").map { unsafe String(cString: $0) } ?? ""
        return (path + ":/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin").split(separator: ":")
            .map { "\($0)/\(name)" }
            .first { unsafe access($0, X_OK) == 0 && !Files.isDirectory($0) }
    }

    /// As `find`, but a missing program is an error.
    package static func require(_ name: String) throws(HostError) -> String {
        guard let path: String = find(name) else {
            throw HostError("the program \(name) is not installed")
        }
        return path
    }

    /// Throws if the program cannot be started or is late; check `status` for its result.
    package static func run(
        _ program: String, _ arguments: [String], input: Bytes = [],
        within deadline: Duration = shortDeadline
    ) async throws -> Result {
        let streams = try MemoryStreams(input: input, of: program)
        let run = try ProgramRun(program, arguments, streams: streams.descriptors, within: deadline)
        return try await withCheckedThrowingContinuation { continuation in
            run.start { end in
                continuation.resume(with: Swift.Result { try streams.result(try end.get()) })
            }
        }
    }

    /// As `run`, and blocks the thread. It needs no thread of the cooperative pool to return.
    package static func runBlocking(
        _ program: String, _ arguments: [String], input: Bytes = [],
        within deadline: Duration = shortDeadline
    ) throws -> Result {
        let streams = try MemoryStreams(input: input, of: program)
        let run = try ProgramRun(program, arguments, streams: streams.descriptors, within: deadline)
        return try withExtendedLifetime(streams) { try streams.result(try run.wait()) }
    }

    /// As `runBlocking`, with one open descriptor as all three streams. Returns the status.
    package static func runBlocking(
        _ program: String, _ arguments: [String], on descriptor: Int32,
        within deadline: Duration = shortDeadline
    ) throws(HostError) -> Int32 {
        let streams: [Int32] = [descriptor, descriptor, descriptor]
        return try ProgramRun(program, arguments, streams: streams, within: deadline).wait()
    }

    /// As `runBlocking`, and returns the output. A status other than 0 is an error with the
    /// program's last lines of standard error, other than those that contain `noise`.
    @discardableResult
    package static func output(
        _ name: String, _ arguments: [String], input: Bytes = [], omitting noise: String? = nil,
        within deadline: Duration = shortDeadline
    ) throws -> String {
        let result: Result = try runBlocking(name, arguments, input: input, within: deadline)
        guard result.status != 0 else { return result.outputText }
        let last: String = result.errorText.split(separator: "\n")
            .filter { line in noise.map { line.contains($0) } != true }
            .suffix(3).map { $0.trimmingPrefix("\(name): ") }.joined(separator: "; ")
        throw HostError(
            "\(name): " + (last.isEmpty ? "exit code \(result.status)" : last.prefix(900)))
    }
}

/// A program's three streams as files in memory. Unlike pipes they cannot fill up, and a daemon
/// that the program leaves behind can go on writing.
final class MemoryStreams: Sendable {
    let descriptors: [Int32]

    init(input: Bytes, of program: String) throws(FileError) {
        descriptors = (0..<3).map { _ in martlet_memory_file() }
        guard !descriptors.contains(-1),
            unsafe pwrite(descriptors[0], input, input.count, 0) == input.count
        else { throw FileError(operation: "run", path: program, code: errno) }
    }

    deinit { for descriptor in descriptors where descriptor >= 0 { close(descriptor) } }

    func result(_ status: Int32) throws(FileError) -> HostProgram.Result {
        var errors: Bytes = try Files.read("/proc/self/fd/\(descriptors[2])")
        while errors.last == 0x0a { errors.removeLast() }
        return HostProgram.Result(
            status: status,
            output: try Files.read("/proc/self/fd/\(descriptors[1])", bytesMax: .max),
            errorText: String(decoding: errors, as: UTF8.self))
    }
}
