import Basics
import Documents
import Objects
import Pipeline
import Reconciling
import Views

/// A hash of what a plan changes, without what differs each time a controller does the same:
/// times, UIDs, generations and the generated names of its new objects.
struct PlanFingerprint: Hashable {
    private static let volatileKeys: Set<String> = [
        "generation", "resourceVersion", "uid", "managedFields", "timeAdded",
    ]
    private static let youngSeconds: Int64 = 60

    private let value: Int

    init(_ plan: Plan, of key: ObjectReference, now: WallTime) {
        var hasher = Hasher()
        for write in plan.writes {
            let subject: Object = write.subject
            let name: String? = Self.sharedName(subject, key, now: now)
            hasher.combine(subject.kind)
            hasher.combine(name ?? subject.name)
            switch write {
            case .create: hasher.combine(0)
            case .delete: hasher.combine(1)
            case .replace(let old, let json): Self.add(json, unlike: old.json, to: &hasher)
            }
        }
        value = hasher.finalize()
    }

    /// What the key's young objects with generated names are known by.
    private static func sharedName(_ object: Object, _ key: ObjectReference, now: WallTime)
        -> String?
    {
        guard object.controllerOwner?.name == key.name, object.kind != key.kind,
            let prefix: String = AnyKind(object).metadata.generateName.ifPresent,
            let created: WallTime = object.creationTimestamp,
            now < created.adding(seconds: youngSeconds)
        else { return nil }
        return prefix
    }

    private static func add(_ new: JSON, unlike old: JSON?, to hasher: inout Hasher) {
        guard new != old else { return }
        switch new {
        case .object(let object):
            for member in object where !isVolatile(member.key) {
                hasher.combine(member.key)
                add(member.value, unlike: old?[member.key], to: &hasher)
            }
        case .array(let elements):
            for element in elements { add(element, unlike: nil, to: &hasher) }
        default: hasher.combine(new)
        }
    }

    private static func isVolatile(_ key: String) -> Bool {
        volatileKeys.contains(key) || key.hasSuffix("Time") || key.hasSuffix("Timestamp")
    }
}
