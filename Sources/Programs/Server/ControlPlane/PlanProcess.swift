import Basics
import Documents
import Glibc
import History
import Host
import Objects
import Planning
import Scheduler
import Settings
import Supervisor

/// Runs each plan in a child of the server, so that neither its memory nor its crash reaches it.
package enum PlanProcess {
    package static let name: String = "plan-worker"
    private static let concurrentMax: Int = 2
    /// Ends a child that is stuck in one step, and so cannot stop at its own budget.
    private static let secondsMax: UInt32 = UInt32(Rehearsal.realSecondsMax) + 10

    /// The server's side.
    static func planner(serviceRange: String, _ kubernetes: KubernetesOptions) -> Planner {
        let running: Locked<Int> = Locked(0)
        let arguments: [String] =
            [name, "--service-cidr", serviceRange]
            + (kubernetes.schedulerFile.map { ["--scheduler-file", $0] } ?? [])
            + (kubernetes.isEnabled(.localStorage) ? ["--local-storage"] : [])
        return { question async throws(APIError) in
            let count: Int = running.withLock { count in
                count += 1
                return count
            }
            defer { running.withLock { $0 -= 1 } }
            guard count <= concurrentMax else {
                throw .tooManyRequests("\(concurrentMax) plans are running; try again")
            }
            let input: Bytes = try await question()
            let ended: Subprocess.Result
            do {
                ended = try await Subprocess.run("/proc/self/exe", arguments, input: input)
            } catch { throw .internalError("cannot start the plan: \(error)") }
            if ended.status == 0, let report = try? JSON.parse(ended.output) { return report }
            if ended.status == 128 + SIGALRM {
                throw .timeout("the plan was stopped after \(secondsMax) seconds")
            }
            let cause: Substring = ended.errorText.prefix { $0 != "\n" }.prefix(300)
            throw .internalError("the plan ended with status \(ended.status): \(cause)")
        }
    }

    /// The child's side: reads a question from standard input, and prints the report.
    package static func run(serviceRange: String, schedulerFile: String?, hasLocalStorage: Bool)
        async throws
    {
        alarm(secondsMax)
        _ = nice(10)
        // When memory runs out, the kernel should end this process first.
        try? Files.write(Bytes("1000".utf8), to: "/proc/self/oom_score_adj")
        var settings = Rehearsal.Settings()
        (settings.serviceRange, settings.providesLocalStorage) = (serviceRange, hasLocalStorage)
        if let schedulerFile {
            settings.scheduler = try SchedulerConfiguration(file: schedulerFile)
        }
        let question = try PlanQuestion(try Files.read("/proc/self/fd/0", bytesMax: .max))
        let rehearsal = try Rehearsal(question, settings)
        say(try await rehearsal.run().description)
        // Releasing the copy object by object would only take time.
        fflush(nil)
        _exit(0)
    }
}
