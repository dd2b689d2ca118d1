import Basics
import ClusterSettings
package import Configuration
import Destinations
import Glibc
import Host
import HostFiles
package import HostPlan
import Supervisor

extension Launcher {
    package enum Outcome: Sendable, Equatable {
        case started
        /// The cluster was running, and is now as the specification asks.
        case converged
        /// The supervisor has ended, and its error has been printed.
        case failed(exitCode: Int32)
    }

    /// Makes a local cluster run in the background as specified, and blocks until it is ready.
    /// Throws the cause if it does not become ready, or runs with settings that cannot change.
    ///
    /// - Parameter show: gets each line of the supervisor's output that is no error.
    package func start(show: (String) -> Void = { say($0) }) throws -> Outcome {
        // Starts take turns. Without this lock, the supervisor's still keeps out a second.
        let turnPath: String = directory.path + "/start.lock"
        let turn: DirectoryLock? = try? DirectoryLock(path: turnPath, waitingMilliseconds: 600_000)
        defer {
            Files.remove(turnPath)
            turn?.release()
        }
        while let running = RunningSupervisor(lockPath: directory.lockPath) {
            if try converge(running) { return .converged }
        }
        return try startInBackground(show: show)
    }

    /// Takes the kubeconfig out of a ready line's next step. Any other line stays as it is.
    package static func withPlainKubectl(_ line: String) -> String {
        guard line.hasPrefix("ready: "), line.hasSuffix(" get nodes"),
            let next: Range<String.Index> = line.firstRange(of: "; next: ")
        else { return line }
        return line[..<next.upperBound] + "kubectl get nodes"
    }

    private func startInBackground(show: (String) -> Void) throws -> Outcome {
        try Files.ensureDirectory(directory.path, mode: 0o700)
        // The new supervisor may get the id of one that was killed.
        Files.remove(directory.runRecordPath)
        var child = try BackgroundProcess(
            supervisorArguments, variables: [try specification.handOver()],
            logPath: directory.path + "/up.log")
        let unrecorded = Obstacle(
            "supervisor", .waiting, "the supervisor has not written \(directory.runRecordPath)")
        var patience = StartPatience()
        while true {
            let record: RunRecord? = try record(of: child.pid)
            if let exit = ChildExit.reap(child.pid) {
                try child.showOutput(with: show)
                guard let code = exit.code else {
                    throw HostError("the supervisor was killed by signal \(exit.signal)")
                }
                return .failed(exitCode: max(1, code))
            }
            try child.showOutput(upTo: record?.outputBytes, with: show)
            if let record, record.isReady {
                guard record.isConverged else {
                    let rest: String =
                        record.hasSavedFlags
                        ? "a step of its start has failed" : "its flags are not saved"
                    throw HostError(
                        "the cluster runs, but \(rest); remove the cause, and run the same command"
                            + " again")
                }
                return .started
            }
            if let cause = patience.overdue(among: record?.obstacles ?? [unrecorded], now: .now()) {
                guard cause.kind.endsCluster else { throw Self.notReady(cause) }
                child.stop()
                throw HostError(cause.text)
            }
            usleep(20_000)
        }
    }

    /// False if the supervisor ends before the cluster is ready.
    private func converge(_ running: RunningSupervisor) throws -> Bool {
        guard Files.exists(directory.lockPath) else {
            throw HostError(
                "\(alreadyRunning), but its folder is gone; run `martlet stop` first")
        }
        var record: RunRecord? = try self.record(of: running.pid)
        var patience = StartPatience()
        if let first: Obstacle = record?.obstacles.first {
            say("waiting for the cluster: \(first.text)", to: STDERR_FILENO)
        }
        while let last = record, !last.isReady || !last.obstacles.isEmpty {
            if let cause = patience.overdue(among: last.obstacles, now: .now()) {
                throw Self.notReady(cause)
            }
            usleep(100_000)
            // A supervisor that stops removes its record before it releases the lock.
            let isStopping: Bool = last.obstacles.contains { $0.kind == .stopping }
            if !isStopping { record = try self.record(of: running.pid) }
            guard record != nil, RunningSupervisor(lockPath: directory.lockPath)?.pid == running.pid
            else { return false }
        }
        let stored: HostSpecification = try converge(from: record)
        say("\(alreadyRunning) (process \(running.pid))")
        noteWhatWaitsForRestart(stored.remembered, isRecorded: record != nil)
        noteOtherBuild(in: running)
        return true
    }

