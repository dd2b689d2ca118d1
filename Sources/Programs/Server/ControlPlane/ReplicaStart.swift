import Basics
import Host
import Logging
import Replica
import ReplicaCore

/// Starts a server's replica, and logs the progress of its rebuilds and catch-ups.
enum ReplicaStart {
    /// Scripts take an open port for a member that serves, so an ordinary start binds none early.
    private static let quickStart: Duration = .milliseconds(500)

    /// - Parameter whenSlow: called at most once, while the replica opens its directory. The
    ///   directory is locked by then, so an earlier process has released its ports.
    static func run(
        _ configuration: ReplicaConfiguration, log: Logger,
        whenSlow: () async throws -> Void
    ) async throws -> Replica {
        let (lines, feed) = AsyncStream.makeStream(of: String.self)
        let starting = Task {
            defer { feed.finish() }
            return try await onThread { try Replica.start(configuration) }
        }
        let sampling = Task {
            while true {
                try await Task.sleep(for: quickStart)
                if let text = configuration.progress.text { feed.yield(text) }
            }
        }
        defer { sampling.cancel() }
        var progressLog = ProgressLog(name: configuration.name, log: log)
        for await line in lines {
            if !progressLog.isBusy { try await whenSlow() }
            progressLog.note(line)
        }
        let replica: Replica = try await starting.value
        progressLog.note(nil)
        return replica
    }

    /// Runs until the task is cancelled.
    static func logCatchUps(of replica: Replica, name: String, log: Logger) async {
        var progressLog = ProgressLog(name: name, log: log)
        var wasBehind: Bool = true
        await Pulse.polls.run(everyMilliseconds: 1_000) {
            // A new member is in service once it has its snapshot, with the log still to come.
            if wasBehind { await replica.reporter.measureCatchUp() }
            progressLog.note(replica.reporter.progress)
            wasBehind = replica.reporter.problem != nil
        }
    }
}

/// A line when long work is first seen, one every five seconds, and one when it ends.
private struct ProgressLog {
    let name: String
    let log: Logger
    var lastLine: MonotonicTime?

    var isBusy: Bool { lastLine != nil }

    mutating func note(_ progress: String?) {
        guard let progress else {
            if isBusy { log.info("\(name) is no longer rebuilding or catching up") }
            lastLine = nil
            return
        }
        if let lastLine, MonotonicTime.now().milliseconds(since: lastLine) < 5_000 { return }
        lastLine = .now()
        log.info("\(name) is \(progress)")
    }
}
