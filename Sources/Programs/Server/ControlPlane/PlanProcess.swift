import Admission
import Basics
import Documents
import Glibc
import History
import Host
import HostFiles
import Objects
import Planning
import Scheduler
import Supervisor

/// Runs each plan in a child of the server, so that neither its memory nor its crash reaches it.
package enum PlanProcess {
    package static let name: String = "plan-worker"
    /// A child may hold this much, and so many times the size of its copy of the cluster.
    private static let memory: (bytes: Int, perByte: Int) = (768 << 20, 24)
    /// Ends a child that is stuck in one step, and so cannot stop at its own budget.
    private static let secondsMax: UInt32 = UInt32(Rehearsal.realSecondsMax) + 10

    /// The server's side.
    static func planner(
        serviceRange: String, _ admission: AdmissionSettings, _ kubernetes: KubernetesOptions
    ) -> Planner {
        let slots = PlanSlots()
        let arguments: [String] =
            [name, "--service-cidr", serviceRange, AdmissionSettings.flag, admission.argument]
            + (kubernetes.schedulerFile.map { ["--scheduler-file", $0] } ?? [])
            + (kubernetes.isEnabled(.localStorage) ? ["--local-storage"] : [])
        return { tenant, question async throws(APIError) in
            try await slots.acquire(for: tenant)
            defer { slots.release(for: tenant) }
            let input: Bytes = try await question()
            let ended: HostProgram.Result
            do {
                ended = try await HostProgram.run(
                    "/proc/self/exe", arguments, input: input,
                    within: .seconds(secondsMax + 10))
            } catch { throw .internalError("cannot run the plan: \(error)") }
            if ended.status == 0, let report = try? JSON.parse(ended.output) { return report }
            if ended.status == 128 + SIGALRM {
                throw .timeout("the plan was stopped after \(secondsMax) seconds")
            }
            let cause: Substring = ended.errorText.prefix { $0 != "\n" }.prefix(300)
            throw .internalError("the plan ended with status \(ended.status): \(cause)")
        }
    }

    /// The child's side: reads a question from standard input, and returns the report.
    package static func run(
        serviceRange: String, admission: String?, schedulerFile: String?, hasLocalStorage: Bool
    ) async throws -> String {
        alarm(secondsMax)
        _ = nice(10)
        // When memory runs out, the kernel should end this process first.
        try? Files.write(Bytes("1000".utf8), to: "/proc/self/oom_score_adj")
        var settings = Rehearsal.Settings()
        (settings.serviceRange, settings.providesLocalStorage) = (serviceRange, hasLocalStorage)
        settings.admission = try AdmissionSettings(argument: admission)
        if let schedulerFile {
            settings.scheduler = try SchedulerConfiguration(file: schedulerFile)
        }
        let question = try PlanQuestion(try Files.read("/proc/self/fd/0", bytesMax: .max))
        let share: Int = question.objects.reduce(memory.bytes) {
            $0 + memory.perByte * $1.value.count
        }
        settings.isOutOfMemory = { residentBytes() > share }
        return try await Rehearsal(question, settings).run().description
    }

    /// Zero where the kernel does not tell.
    private static func residentBytes() -> Int {
        let text: String = (try? Files.readTextIfPresent("/proc/self/statm")) ?? ""
        let pages: Int? = text.split(separator: " ").dropFirst().first.flatMap { Int($0) }
        return (pages ?? 0) * Int(getpagesize())
    }
}
