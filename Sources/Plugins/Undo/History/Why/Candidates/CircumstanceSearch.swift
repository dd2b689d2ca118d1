import Basics
package import Diagnosis
import Kinds
package import Objects
import Views

/// An image's name has come to stand for other contents, through an import or a new pull.
package struct ImageChange: Sendable {
    let workload: ObjectID
    package let name: String
    /// The runtime's IDs.
    package let before: String
    package let after: String
    /// The first at which the workload's newest pod had the new contents.
    package let revision: Int64
}

/// What the objects and the history of the pods tell about a finding that has no proven cause.
package struct Circumstances {
    package let neighbourhood: Neighbourhood
    package let onset: Onset
    package let images: [ImageChange]
    /// False if the budget ran out.
    package let isComplete: Bool
}

/// Samples the history at growing distances, so its cost hardly depends on how much was written.
package final class CircumstanceSearch {
    let view: DiagnosisView
    let past: any RecordedPast
    let revisions: ClosedRange<Int64>
    private var allowance: Int
    private var images: [ObjectID: [ImageChange]] = [:]

    /// `revisions` are those retained, up to the view's. `budget` is in objects, for all searches.
    package init(
        _ view: DiagnosisView, _ past: any RecordedPast, revisions: ClosedRange<Int64>, budget: Int
    ) {
        (self.view, self.past, self.revisions, allowance) = (view, past, revisions, budget)
    }

    /// The finding must be one of the view's. `likely` is the change that probably caused it.
    package func circumstances(of finding: Finding, before likely: Suspect? = nil)
        async throws(APIError) -> Circumstances
    {
        let around = try await Neighbourhood(of: finding, view, past, at: revisions.upperBound)
        var onset = Onset(failing: [finding].flattened.compactMap(\.since).reduce(view.now, min))
        // Ready pods do not show that a route or an operator worked.
        if let failure = PodFailure(finding) {
            onset.worked = try await lastSuccess(before: onset.failing, failure)
            // The samples are a second apart, and miss a pod that has worked only between two.
            if let likely, likely.time >= onset.worked?.time ?? likely.time,
                let started = try await state(of: finding.object, at: likely.before)?
                    .start(ofPodWorkingFor: failure.trialSeconds, at: likely.time)
            {
                onset.worked = (likely.time, started)
            }
        }
        for id in around.workloads where images[id] == nil {
            images[id] = try await imageChanges(of: id)
        }
        return Circumstances(
            neighbourhood: around, onset: onset,
            images: around.workloads.flatMap { images[$0] ?? [] }, isComplete: allowance > 0)
    }

    func lastSuccess(before end: WallTime, _ failure: PodFailure) async throws(APIError)
        -> (time: WallTime, started: Int64)?
    {
        let id = failure.finding.object
        nonisolated(nonsending) func start(ofPodWorkingAt second: Int64) async throws(APIError)
            -> Int64?
        {
            let time = WallTime(seconds: second)
            return try await state(of: id, at: try await past.revision(at: time))?
                .start(ofPodWorkingFor: max(failure.trialSeconds, 1), at: time)
        }
        let birth = view[id]?.creationTimestamp?.seconds ?? 0
        guard birth < end.seconds else { return nil }
        var bad = end.seconds + 1
        // A crash loop keeps moving `end`, but the pod that worked went when this one came.
        let newest: Object? = try await state(of: id, at: revisions.upperBound)?.newest?.object
        let anchors: [Int64] = [birth, bad, newest?.creationTimestamp?.seconds ?? birth]
        for var good in Self.samples(around: anchors, in: birth...end.seconds) {
            guard var started = try await start(ofPodWorkingAt: good) else {
                bad = good
                continue
            }
            while bad - good > 1 {
                let middle = good + (bad - good) / 2
                if let later = try await start(ofPodWorkingAt: middle) {
                    (good, started) = (middle, later)
                } else {
                    bad = middle
                }
            }
            return allowance > 0 ? (WallTime(seconds: good), started) : nil
        }
        return nil
    }

    /// An import writes nothing to the store, but the pods' statuses show its effect.
    private func imageChanges(of id: ObjectID) async throws(APIError) -> [ImageChange] {
        guard let present = try await state(of: id, at: revisions.upperBound),
            let created = present.newest?.created
        else { return [] }
        var (open, found): ([String: String], [ImageChange]) = (present.imageIDs, [])
        for sample in Self.samples(around: [created], in: revisions) where !open.isEmpty {
            for (name, before) in try await state(of: id, at: sample)?.imageIDs ?? [:] {
                guard let after = open[name], after != before else { continue }
                var (old, new) = (sample, revisions.upperBound)
                while new - old > 1 {
                    let middle = old + (new - old) / 2
                    let isNew = try await state(of: id, at: middle)?.imageIDs[name] == after
                    if isNew { new = middle } else { old = middle }
                }
                open[name] = nil
                found.append(
                    ImageChange(
                        workload: id, name: name, before: before, after: after, revision: new))
            }
        }
        return found.sorted { $0.name < $1.name }
    }

    /// Points of the range whose distances from the anchors double, in descending order.
    private static func samples(around anchors: [Int64], in range: ClosedRange<Int64>) -> [Int64] {
        let steps: [Int64] = (0..<24).map { 1 << $0 }
        let all = anchors.flatMap { anchor in steps.flatMap { [anchor - $0, anchor + $0] } }
        return Set(all + [range.lowerBound]).filter { range.contains($0) }.sorted(by: >)
    }

    private func state(of id: ObjectID, at revision: Int64) async throws(APIError) -> WorkloadState?
    {
        guard allowance > 0 else { return nil }
        let state = try await past.state(of: id, at: revision, withEvents: false)
        allowance -= state?.cost ?? 10
        return state
    }
}

extension WorkloadState {
    /// A container that has been restarted may be in a crash loop, until it has run for this long.
    private static let recoverySeconds: Int64 = 600

    /// The revision at which the newest pod was created, if it has worked for so long.
    fileprivate func start(ofPodWorkingFor seconds: Int64, at time: WallTime) -> Int64? {
        guard let (pod, created) = newest else { return nil }
        let isShaky = CoreV1.Pod(pod).status.containerStatuses.contains { $0.restartCount > 0 }
        return works(forSeconds: isShaky ? Self.recoverySeconds : seconds, at: time) ? created : nil
    }

    /// By the name of an image, the contents with which the newest pod has started.
    fileprivate var imageIDs: [String: String] {
        guard let status = newest.map({ CoreV1.Pod($0.object).status }) else { return [:] }
        let all = status.initContainerStatuses + status.containerStatuses
        return Dictionary(all.filter { !$0.imageID.isEmpty }.map { ($0.image, $0.imageID) }) { $1 }
    }
}
