package import Admission
package import Basics
import Diagnosis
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
        package var admission: AdmissionSettings = AdmissionSettings()
        package var scheduler: SchedulerConfiguration = SchedulerConfiguration()
        package var providesLocalStorage: Bool = true
        package var writesMax: Int = 100_000
        /// If true, every node has an agent that sends heartbeats. The result is the same.
        package var runsIdleAgents: Bool = false
        /// Called after each commit of a trial.
        package var onCommit: () -> Void = {}
        /// Asked now and then; true stops the trial.
        package var isOutOfMemory: () -> Bool = { false }

        package init() {}
    }

    package static let realSecondsMax: UInt64 = 40

    private let question: PlanQuestion
    private let settings: Settings
    private let began: MonotonicTime = .now()

    package init(_ question: PlanQuestion, _ settings: Settings = Settings()) {
        self.question = question
        self.settings = settings
    }

    /// The report, before it is cut down to what the user may read.
    package func run() async throws -> JSON {
        var reach = TrialReach(question)
        var result: Trial.Result = try await trial(question, reach)
        if result.leavesReach {
            if question.isPartial { return requestForWholeCopy }
            reach = .everything
            result = try await trial(question, reach)
        }
        let own: Set<[String]> = Set(
            (question.changes + question.deletions).compactMap { ObjectName(key: $0.key) }
                .map { [$0.kind.qualifiedPlural, $0.namespace, $0.name] })
        // The loss of these nodes is the question, and not a result.
        result.findings = result.findings.keeping {
            $0.object.kind != .node || !question.lost.contains($0.object.name)
        }
        let isInDoubt: Bool =
            result.unfinished != nil || !result.outages.isEmpty || !result.findings.isEmpty
            || result.items.contains { !own.contains(Self.place($0)) && mayHaveOtherCause($0) }
        if isInDoubt, !result.isCutShort {
            var plain = PlanQuestion()
            (plain.objects, plain.resting) = (question.objects, question.resting)
            let baseline: Trial.Result = try await trial(plain, reach, horizon: result.end)
            if baseline.leavesReach { return requestForWholeCopy }
            if !baseline.isCutShort { Self.subtract(baseline, from: &result, keeping: own) }
        }
        let notes: [JSON] =
            result.unfinished.map { [.string("the cluster was still changing after \($0)")] } ?? []
        var report: JSON = result.leftovers
        report["quiet"] = .bool(result.unfinished == nil)
        report["seconds"] = .integer(result.seconds)
        report["items"] = .array(result.items)
        report["warnings"] = .array(result.warnings + result.outages)
        report["assumptions"] = .array(
            result.assumptions.sentences(
                for: result.items, hasExtenders: settings.scheduler.hasExtenders))
        let parts = Dictionary(grouping: result.findings, by: result.assumptions.isLeftToOthers)
        report["findings"] = .array(parts[false, default: []].map(Self.entry))
        report["doubts"] = .array(parts[true, default: []].map(Self.entry))
        report["notes"] = .array(notes)
        return report
    }

    private var requestForWholeCopy: JSON {
        var report: JSON = [:]
        report[PlanQuestion.needsWholeCopy] = .integer(
            Int64(clamping: MonotonicTime.now().milliseconds(since: began)))
        return report
    }

    private func trial(_ question: PlanQuestion, _ reach: TrialReach, horizon: WallTime? = nil)
        async throws -> Trial.Result
    {
        let allowed: UInt64 = Self.realSecondsMax * 1_000
        let deadline: MonotonicTime = began.advanced(
            milliseconds: allowed - min(allowed, self.question.spentMilliseconds))
        return try await Trial(question, reach, settings, deadline: deadline).run(
            horizon: horizon ?? settings.start)
    }

    /// A finding in both forms, between which the server chooses by the user's rights.
    private static func entry(_ finding: Finding) -> JSON {
        var whole = finding
        // That command would look at the real cluster, which has neither this pod nor this state.
        if whole.nextStep.contains("kubectl describe") {
            whole.nextStep = "correct the change, or provide what it lacks, and plan again"
        }
        let veiled = Finding(
            "Hidden", finding.object, "has a problem with an object that you may not read",
            next: "ask an administrator to try the same change")
        return [
            "object": finding.object.json, "sources": .array(finding.sources.map(\.json)),
            "whole": whole.json, "veiled": veiled.json,
            "symptoms": .array(finding.symptoms.map(entry)),
        ]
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
        result.findings = result.findings.subtracting(baseline.findings)
        let outages: Set<JSON> = Set(baseline.outages)
        result.outages.removeAll { outages.contains($0) }
        if baseline.unfinished != nil { result.unfinished = nil }
    }
}
