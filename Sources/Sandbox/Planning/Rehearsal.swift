package import Basics
package import Documents
package import History
import Kinds
import Objects
import Rewinding
package import Scheduler

/// Tells what a change does to a cluster: the difference between a trial with it and one without.
/// See docs/reference/history.md.
package struct Rehearsal {
    package struct Settings {
        /// What the clocks of the copy show at first.
        package var start: WallTime = .now()
        package var serviceRange: String?
        package var scheduler: SchedulerConfiguration = SchedulerConfiguration()
        package var providesLocalStorage: Bool = true
        package var writesMax: Int = 100_000
        /// Asked now and then; true stops the trial.
        package var isOutOfMemory: () -> Bool = { false }

        package init() {}
    }

    package static let realSecondsMax: UInt64 = 40
    private static let assumptions: [JSON] = [
        "containers that start become ready and keep running; running pods stay as they are",
        "operators, autoscalers, CronJobs, CSI drivers and scheduler extenders do not run",
        "admission webhooks see only the manifests, as a dry run",
        "where the scheduler has a free choice, it may choose another node",
    ]

    private let question: PlanQuestion
    private let settings: Settings
    private let deadline: MonotonicTime = .now().advanced(milliseconds: realSecondsMax * 1_000)

    package init(_ question: PlanQuestion, _ settings: Settings = Settings()) {
        self.question = question
        self.settings = settings
    }

    /// The report, before it is cut down to what the user may read.
    package func run() async throws -> JSON {
        var reach = Reach(question)
        var result: Trial.Result = try await trial(question, reach)
        if result.leavesReach {
            reach = .everything
            result = try await trial(question, reach)
        }
        let own: Set<[String]> = Set(
            (question.changes + question.deletions).compactMap { ObjectName(key: $0.key) }
                .map { [$0.kind.qualifiedPlural, $0.namespace, $0.name] })
        let isInDoubt: Bool =
            result.unfinished != nil || !result.outages.isEmpty
            || result.items.contains { !own.contains(Self.place($0)) && mayHaveOtherCause($0) }
        if isInDoubt, !result.isCutShort {
            var plain = PlanQuestion()
            plain.objects = question.objects
            let baseline: Trial.Result = try await trial(plain, reach)
            if !baseline.isCutShort { Self.subtract(baseline, from: &result, keeping: own) }
        }
        let notes: [JSON] =
            result.unfinished.map { [.string("the cluster was still changing after \($0)")] } ?? []
        var report: JSON = result.leftovers
        report["quiet"] = .bool(result.unfinished == nil)
        report["seconds"] = .integer(result.seconds)
        report["items"] = .array(result.items)
        report["warnings"] = .array(result.warnings + result.outages)
        report["assumptions"] = .array(Self.assumptions)
        report["notes"] = .array(notes)
        return report
    }

    private func trial(_ question: PlanQuestion, _ reach: Reach) async throws -> Trial.Result {
        try await Trial(question, reach, settings, deadline: deadline).run()
    }

    private static func place(_ item: JSON) -> [String] {
        ["resource", "namespace", "name"].map { item[$0]?.stringValue ?? "" }
    }

    /// False if all that happens to the item is plainly the work of a drain or a lost node.
    private func mayHaveOtherCause(_ item: JSON) -> Bool {
        let nodes: [String] = question.drained + question.lost
        return item["settles"] != true
            || (item["pods"]?.elements ?? []).contains {
                $0["already"] == nil && !nodes.contains($0["from"]?.stringValue ?? "")
            }
    }

    /// Drops what happens without the change too, and the problems that a workload has anyway.
    /// Everything that happens to the `own` objects is attributed to the change.
    private static func subtract(
        _ baseline: Trial.Result, from result: inout Trial.Result, keeping own: Set<[String]>
    ) {
        // Pods' names and nodes are left to chance.
        func counts(_ item: JSON) -> [String: Int] {
            var counts: [String: Int] = [:]
            for pod in item["pods"]?.elements ?? [] {
                counts[pod["effect"]?.stringValue ?? "", default: 0] += 1
            }
            if item["blocked"]?.elements.isEmpty == false { counts["refused"] = 1 }
            return counts
        }
        func ready(_ item: JSON) -> Int64 { item.path("ready", "after")?.intValue ?? 0 }
        let others: [[String]: JSON] = Dictionary(baseline.items.map { (place($0), $0) }) { $1 }
        var items: [JSON] = []
        for var item in result.items {
            if !own.contains(place(item)), let other: JSON = others[place(item)] {
                let (with, without): ([String: Int], [String: Int]) = (counts(item), counts(other))
                let waitsAlready: Bool =
                    item["settles"] == true
                    && (item["pods"]?.elements ?? []).allSatisfy { $0["already"] != nil }
                if with == without, ready(item) == ready(other), !waitsAlready { continue }
                let isNoWorse: Bool = ["pending", "unready", "blocked", "lost", "refused"]
                    .allSatisfy { with[$0, default: 0] <= without[$0, default: 0] }
                if isNoWorse, ready(item) >= ready(other) { item["settles"] = true }
            }
            items.append(item)
        }
        result.items = items
        let outages: Set<JSON> = Set(baseline.outages)
        result.outages.removeAll { outages.contains($0) }
        if baseline.unfinished != nil { result.unfinished = nil }
    }
}
