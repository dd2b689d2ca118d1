import Basics
import Glibc
import Host
import Resources

/// systemd's login manager, which announces a shutdown and waits for those who hold a lock.
enum Logind {
    private static let service: String = "org.freedesktop.login1"
    /// Of several files the last by name wins, and unattended-upgrades has one.
    private static let delayFile: String = "/run/systemd/logind.conf.d/zz-martlet.conf"

    /// True from the announcement of a shutdown until it is called off.
    static func isShuttingDown() async throws -> Bool {
        try await property("PreparingForShutdown") == "true"
    }

    /// Has logind wait at least this long for a lock, until the next boot. Returns whether it does.
    static func allowDelay(_ delay: Duration) async throws -> Bool {
        let seconds = delay.wholeSeconds + 1
        func isAllowed() async throws -> Bool {
            UInt64(try await property("InhibitDelayMaxUSec")).map { $0 / 1_000_000 >= seconds }
                == true
        }
        if try await isAllowed() { return true }
        try await onThread {
            try Systemd.configure("[Login]\nInhibitDelayMaxSec=\(seconds)", at: delayFile)
            try Systemd.control(["kill", "--signal=HUP", "--kill-who=main", "systemd-logind"])
        }
        for _ in 0..<10 {
            if try await isAllowed() { return true }
            try await Task.sleep(for: .milliseconds(300))
        }
        return false
    }

    private static func property(_ name: String) async throws -> Substring {
        let arguments = ["get-property", service, "/org/freedesktop/login1", service + ".Manager"]
        let text = try await onThread { try HostProgram.output("busctl", arguments + [name]) }
        // The value's type and a space come first.
        return text.dropFirst(2).prefix { !$0.isNewline }
    }

    /// Holds a lock that delays shutdowns, until the task is cancelled or the process ends. Throws
    /// if the lock is refused or lost.
    ///
    /// - Parameter onNews: called once the lock is held, and after each announcement. Anybody can
    ///   send such a message, so only `isShuttingDown` tells what is true.
    static func holdLock(onNews: @escaping @Sendable () -> Void) async throws {
        let holder = Locked<(pid: Int32?, isReleased: Bool)>((nil, false))
        let lastLine = try await withTaskCancellationHandler {
            try await onThread {
                let (pid, output) = try startHolder()
                defer {
                    holder.withLock { $0.pid = nil }
                    kill(-pid, SIGKILL)
                    ChildExit.wait(for: pid)
                    close(output)
                }
                holder.withLock { if $0.isReleased { kill(pid, SIGKILL) } else { $0.pid = pid } }
                return drain(output, onNews)
            }
        } onCancel: {
            holder.withLock { holder in
                holder.isReleased = true
                if let pid = holder.pid { kill(pid, SIGKILL) }
            }
        }
        if !Task.isCancelled { throw HostError("systemd-inhibit has ended: \(lastLine)") }
    }

    /// The process ends with the calling thread, and its child ends with it.
    private static func startHolder() throws -> (pid: Int32, output: Int32) {
        let arguments = [
            try HostProgram.require("systemd-inhibit"), "--what=shutdown", "--mode=delay",
            "--who=Martlet", "--why=Pods need time to stop", try HostProgram.require("busctl"),
            "monitor", "--match=type='signal',sender='\(service)',member='PrepareForShutdown'",
        ]
        var ends: [Int32] = [-1, -1]
        guard unsafe pipe(&ends) == 0 else { throw Files.failure("cannot run", arguments[0]) }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        defer { close(ends[1]) }
        do {
            let pid = try ChildLaunch(daemon: arguments, isTied: true).start(output: ends[1])
            return (pid, ends[0])
        } catch {
            close(ends[0])
            throw HostError("cannot run systemd-inhibit: \(errnoText(error.code))")
        }
    }

    /// Reads to the end, and returns the last line. Blocking.
    private static func drain(_ descriptor: Int32, _ onPiece: () -> Void) -> String {
        var (buffer, tail) = (Bytes(repeating: 0, count: 4_096), Bytes())
        while true {
            let count = unsafe read(descriptor, &buffer, buffer.count)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { break }
            tail = Bytes((tail + buffer[..<count]).suffix(500))
            onPiece()
        }
        return String(decoding: tail.split(separator: 0x0a).last ?? [], as: UTF8.self)
    }
}
