import Basics
import Documents
import Kinds
import Objects
import Views

extension Examination {
    /// The conditions by which operators commonly say that an object does not work, each with the
    /// seconds for which that is normal.
    private static let badConditions: [[String]: Int64] = [
        ["Ready", "False"]: 60, ["Available", "False"]: 60, ["Healthy", "False"]: 60,
        ["Synced", "False"]: 60, ["Reconciled", "False"]: 60, ["Degraded", "True"]: 60,
        ["Ready", "Unknown"]: 600, ["Succeeded", "False"]: 0, ["Stalled", "True"]: 0,
        ["Failed", "True"]: 0, ["Error", "True"]: 0,
    ]
    /// The ends of the reasons for which an object is meant not to be ready.
    private static let intendedReasons: [String] = [
        "Suspended", "Paused", "Hibernated", "Stopped", "Cancelled", "ScaledToZero",
    ]

    /// Of a kind without rules, only its own conditions tell.
    func checkOtherKinds() {
        let objects = view.otherKinds.flatMap(living)
        guard !objects.isEmpty else { return }
        let working = Set(objects.filter { $0.condition("Ready", is: "True") != nil }.map(\.uid))
        var brokenParts: [String: Handle] = [:]
        for handle in found.indices.reversed() {
            if let owner = view[found[handle].object]?.controllerOwner {
                brokenParts[owner.uid] = handle
            }
        }
        var reported: [(object: Object, handle: Handle)] = []
        // An owner that works has left its failed attempts behind.
        for object in objects where object.controllerOwner.map({ working.contains($0.uid) }) != true
        {
            guard let handle = checkConditions(of: object) else { continue }
            reported.append((object, handle))
            if let owner = object.controllerOwner {
                brokenParts[owner.uid] = brokenParts[owner.uid] ?? handle
            }
            if let name = object.spec["secretName"]?.stringValue {
                failedIssuers[ObjectID(.secret, object.namespace, name)] = handle
            }
        }
        for (object, handle) in reported {
            if let part = brokenParts[object.uid], found[part].object.namespace == object.namespace
            {
                blame(handle, on: part)
            }
        }
    }

    private func checkConditions(of object: Object) -> Handle? {
        let bad = object.conditions.filter { Self.badConditions[[$0.type, $0.status]] != nil }
        let lasting = bad.first {
            $0.lastTransitionTime == nil
                || hasPassed(
                    Self.badConditions[[$0.type, $0.status]] ?? 0, since: $0.lastTransitionTime)
        }
        guard let condition = lasting ?? bad.first else { return nil }
        let (id, spec) = (ObjectID(object), object.spec)
        let state = "\(condition.type) is \(condition.status)"
        let words = [condition.reason, condition.message].filter { !$0.isEmpty }
        if spec["suspend"] == true || spec["paused"] == true || spec["replicas"]?.intValue == 0
            || Self.intendedReasons.contains(where: { condition.reason.hasSuffix($0) })
        {
            remark(id, "is switched off, and reports that \(state)")
            return nil
        }
        guard lasting != nil else {
            wait(id, (["waits for its operator, while \(state)"] + words).joined(separator: ": "))
            return nil
        }
        let warning = latestEvent(of: object, since: condition.lastTransitionTime) {
            $0.type == "Warning" && $0.message != condition.message
        }
        let finding = Finding(
            "BadCondition", id, "reports that \(state)", evidence: words + [warning?.message ?? ""],
            next: "read its events, and the log of its operator",
            sources: warning == nil ? [] : [ObjectID(.event, id.namespace)])
        return report(finding.observed(since: condition.lastTransitionTime))
    }
}
