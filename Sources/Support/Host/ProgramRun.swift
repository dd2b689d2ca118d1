import Basics
import Dispatch
import Glibc
import Subprocess
import SystemPackage

/// One run of a program under a deadline. swift-subprocess starts and reaps it.
///
/// The run's task has a queue of its own, and reports the end before the library returns. The
/// library needs the cooperative pool for that, which a caller of `wait` may be holding up.
final class ProgramRun: TaskExecutor {
    typealias End = Result<Int32, HostError>

    private struct State {
        /// Set only while the process cannot have been reaped, so that it is safe to kill.
        var pid: pid_t?
        var isLate: Bool = false
        var done: (@Sendable (End) -> Void)?
    }

    /// How long a killed program may take to end. One that is stuck in the kernel is reaped later.
    private static let graceSeconds: Int = 5
    private static let timers: DispatchQueue = DispatchQueue(label: "program-deadlines")

    private let name: String
    private let configuration: Configuration
    private let streams: [FileDescriptor]
    private let deadline: Duration
    private let queue: DispatchQueue = DispatchQueue(label: "program")
    private let state: Locked<State> = Locked(State())

    init(_ program: String, _ arguments: [String], streams: [Int32], within deadline: Duration)
        throws(HostError)
    {
        let path: String = try HostProgram.require(program)
        guard !([path] + arguments).contains(where: { $0.utf8.contains(0) }) else {
            throw HostError("cannot run \(program): an argument contains a NUL byte")
        }
        // Copies, because a start that is stuck may outlast the caller's descriptors.
        let copies: [Int32] = streams.map { fcntl($0, F_DUPFD_CLOEXEC, 3) }
        guard !copies.contains(-1) else {
            let cause: String = errnoText(errno)
            for copy in copies where copy >= 0 { close(copy) }
            throw HostError("cannot run \(program): \(cause)")
        }
        name = program
        configuration = Configuration(
            executable: .path(FilePath(path)), arguments: Arguments(arguments),
            environment: Self.environment())
        self.streams = copies.map(FileDescriptor.init(rawValue:))
        self.deadline = deadline
    }

    /// This process's environment. The library would replace bytes that are not UTF-8.
    private static func environment() -> Environment {
        var entries: [Bytes] = []
        while let entry = unsafe environ[entries.count] {
            entries.append(unsafe Bytes(UnsafeRawBufferPointer(start: entry, count: strlen(entry))))
        }
        guard entries.contains(where: { String(validating: $0, as: UTF8.self) == nil }) else {
            return .inherit
        }
        // Given as bytes, an entry without a value or with a digit in front is refused.
        let digits: ClosedRange<UInt8> = UInt8(ascii: "0")...UInt8(ascii: "9")
        let named: [Bytes] = entries.filter {
            $0.contains(UInt8(ascii: "=")) && !digits.contains($0[0])
        }
        return .custom(named.map { $0 + [0] })
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }

    /// Calls `done` once, at the latest a few seconds after the deadline. Call this or `wait` once.
    func start(_ done: @escaping @Sendable (End) -> Void) {
        // Any thread may cancel a source.
        nonisolated(unsafe) let timer: any DispatchSourceTimer = DispatchSource.makeTimerSource(
            queue: Self.timers)
        let milliseconds = Int(min(max(deadline.wholeMilliseconds, 0), 1 << 40))
        unsafe timer.schedule(
            deadline: .now() + .milliseconds(milliseconds), repeating: .seconds(Self.graceSeconds))
        unsafe timer.setEventHandler { self.expire() }
        state.withLock {
            $0.done = { end in
                unsafe timer.cancel()
                done(end)
            }
        }
        unsafe timer.resume()
        Task(executorPreference: self) { await self.execute() }
    }

    /// Starts the program, and blocks until it has a status.
    func wait() throws(HostError) -> Int32 {
        let end: Locked<End> = Locked(.success(0))
        let hasEnded = DispatchSemaphore(value: 0)
        start { result in
            end.withLock { $0 = result }
            hasEnded.signal()
        }
        hasEnded.wait()
        return try end.withLock { $0 }.get()
    }

    /// Does nothing unless the program runs.
    func signal(_ number: Int32) {
        state.withLock { if let pid = $0.pid { kill(pid, number) } }
    }

    private func execute() async {
        var open: [FileDescriptor] = streams
        func closeStreams() {
            for stream in open { close(stream.rawValue) }
            open = []
        }
        do {
            _ = try await Subprocess.run(
                configuration,
                input: .fileDescriptor(streams[0], closeAfterSpawningProcess: false),
                output: .fileDescriptor(streams[1], closeAfterSpawningProcess: false),
                error: .fileDescriptor(streams[2], closeAfterSpawningProcess: false)
            ) { execution in
                closeStreams()
                finish(awaitExit(of: execution.processIdentifier.value))
            }
        } catch {
            closeStreams()
            let code: Int32? = (error as? SubprocessError)?.underlyingError?.rawValue
            let cause: String = code.map { errnoText($0) } ?? "\(error)"
            finish(.failure(HostError("cannot run \(name): \(cause)")))
        }
    }

    /// Blocks the run's own queue, and leaves the process to be reaped.
    private func awaitExit(of pid: pid_t) -> End {
        state.withLock { state in
            state.pid = pid
            if state.isLate { ProcessTree.kill(pid) }
        }
        var info = unsafe siginfo_t()
        var code: Int32
        repeat {
            code = unsafe waitid(P_PID, id_t(pid), &info, WEXITED | WNOWAIT) == 0 ? 0 : errno
        } while code == EINTR
        let isLate: Bool = state.withLock { state in
            state.pid = nil
            return state.isLate
        }
        guard !isLate else { return .failure(lateness) }
        guard code == 0 else {
            return .failure(HostError("cannot wait for \(name): \(errnoText(code))"))
        }
        let status: Int32 = unsafe info._sifields._sigchld.si_status
        return .success(unsafe info.si_code == CLD_EXITED ? status : 128 + status)
    }

    /// At the deadline, and again after the grace period.
    private func expire() {
        let wasLate: Bool = state.withLock { state in
            defer { state.isLate = true }
            if let pid: pid_t = state.pid { ProcessTree.kill(pid) }
            return state.isLate
        }
        if wasLate { finish(.failure(lateness)) }
    }

    private var lateness: HostError {
        let milliseconds: Int64 = deadline.wholeMilliseconds
        let time: String =
            milliseconds % 1_000 == 0 ? "\(milliseconds / 1_000) s" : "\(milliseconds) ms"
        return HostError("\(name) did not finish within \(time) and was killed")
    }

    private func finish(_ end: End) { state.withLock { $0.done.take() }?(end) }
}