    /// The link leads to the file that a process runs, even if that has been replaced since.
    private func noteOtherBuild(in running: RunningSupervisor) {
        guard let theirs: [UInt64] = Files.identity("/proc/\(running.pid)/exe"),
            theirs != Files.identity("/proc/self/exe")
        else { return }
        let stop: String = Hints.current.martlet("stop")
        say(
            "note: the cluster still runs another build of martlet; for this one, run `\(stop)`"
                + " and start it again", to: STDERR_FILENO)
    }

    /// Brings a cluster that is running and ready to the specification, and returns what its
    /// directory held. Throws if that needs a restart, or if a step fails.
    @discardableResult
    package func converge(from record: RunRecord?) throws -> HostSpecification {
        let checksums: [String: UInt32] = specification.fileChecksums()
        let stored: HostSpecification = try storedSpecification()
        switch StartDecision(
            wanted: specification, record: record, stored: stored, checksums: checksums)
        {
        case .needsRestart(let names):
            throw HostError(
                "\(alreadyRunning), and a change of \(Self.list(names)) needs a restart; run"
                    + " `martlet stop` first")
        case .apply(let names):
            if let record { try apply(over: record) }
            if !names.isEmpty { say("applied the change of \(Self.list(names))") }
        case .leave: break
        }
        return stored
    }

    private var alreadyRunning: String { "the cluster in \(directory.path) is already running" }

    /// The specification with the values that the directory holds. It lacks the backup flags if
    /// they ask for other values.
    private func storedSpecification() throws -> HostSpecification {
        let files: StoredHost = directory.load()
        var stored: HostSpecification = try specification.asStored(files)
        let (asked, kept) = (try specification.options.backups.values(), try files.backups.values)
        if asked.settings.contains(where: { asked.text($0) != kept.text($0) }) {
            stored.options.backups = BackupSettings.Request()
        }
        return stored
    }

    private func apply(over old: RunRecord) throws {
        var (record, wanted): (RunRecord, HostSpecification) = (old, specification)
        wanted.remembered.environment = old.specification.remembered.environment
        record.isConverged = false
        try directory.save(record)
        let layout: ClusterLayout = try directory.load().layout
        let plans: [HostPlan] = [.whenServing(wanted, layout), .whenReady(wanted, layout)]
        let failures: [HostPlan.Failure] = plans.flatMap {
            $0.run(PlanExecutor(wanted: wanted, machine: machine).perform)
        }
        record.conclude(wanted, failures: failures)
        try directory.save(record)
        guard failures.isEmpty else {
            throw HostError(failures.map(\.description).joined(separator: "; "))
        }
    }

    /// Shells differ in their variables, so other ones are no reason to fail.
    private func noteWhatWaitsForRestart(_ last: RememberedFlags, isRecorded: Bool) {
        let (old, new) = (last.environment.values, specification.remembered.environment.values)
        var names: [String] = Set(old.keys).union(new.keys)
            .filter { $0 != "PATH" && old[$0] != new[$0] }.sorted()
        if !isRecorded, last.flags.contains(where: { $0.name == "config" }) {
            names.append("the file of --config")
        }
        guard !names.isEmpty, !directory.isJoinedHost else { return }
        say("note: a change of \(names.joined(separator: ", ")) needs a restart", to: STDERR_FILENO)
    }

    private func record(of holder: Int32) throws -> RunRecord? {
        let found: RunRecord? = try directory.runRecord.advising("run `martlet stop` first").get()
        return found?.holder == holder ? found : nil
    }

    private static func notReady(_ cause: Obstacle) -> HostError {
        HostError("the cluster runs, but is not ready: \(cause.text); `martlet stop` stops it")
    }

    private static func list(_ flags: [String]) -> String {
        let ofKindFile: [String: String] = [
            "kind-label": "the nodes' labels", "kind-mount": "the nodes' extraMounts",
        ]
        return flags.map { ofKindFile[$0] ?? "--" + $0 }.joined(separator: ", ")
    }
}
