import Basics
import Glibc
import Host

/// What a command prints. If that is lost, as on a full disk, the command has not done its job.
enum StandardOutput {
    private static let failure: Locked<Int32?> = Locked(nil)

    /// Whether a write has failed, or nobody reads any more.
    static var isBroken: Bool { failure.withLock { $0 != nil } }

    /// Writes at once, and remembers a failure.
    static func write(_ bytes: Bytes) {
        // In a pipe, what `print` has buffered would otherwise come later.
        if fflush(nil) != 0, case let code = errno { return failure.withLock { $0 = code } }
        var rest: ArraySlice<UInt8> = bytes[...]
        while !rest.isEmpty {
            let count: Int = unsafe rest.withUnsafeBytes {
                unsafe Glibc.write(STDOUT_FILENO, $0.baseAddress, $0.count)
            }
            let code: Int32 = errno
            if count < 0, code == EINTR { continue }
            guard count > 0 else { return failure.withLock { $0 = code } }
            rest = rest.dropFirst(count)
        }
    }

    /// Throws if some output was lost. A reader that has had enough, as `head` has, is no loss.
    static func finish() throws(HostError) {
        let code: Int32? = fflush(nil) == 0 ? failure.withLock { $0 } : errno
        guard let code, code != EPIPE else { return }
        throw HostError("cannot write the output: \(errnoText(code))")
    }
}

/// A line for the person at the terminal, at once.
func say(_ text: String, to descriptor: Int32 = 1) {
    let line = Bytes((text + "\n").utf8)
    guard descriptor != STDOUT_FILENO else { return StandardOutput.write(line) }
    _ = unsafe Glibc.write(descriptor, line, line.count)
}
