package import Basics
import Dispatch
import Documents
import Host

/// Copies the logs of a supervisor's children to systemd's journal.
///
/// It reads their files, so it also gets what a process prints as it crashes, and a slow journal
/// delays no child. It has its own thread, because the supervisor must outlast a disk that hangs.
package final class JournalRelay: Sendable {
    private static let pauseMilliseconds: Int = 500
    private static let finishSeconds: Int = 2
    /// Syslog's priorities, by the name of a log level.
    private static let priorities: [String: Int] = [
        "critical": 2, "error": 3, "warning": 4, "notice": 5, "debug": 7, "trace": 7,
    ]
    private static let usualPriority: Int = 6

    private struct Source {
        let reader: LogReader
        var isFailing: Bool = false
    }

    /// By the child's name.
    private let sources: Locked<[String: Source]> = Locked([:])
    private let finishing = DispatchSemaphore(value: 0)
    private let finished = DispatchSemaphore(value: 0)

    /// Nil unless this process logs to the journal.
    package init?() {
        guard ProcessLog.isJournal else { return nil }
        startThread("journal") { self.run() }
    }

    /// Relays what these children log from now on. Call it before they start. Blocking.
    package func follow(_ children: [ChildProcess]) {
        for child in children {
            let (name, path): (String, String) = (child.name, child.logPath)
            sources.withLock { sources in
                guard sources[name] == nil else { return }
                sources[name] = Source(reader: LogReader(path: path, skipsPresentLines: true))
            }
        }
    }

    /// Relays the last lines, unless the journal or the disk hangs. Blocking.
    package func finish() {
        finishing.signal()
        _ = finished.wait(timeout: .now() + .seconds(Self.finishSeconds))
    }

    /// A line of a log as the journal takes it: after its priority, and with its component.
    package static func entry(_ line: String, of component: String) -> Bytes {
        if var record: JSON = try? JSON.parse(Bytes(line.utf8)),
            let level: String = record["level"]?.stringValue
        {
            record["component"] = .string(component)
            return Bytes("<\(priorities[level] ?? usualPriority)>".utf8) + record.bytes() + [0x0a]
        }
        // The level follows the time, except in the error that ends a process.
        let level: Substring? = line.split(separator: " ", maxSplits: 2).prefix(2)
            .first { $0.hasSuffix(":") }?.dropLast()
        let priority: Int = level.flatMap { priorities[String($0)] } ?? usualPriority
        return Bytes("<\(priority)>\(component): \(line)\n".utf8)
    }

    private func run() {
        var isLast: Bool = false
        while !isLast {
            let next: DispatchTime = .now() + .milliseconds(Self.pauseMilliseconds)
            isLast = finishing.wait(timeout: next) == .success
            for (component, line) in newLines(withUnfinished: isLast) {
                ProcessLog.relay(Self.entry(line, of: component))
            }
        }
        finished.signal()
    }

    private func newLines(withUnfinished: Bool) -> [(component: String, line: String)] {
        sources.withLock { sources in
            var found: [(component: String, line: String)] = []
            for (name, source) in sources.sorted(by: { $0.key < $1.key }) {
                do {
                    let lines: [String] = try source.reader.newLines(withUnfinished: withUnfinished)
                    found += lines.map { (name, $0) }
                    sources[name]?.isFailing = false
                } catch {
                    if !source.isFailing { found.append((name, "warning: \(error)")) }
                    sources[name]?.isFailing = true
                }
            }
            return found
        }
    }
}
