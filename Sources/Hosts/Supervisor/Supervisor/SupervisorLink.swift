package import Basics
import Glibc
import Host
package import Stalls

/// The child's end of the socket to the supervisor, descriptor 3 of a supervised process.
package struct SupervisorLink: Sendable {
    package static let descriptor: Int32 = 3

    /// Nil when the process was started by hand.
    package init?(isRequired: Bool = false) {
        var type: Int32 = 0
        var size = socklen_t(MemoryLayout<Int32>.size)
        let found = unsafe getsockopt(Self.descriptor, SOL_SOCKET, SO_TYPE, &type, &size) == 0
        guard found, unsafe isRequired || getenv("MARTLET_UNSUPERVISED") == nil else { return nil }
        _ = fcntl(Self.descriptor, F_SETFD, FD_CLOEXEC)
    }

    /// What a child says of itself, one line each.
    package enum Report: Equatable {
        case ready
        /// It runs, but its directory was lost: it waits to be rebuilt.
        case empty
        /// It runs, but what it needs is not there.
        case waiting(String)
        /// Follows `waiting` if the cause is a container runtime that starts no sandbox.
        case noSandbox
        /// A line for the user, such as that a feature is off.
        case notice(String)
        /// It ends, and why. The log file says so too, but may lie on the very disk that is full.
        case failed(String)
        /// Its progress counters.
        case progress(ProgressReport)
        /// It has done to its connections what the supervisor has ordered.
        case connectivity(Connectivity)

        init?(line: Substring) {
            let word: Substring = line.prefix { $0 != " " }
            let rest: Substring = line.dropFirst(word.count + 1)
            switch (word, hasText: word != line) {
            case ("ready", false): self = .ready
            case ("empty", false): self = .empty
            case ("no-sandbox", false): self = .noSandbox
            case ("waiting", true): self = .waiting(String(rest))
            case ("failed", true): self = .failed(String(rest))
            case ("notice", true): self = .notice(String(rest))
            case ("progress", true): self = .progress(ProgressReport(line: rest))
            case ("connectivity", true):
                guard let state = Connectivity(rawValue: String(rest)) else { return nil }
                self = .connectivity(state)
            default: return nil
            }
        }

        var line: String {
            switch self {
            case .ready: "ready"
            case .empty: "empty"
            case .progress(let report): "progress " + report.line
            case .connectivity(let state): "connectivity " + state.rawValue
            case .noSandbox: "no-sandbox"
            case .waiting(let reason): "waiting " + Self.oneLine(reason)
            case .notice(let text): "notice " + Self.oneLine(text)
            case .failed(let reason): "failed " + Self.oneLine(reason)
            }
        }

        private static func oneLine(_ text: String) -> String {
            String(text.prefix(1_000)).split(separator: "\n").joined(separator: "; ")
        }
    }

    /// What a supervisor asks of its child, one byte each.
    enum Order {
        case drain
        case connect(Connectivity)

        init?(byte: UInt8) {
            let all: [Order] = [.drain] + Connectivity.allCases.map(Order.connect)
            guard let found: Order = all.first(where: { $0.byte == byte }) else { return nil }
            self = found
        }

        private var byte: UInt8 {
            switch self {
            case .drain: UInt8(ascii: "d")
            case .connect(.healthy): UInt8(ascii: "h")
            case .connect(.isolated): UInt8(ascii: "i")
            case .connect(.delayed): UInt8(ascii: "l")
            }
        }

        /// Writes it to the supervisor's end of a link, without waiting.
        func send(on link: Int32) {
            var byte: UInt8 = byte
            _ = unsafe Glibc.send(link, &byte, 1, Int32(MSG_NOSIGNAL) | Int32(MSG_DONTWAIT))
        }
    }

    package func send(_ report: Report) {
        let line = Bytes((report.line + "\n").utf8)
        _ = unsafe Glibc.send(Self.descriptor, line, line.count, Int32(MSG_NOSIGNAL))
    }

    /// Reports this process's progress from now on, so that it is replaced if it stalls.
    package func reportProgress(from time: MonotonicTime = .now()) {
        Pulse.deadlines.schedule(at: time) {
            // A supervisor that does not read must block neither this thread nor other reports.
            var socket = pollfd(fd: Self.descriptor, events: Int16(POLLOUT), revents: 0)
            if unsafe poll(&socket, 1, 0) == 1 { send(.progress(.current)) }
            reportProgress(from: Pulse.beat(ofMilliseconds: ChildWatchdog.intervalMilliseconds))
        }
    }

    /// Calls `action` once the supervisor is gone, on a thread of its own.
    package func whenSupervisorEnds(_ action: @escaping @Sendable () -> Void) {
        listen(whenAskedToDrain: {}, whenAskedToConnect: { _ in }, whenSupervisorEnds: action)
    }

    /// As `whenSupervisorEnds`, and also hears the supervisor's orders. Those that wait already
    /// are carried out before this returns, so a process with a fault has it from its start.
    package func listen(
        whenAskedToDrain drain: @escaping @Sendable () -> Void,
        whenAskedToConnect connect: @escaping @Sendable (Connectivity) -> Void,
        whenSupervisorEnds action: @escaping @Sendable () -> Void
    ) {
        @Sendable func takeOrders(flags: Int32) {
            var byte: UInt8 = 0
            while true {
                let count: Int = unsafe recv(Self.descriptor, &byte, 1, flags)
                if count == 0 || (count < 0 && errno != EINTR) { return }
                guard count == 1, let order = Order(byte: byte) else { continue }
                switch order {
                case .drain: drain()
                case .connect(let connectivity): connect(connectivity)
                }
            }
        }
        takeOrders(flags: Int32(MSG_DONTWAIT))
        startThread("supervisor") {
            takeOrders(flags: 0)
            action()
        }
    }
}
