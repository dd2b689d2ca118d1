import Glibc

/// How a child process ended.
package struct ChildExit: Sendable {
    private var status: Int32 = 0

    /// 0 if it exited by itself.
    package var signal: Int32 { status & 0x7f }
    /// Nil if a signal ended it.
    package var code: Int32? { signal == 0 ? (status >> 8) & 0xff : nil }

    /// Waits for the child's end, and reaps it. Blocking.
    @discardableResult
    package static func wait(for pid: Int32) -> ChildExit {
        var exit = ChildExit()
        while unsafe waitpid(pid, &exit.status, 0) < 0, errno == EINTR {}
        return exit
    }

    /// Reaps the child if it has ended; nil while it runs.
    package static func reap(_ pid: Int32) -> ChildExit? {
        var exit = ChildExit()
        guard unsafe waitpid(pid, &exit.status, WNOHANG) == pid else { return nil }
        return exit
    }
}
