import Basics
import Dispatch
import Glibc
import Host
import Resources

/// Stops containers for a bounded time. All calls block.
///
/// Whatever is stopped is first written to a journal. A watchdog in a session of its own undoes the
/// journal when the time is up or this process ends. If both are killed, the next agent does.
package final class WriterPause {
    package enum Target {
        /// The path of `cgroup.freeze` or `freezer.state`.
        case freezer(String)
        /// The first process of a container that has no cgroup.
        case processes(Int32)

        /// Those of the processes that stop with this target.
        func members(among pids: Set<Int32>) -> Set<Int32> {
            guard !pids.isEmpty else { return [] }
            switch self {
            case .processes(let first):
                return pids.intersection(ProcessTable().members(ofContainer: first))
            case .freezer(let file):
                // The name of a container's cgroup holds its id.
                guard let cgroup = file.pathParts.dropLast().last else { return [] }
                return pids.filter {
                    (try? Files.readTextIfPresent("/proc/\($0)/cgroup"))?.contains(cgroup) == true
                }
            }
        }
    }

    package struct Expired: Error {}

    /// Takes the journal as its first argument.
    private static let undo: String = """
        [ -e "$1" ] || exit 0
        while read -r what where; do
          if [ "$what" = CONT ]; then kill -CONT "$where"; else echo "$what" >"$where"; fi
        done <"$1"
        rm -f "$1"
        """
    private static let watch: String =
        "trap '' HUP INT PIPE TERM; echo; timeout -s KILL \"$2\" cat >/dev/null\n" + undo

    private let journal: String
    private let watchdog: Int32
    private let ended = DispatchGroup()
    private let deadline: MonotonicTime
    private var stopped: [Int32] = []
    private var frozen: [String] = []

    /// Resumes what an earlier agent left stopped.
    package static func recover(journal: String) throws {
        guard try Files.isPresent(journal) else { return }
        try HostProgram.output("sh", ["-c", undo, "sh", journal])
    }

    /// Starts the watchdog and the clock, and stops nothing yet. Call `end` in any case.
    package init(journal: String, limit: Duration) throws {
        let milliseconds = UInt64(clamping: limit.wholeMilliseconds)
        _ = try HostProgram.require("timeout")
        let setsid: String = try HostProgram.require("setsid")
        let words: [String] = [
            "sh", "-c", Self.watch, "martlet-pause", journal,
            "\(milliseconds / 1000 + 1)",
        ]
        var pair: [Int32] = [-1, -1]
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard unsafe socketpair(AF_UNIX, type, 0, &pair) == 0 else {
            throw Files.failure("cannot run", "the watchdog")
        }
        (self.journal, watchdog) = (journal, pair[0])
        deadline = MonotonicTime.now().advanced(milliseconds: milliseconds)
        ended.enter()
        startThread("pause") { [ended, socket = pair[1]] in
            _ = try? HostProgram.runBlocking(
                setsid, words, on: socket, within: limit + HostProgram.shortDeadline)
            close(socket)
            ended.leave()
        }
        var greeting: UInt8 = 0
        while unsafe read(watchdog, &greeting, 1) < 0, errno == EINTR {}
        guard greeting == 0x0a else {
            end()
            throw HostError("the watchdog of the pause does not start")
        }
    }

    /// Throws once the time is up.
    package func check() throws(Expired) {
        guard MonotonicTime.now() < deadline else { throw Expired() }
    }

    /// Returns when no thread of the targets runs, nor is in the middle of a write.
    package func stop(_ targets: [Target]) throws {
        // A process may wait for another that was stopped first, as after vfork.
        var patience: UInt64 = 100
        while true {
            let retry = MonotonicTime.now().advanced(milliseconds: patience)
            while MonotonicTime.now() < retry {
                try check()
                if try targets.map(advance).allSatisfy({ $0 }) { return }
                usleep(1000)
            }
            resume()
            usleep(10_000)
            patience *= 2
        }
    }

    /// Resumes the targets and ends the watchdog.
    package func end() {
        if resume() { Files.remove(journal) }
        close(watchdog)
        ended.wait()
    }

    /// False if the watchdog should try again.
    @discardableResult
    private func resume() -> Bool {
        for pid in stopped.reversed() { kill(pid, SIGCONT) }
        stopped = []
        frozen.removeAll { (try? Self.set($0, frozen: false)) != nil }
        return frozen.isEmpty
    }

    /// Whether the target has stopped running.
    private func advance(_ target: Target) throws -> Bool {
        switch target {
        case .freezer(let file):
            if !frozen.contains(file) {
                frozen.append(file)
                try record()
            }
            try Self.set(file, frozen: true)
            let isV2: Bool = file.hasSuffix("cgroup.freeze")
            let state: String? = try Files.readTextIfPresent(
                isV2 ? Files.folder(of: file) + "/cgroup.events" : file)
            return state?.contains(isV2 ? "frozen 1" : "FROZEN") ?? true
        case .processes(let first):
            // Those that somebody else has stopped stay so.
            let running: [Int32] = try ProcessTable().members(ofContainer: first).sorted()
                .filter { try !Self.rests($0) }
            let new: [Int32] = running.filter { !stopped.contains($0) }
            stopped += new
            if !new.isEmpty { try record() }
            for pid in running { kill(pid, SIGSTOP) }
            // One that was running may have forked since the table was read.
            return try running.isEmpty
                && ProcessTable().members(ofContainer: first).allSatisfy(Self.rests)
        }
    }

    private func record() throws {
        let lines: [String] =
            stopped.reversed().map { "CONT \($0)\n" }
            + frozen.map { "\(Self.word(for: $0, frozen: false)) \($0)\n" }
        try Files.replace(journal, with: Bytes(lines.joined().utf8))
    }

    private static func word(for file: String, frozen: Bool) -> String {
        file.hasSuffix("cgroup.freeze") ? (frozen ? "1" : "0") : (frozen ? "FROZEN" : "THAWED")
    }

    /// A cgroup that is gone needs nothing.
    private static func set(_ file: String, frozen: Bool) throws {
        let descriptor: Int32 = unsafe open(file, O_WRONLY | O_CLOEXEC)
        defer { if descriptor >= 0 { close(descriptor) } }
        let text: String = word(for: file, frozen: frozen)
        if descriptor >= 0, unsafe write(descriptor, text, text.utf8.count) > 0 { return }
        guard errno == ENOENT || errno == ENODEV else { throw Files.failure("cannot write", file) }
    }

    /// Whether all threads of a process are stopped or have ended.
    private static func rests(_ pid: Int32) throws -> Bool {
        try Files.entriesIfPresent("/proc/\(pid)/task").allSatisfy { thread in
            do throws(FileError) {
                let line: Bytes = try Files.read("/proc/\(pid)/task/\(thread)/stat")
                // The state follows the command's name, which may contain anything.
                let end: Int = line.lastIndex(of: UInt8(ascii: ")")) ?? line.count
                return line.dropFirst(end + 2).first.map { "TtZX".utf8.contains($0) } ?? true
            } catch {
                guard error.code == ENOENT || error.code == ESRCH else { throw error }
                return true
            }
        }
    }
}
