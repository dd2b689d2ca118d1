import Backup
import Basics
import CMartlet
import Glibc
import Host
import ResticRepair

/// Runs restic, 0.14 or later, on one repository. All calls block, and come one at a time.
package final class Restic: Sendable {
    /// For a transfer that stalls. Newer releases of restic retry a request for 15 minutes.
    static let transferPatience: Duration = .seconds(20 * 60)
    static let deadline: Duration = .seconds(7 * 24 * 3_600)

    /// An absolute path, `s3:URL` or `rclone:REMOTE:PATH`.
    package let location: String
    let password: String
    private let workFolder: String?
    private let state: Locked<(running: ProgramPipe?, isCancelled: Bool)> = Locked((nil, false))

    /// - Parameter workFolder: for restic's cache and temporary files. Nil uses no cache.
    package init(_ location: String, password: String, workFolder: String? = nil) {
        (self.location, self.password, self.workFolder) = (location, password, workFolder)
    }

    var isFolder: Bool { location.hasPrefix("/") }
    /// rclone's `REMOTE:PATH`, if restic reaches the repository through that program.
    var remote: String? { location.hasPrefix("rclone:") ? String(location.dropFirst(7)) : nil }

    /// Interrupts the current call and fails all later ones. It does not block.
    func cancel() {
        state.withLock { state in
            state.isCancelled = true
            state.running?.interrupt()
        }
    }

    func checkCancellation() throws {
        if state.withLock({ $0.isCancelled }) { throw CancellationError() }
    }

    /// Makes this the program that `cancel` interrupts.
    func interruptOnCancellation(_ pipe: ProgramPipe) { state.withLock { $0.running = pipe } }

    /// The copy of a file in restic's cache, which holds snapshots, indexes and packs of trees.
    func cached(_ file: RepositoryFile) -> Bytes? {
        guard let cache = workFolder.map({ $0 + "/cache" }) else { return nil }
        let path: String = "\(file.folder.rawValue)/\(file.id.prefix(2))/\(file.id)"
        return (try? Files.directories(in: cache))?.compactMap {
            try? Files.load("\(cache)/\($0)/\(path)")
        }.first
    }

    /// Returns the output and the warnings of a command that has succeeded.
    @discardableResult
    func run(_ arguments: [String], input: Bytes = [], patience: Duration = deadline) throws
        -> HostProgram.Result
    {
        try running(arguments, .fromProgram(input: input), patience) { pipe in
            var output: Bytes = []
            do { while let piece = try pipe.read() { output += piece } } catch {
                pipe.abandon()
                // A process that waits for a dead mount does not end, even after SIGKILL.
                guard !isFolder else { throw error }
                throw RepositoryError(location, silentAfter: try pipe.finish().errorText)
            }
            var result = try finish(pipe)
            result.output = output
            return result
        }
    }

    /// As `run`, for a first command that takes no lock and can be repeated.
    ///
    /// restic 0.18 retries for 15 minutes even if the bucket is missing or the keys are wrong. So a
    /// silent run is ended early to see its warnings, and repeated unless they name such a cause.
    /// If the second run fails with warnings too, they are the error.
    @discardableResult
    func ask(_ arguments: [String], patience: Duration = .seconds(180)) throws -> HostProgram.Result
    {
        for short in [Duration.seconds(4), .seconds(20)] where !isFolder && short < patience {
            do { return try run(arguments, patience: short) } catch let error as RepositoryError
                where error.cause == .silent
            {
                if short > .seconds(4), !error.errorText.isEmpty { throw error }
            }
        }
        return try run(arguments, patience: patience)
    }

    /// Gives `body` the output. Its source ends with nil only if restic has succeeded.
    func read(_ arguments: [String], _ body: (@escaping BackupFile.Source) throws -> Void) throws {
        try running(arguments, .fromProgram(input: []), Self.transferPatience) { pipe in
            try body { [self] in
                if let piece = try pipe.read() { return piece }
                _ = try finish(pipe)
                return nil
            }
        }
    }

    /// Feeds restic the source. If that throws, restic is interrupted.
    func write(_ arguments: [String], from source: BackupFile.Source) throws {
        try running(arguments, .toProgram, Self.transferPatience) { pipe in
            while let piece = try source() {
                if try pipe.write(piece) { continue }
                _ = try finish(pipe)
                throw HostError("restic has not read all of its input")
            }
            _ = try finish(pipe)
        }
    }

    private func finish(_ pipe: ProgramPipe) throws -> HostProgram.Result {
        let result = try pipe.finish()
        guard result.status != 0 else { return result }
        throw RepositoryError(location, status: result.status, errorText: result.errorText)
    }

    private func running<Value>(
        _ arguments: [String], _ direction: ProgramPipe.Direction, _ patience: Duration,
        _ body: (ProgramPipe) throws -> Value
    ) throws -> Value {
        try checkCancellation()
        // The password appears in no argument or environment.
        let secret = martlet_memory_file()
        guard secret >= 0 else { throw Files.failure("cannot run", "restic") }
        defer { close(secret) }
        guard unsafe Glibc.write(secret, password, password.utf8.count) == password.utf8.count
        else { throw Files.failure("cannot run", "restic") }
        let process = Files.resolved("/proc/self") ?? "/proc/\(getpid())"
        var words: [String] = ResticEnvironment.current.keys
            .filter { ResticEnvironment.hides($0, from: arguments.first, on: location) }.map {
                "--unset=\($0)"
            }
        if remote != nil { words += ResticEnvironment.forRclone }
        if let workFolder { words.append("TMPDIR=\(workFolder)/scratch") }
        words += [
            try HostProgram.require("restic"), "--repo=\(location)", "--quiet",
            "--password-file=\(process)/fd/\(secret)",
            workFolder.map { "--cache-dir=\($0)/cache" } ?? "--no-cache",
        ]
        let pipe = try ProgramPipe(
            "env", words + arguments, named: "the repository \(location)", direction,
            patience: patience, within: Self.deadline)
        defer { pipe.abandon() }
        interruptOnCancellation(pipe)
        return try body(pipe)
    }

    /// Whether two locations name one repository.
    package static func isSame(_ location: String, _ other: String) -> Bool {
        Files.resolved(location) ?? location == Files.resolved(other) ?? other
    }
}
