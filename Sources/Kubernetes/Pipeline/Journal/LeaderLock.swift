import Documents
import Kinds
package import Objects
import Views

/// The fields in which programs elect a leader: the spec of a Lease, or the annotations that
/// client-go and Patroni put on an Endpoints object or a ConfigMap.
package enum LeaderLock {
    private static let recordKey: String = "control-plane.alpha.kubernetes.io/leader"
    /// Patroni's choice also rests on its synchronous standbys and on the database's identity.
    private static let marks: [String] = [
        recordKey, "leader", "renewTime", "acquireTime", "optime", "sync_standby", "initialize",
    ]
    private static let keys: [String] =
        marks + ["ttl", "transitions", "slots", "retain_slots", "failsafe", "quorum", "history"]

    /// Whether the object has such fields, even if nobody holds the lock.
    package static func isIn(_ object: Object) -> Bool {
        guard object.kind == .endpoints || object.kind == .configMap else {
            return object.kind == .lease
        }
        return marks.contains { object.annotation($0) != nil }
    }

    /// Nil if the object is no lock, or if the lock is free.
    package static func holder(of object: Object) -> String? {
        guard isIn(object) else { return nil }
        var name: String? = object.annotation("leader")
        if object.kind == .lease {
            name = CoordinationV1.Lease(object).spec.holderIdentity
        } else if let record: String = object.annotation(recordKey) {
            name = (try? JSON.parse(record))?["holderIdentity"]?.stringValue
        }
        return name == "" ? nil : name
    }

    /// `target` with the lock as `source` has it. The addresses of an Endpoints object lead to the
    /// holder, and so are part of the lock.
    package static func copy(from source: Object, to target: Object) -> Object {
        guard isIn(source) || isIn(target) else { return target }
        var result: Object = target
        guard target.kind != .lease else {
            result.json["spec"] = source.json["spec"]
            return result
        }
        for key in keys where result.annotation(key) != source.annotation(key) {
            result.setAnnotation(key, source.annotation(key))
        }
        if result.metadata["annotations"] == [:] { result.metadata["annotations"] = nil }
        if target.kind == .endpoints { result.json["subsets"] = source.json["subsets"] }
        return result
    }

    /// Whether the same holder has prolonged the lock.
    static func isRenewed(from old: Object, to new: Object) -> Bool {
        holder(of: old) == holder(of: new) && old.json["subsets"] == new.json["subsets"]
            && (old.spec["renewTime"] != new.spec["renewTime"]
                || [recordKey, "renewTime"].contains { old.annotation($0) != new.annotation($0) })
    }
}
