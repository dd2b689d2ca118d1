package import Basics
import Dispatch
import Glibc

/// A run of a `HostProgram` whose input or output is too large for memory. All calls block.
package final class ProgramPipe: Sendable {
    package enum Direction: Sendable {
        case toProgram
        case fromProgram(input: Bytes)
    }

    private let name: String
    private let socket: Int32
    private let streams: MemoryStreams
    private let run: ProgramRun
    private let running: DispatchGroup = DispatchGroup()
    private let end: Locked<ProgramRun.End> = Locked(.success(0))

    /// Starts the program.
    ///
    /// - Parameters:
    ///   - name: what errors call it.
    ///   - patience: how long one `read` or `write` may wait.
    package init(
        _ program: String, _ arguments: [String], named name: String, _ direction: Direction,
        patience: Duration, within deadline: Duration
    ) throws {
        let (input, piped): (Bytes, Int) =
            if case .fromProgram(let input) = direction { (input, 1) } else { ([], 0) }
        streams = try MemoryStreams(input: input, of: name)
        // Unlike a pipe, a socket has time limits and can be written without SIGPIPE.
        var ends: [Int32] = [-1, -1]
        let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
        guard unsafe socketpair(AF_UNIX, type, 0, &ends) == 0 else {
            throw Files.failure("cannot run", name)
        }
        defer { close(ends[1]) }
        var limit = timeval(tv_sec: Int(patience.wholeSeconds), tv_usec: 0)
        for option in [SO_SNDTIMEO, SO_RCVTIMEO] {
            unsafe setsockopt(
                ends[0], SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
        }
        var descriptors = streams.descriptors
        descriptors[piped] = ends[1]
        do {
            run = try ProgramRun(program, arguments, streams: descriptors, within: deadline)
        } catch {
            close(ends[0])
            throw error
        }
        (self.name, socket) = (name, ends[0])
        running.enter()
        run.start { [self] result in
            end.withLock { $0 = result }
            running.leave()
        }
    }

    deinit { close(socket) }

    /// Returns false if the program has stopped reading; `finish` then tells why.
    package func write(_ piece: Bytes) throws -> Bool {
        var rest = piece[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes {
                unsafe send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
            }
            if count < 0, errno == EPIPE || errno == ECONNRESET { return false }
            if count < 0 { try requireInterruptedCall() }
            rest = rest.dropFirst(max(0, count))
        }
        return true
    }

    /// Nil at the end of the output, which is whole only if `finish` reports success.
    package func read() throws -> Bytes? {
        while true {
            var count = 0
            let piece = unsafe Bytes(unsafeUninitializedCapacity: 256 << 10) { buffer, length in
                count = unsafe recv(socket, buffer.baseAddress, buffer.count, 0)
                length = max(0, count)
            }
            if count >= 0 { return count == 0 ? nil : piece }
            try requireInterruptedCall()
        }
    }

    /// Ends the input, and waits for the program.
    package func finish() throws -> HostProgram.Result {
        shutdown(socket, Int32(SHUT_WR))
        running.wait()
        return try streams.result(try end.withLock { $0 }.get())
    }

    /// Sends SIGINT, so that the program can clean up. Any thread may call it; it does not block.
    package func interrupt() { run.signal(SIGINT) }

    /// Ends the program if it still runs, by force after ten seconds.
    package func abandon() {
        interrupt()
        // At the end of its input, it might take a part for the whole. So the signal gets a lead.
        _ = running.wait(timeout: .now() + .seconds(1))
        shutdown(socket, Int32(SHUT_RDWR))
        if running.wait(timeout: .now() + .seconds(9)) == .timedOut { run.signal(SIGKILL) }
    }

    private func requireInterruptedCall() throws {
        if errno == EINTR { return }
        throw errno == EAGAIN
            ? HostError("\(name) does not answer") : Files.failure("cannot talk to", name)
    }
}
