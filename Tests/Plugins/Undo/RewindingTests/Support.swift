import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Testing

/// A stored object from YAML, with its defaults. Its UID is its name unless one is given.
func make(
    _ kind: ResourceKind, _ name: String, _ yaml: String = "{}", uid: String? = nil,
    owner: Object? = nil
) throws -> Object {
    var json = try YAML.parse(Bytes(yaml.utf8))
    let status = json["status"]
    json.set(.string(name), at: "metadata", "name")
    json = try Strategy.prepareCreate(
        kind, json, namespace: kind.isNamespaced ? "shop" : "", now: WallTime(seconds: 1),
        uid: String(((uid ?? name) + String(repeating: "-", count: 36)).prefix(36)), nameSuffix: "")
    var object = Object(kind: kind, json: json, revision: 1)
    if let status { object.status = status }
    if let owner { object.ownerReferences = [OwnerReference(controller: owner)] }
    return object
}

func database(replicas: Int = 1, policy: String = "whenDeleted", service: String = "db") throws
    -> Object
{
    try make(
        .statefulSet, "db",
        """
        spec:
          replicas: \(replicas)
          serviceName: \(service)
          persistentVolumeClaimRetentionPolicy: {\(policy): Delete}
          selector: {matchLabels: {app: db}}
          template:
            metadata: {labels: {app: db}}
            spec: {containers: [{name: main, image: db}]}
          volumeClaimTemplates:
          - metadata: {name: data}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
        """)
}

/// A bound claim and its local volume.
func storage(_ name: String, owner: Object? = nil) throws -> (claim: Object, volume: Object) {
    let claim = try make(
        .persistentVolumeClaim, name,
        """
        spec:
          accessModes: [ReadWriteOnce]
          resources: {requests: {storage: 1Gi}}
          volumeName: v\(name)
        status: {phase: Bound}
        """, owner: owner)
    let volume = try make(
        .persistentVolume, "v" + name,
        """
        metadata: {annotations: {pv.kubernetes.io/provisioned-by: martlet.io/local-path}}
        spec:
          accessModes: [ReadWriteOnce]
          capacity: {storage: 1Gi}
          hostPath: {path: /data}
          persistentVolumeReclaimPolicy: Delete
          claimRef: {namespace: shop, name: \(name), uid: \(claim.uid)}
        """)
    return (claim, volume)
}

extension Object {
    func edited(_ change: (inout Object) -> Void) -> Object {
        var copy = self
        change(&copy)
        return copy
    }
}

extension Subject {
    /// For an action that turned `then` into `end`.
    init(action then: Object?, _ end: Object?, now: Object?) throws {
        let name = ObjectName(try #require(then ?? end))
        self.init(name, .action(end: end, deletes: end == nil), then: then, at: 1, now: now)
        if let then, let end { edits = [Edit(before: then, after: end)] }
    }
}

/// Decides with both states known in full, in the namespace `shop`.
func decide(
    _ subjects: [Subject]? = nil, then: [Object], now: [Object], prunes: Bool = false,
    isOneCommit: Bool = true, excluding excluded: [ObjectName] = [],
    denying denied: [Surroundings.Question] = []
) throws -> Outcome {
    let home = try make(.namespace, "shop")
    var rewind = Rewind(subjects ?? Subject.between(then, at: 1, and: now))
    (rewind.prunes, rewind.isOneCommit, rewind.excluded) = (prunes, isOneCommit, excluded)
    var surroundings = Surroundings(then: then + [home], now: now + [home])
    for question in denied { surroundings.answers[question] = .isAllowed(false) }
    var result: Outcome?
    if case .done(let outcome) = rewind.decide(in: surroundings, seed: 7) { result = outcome }
    return try #require(result)
}

extension Outcome {
    var summary: [String] {
        writes.map { write in
            switch write {
            case .create(let object): "create \(object.name)"
            case .update(let object, _): "update \(object.name)"
            case .revive(let object, _): "revive \(object.name)"
            case .replace(let object, _): "replace \(object.name)"
            case .delete(let object): "delete \(object.name)"
            }
        }
        .sorted()
    }

    var text: String {
        (remainders.map { "\($0.name) \($0.text)" } + notes).joined(separator: "\n")
    }

    func written(_ name: String) throws -> Object {
        try #require(writes.first { $0.object.name == name }).object
    }

    /// The state after the writes, and after the garbage collector.
    func applied(to now: [Object]) -> [Object] {
        var state = now.filter { write(to: ObjectName($0)) == nil }
        for write in writes {
            if case .delete = write { continue }
            state.append(write.object)
        }
        while true {
            let uids = Set(state.map(\.uid))
            let kept = state.filter { object in
                object.ownerReferences.isEmpty
                    || object.ownerReferences.contains { uids.contains($0.uid) }
            }
            if kept.count == state.count { return state }
            state = kept
        }
    }
}
