import ArgumentParser
import Basics
import Glibc
import ReplicaCore
import Simulator

/// The files of `--report`, `--history` and `--json`. They are opened before the campaign, so that
/// a bad path costs no run, and keep their old contents until there are new ones.
struct SeedFiles {
    private struct Output {
        let path: String
        let descriptor: Int32
        var status: stat = stat()

        init(_ path: String) throws {
            self.path = path
            descriptor =
                path == "-"
                ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3)
                : unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o666)
            guard descriptor >= 0, unsafe fstat(descriptor, &status) == 0 else {
                throw ValidationError("cannot \(FileSystem.failure("write", path))")
            }
        }

        func isSame(as other: stat) -> Bool {
            (status.st_dev, status.st_ino) == (other.st_dev, other.st_ino)
        }

        func write(_ bytes: Bytes) throws(ReplicaFailure) {
            guard path == "-" || status.st_mode & S_IFMT != S_IFREG || ftruncate(descriptor, 0) == 0
            else {
                throw FileSystem.failure("write", path)
            }
            try FileSystem.write(bytes, to: descriptor, path)
        }
    }

    private let report: Output?
    private let history: Output?
    private let json: Output?

    init(report: String?, history: String?, json: Bool) throws {
        self.report = try report.map(Output.init)
        self.history = try history.map(Output.init)
        self.json = json ? try Output("-") : nil
        let given: [(flag: String, file: Output)] = [
            ("--report", self.report), ("--history", self.history), ("--json", self.json),
        ].compactMap { flag, file in file.map { (flag, $0) } }
        for (place, one) in given.enumerated() {
            for other in given[(place + 1)...] where one.file.isSame(as: other.file.status) {
                throw ValidationError("\(one.flag) and \(other.flag) name the same file")
            }
        }
        var own = stat()
        guard unsafe fstat(STDOUT_FILENO, &own) == 0 else { return }
        // A file that goes to standard output has it for itself.
        if given.contains(where: { $0.file.isSame(as: own) }) { dup2(STDERR_FILENO, STDOUT_FILENO) }
    }

    /// Prints the verdict, and returns the exit code.
    func conclude(_ verdict: Verdict, hasWrittenAll: Bool = true) -> Int32 {
        var verdict: Verdict = verdict
        if verdict.code == 0, !hasWrittenAll { verdict.code = ExitCode.unwritten.rawValue }
        print(verdict.text)
        do { try json?.write(verdict.json) } catch {
            RaftFuzz.complain("Error: \(error)")
            if verdict.code == 0 { return ExitCode.unwritten.rawValue }
        }
        return verdict.code
    }

    /// Writes a report that is not of a seed, if one was asked for.
    func write(page: () -> Bytes) throws(ReplicaFailure) {
        guard let report else { return }
        try report.write(page())
        print("wrote the report to \(report.path)")
    }

    /// Runs the seed again in this process. One that crashes is stopped just before it does.
    func write(seed: UInt64, _ settings: Worker.Settings, crashes: Bool) throws(ReplicaFailure) {
        guard report != nil || history != nil else { return }
        var options: Simulation.Options = settings.options(seed: seed)
        defer { ScratchDirectory.remove(options.scratchDirectory) }
        if crashes { options.crashStep = try lastTracedStep(seed, settings) }
        let recording = Recording(options)
        if let report {
            try report.write(recording.page(command: settings.command(seed: seed)))
            print("wrote the report of seed \(seed) to \(report.path)")
        }
        if let history {
            try history.write(recording.history)
            print("wrote the history of seed \(seed) to \(history.path)")
        }
    }

    /// Returns nil if the seed does not crash again, as when its worker had been killed.
    private func lastTracedStep(
        _ seed: UInt64, _ settings: Worker.Settings
    ) throws(ReplicaFailure) -> Int? {
        let arguments: [String] = settings.arguments + ["--trace"]
        guard let worker = WorkerProcess(first: seed, count: 1, arguments: arguments, echoes: false)
        else { throw FileSystem.failure("start", "a worker process") }
        while worker.read() {}
        return worker.wait() == ExitCode.crash.rawValue ? worker.lastStep : nil
    }
}
