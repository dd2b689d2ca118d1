package import Basics
package import Documents

/// Finds the pods that their node cannot give a sandbox. Pure.
package struct StuckPods {
    /// A pod whose volumes are slow to attach gets this long.
    private static let patienceSeconds: Int64 = 60

    /// The last `FailedCreatePodSandBox` event of each pod, by its uid.
    private var failures: [String: (time: String, message: String)] = [:]
    private let now: WallTime

    package init(failureEvents: [JSON], now: WallTime) {
        self.now = now
        for event in failureEvents {
            guard let uid = event.path("involvedObject", "uid")?.stringValue else { continue }
            let time: String = event["lastTimestamp"]?.stringValue ?? ""
            if time >= failures[uid]?.time ?? "" {
                failures[uid] = (time, event["message"]?.stringValue ?? "")
            }
        }
    }

    /// What is wrong with a pod that should run and has no sandbox, if the last try to make one has
    /// failed or the pod has waited for a minute. Nil for any other pod.
    package func problem(_ pod: JSON) -> String? {
        func text(_ part: String, _ field: String) -> String {
            pod.path(part, field)?.stringValue ?? ""
        }
        let condition: JSON? = pod.path("status", "conditions")?.elements.first {
            $0["type"] == "PodReadyToStartContainers"
        }
        guard condition?["status"] == "False", text("metadata", "deletionTimestamp").isEmpty,
            !["Succeeded", "Failed"].contains(text("status", "phase"))
        else { return nil }
        let since: String = condition?["lastTransitionTime"]?.stringValue ?? ""
        let subject: String =
            "\(text("metadata", "namespace"))/\(text("metadata", "name")) on "
            + text("spec", "nodeName")
        if let failure = failures[text("metadata", "uid")], failure.time >= since {
            return "\(subject): \(failure.message.prefix(300))"
        }
        guard let start = WallTime(rfc3339: since),
            start.adding(seconds: Self.patienceSeconds) <= now
        else { return nil }
        return "\(subject) has had no sandbox since \(since); see its events"
    }
}
