import Basics
import Documents
import Glibc
import Kinds
import Objects
import Pipeline
import Reconciling
import TestSupport
import Testing

/// Puts extreme values into every numeric, quantity and time field that the schema knows. What the
/// write pipeline accepts goes on to the reconcilers, the scheduler and the pod lifecycle.
/// A trap ends the test process. MARTLET_TEST_SEED selects other combinations.
@Suite(.serialized, .timeLimit(.minutes(10))) struct ExtremeValuesTests {
    private static let seed: UInt64 =
        unsafe getenv("MARTLET_TEST_SEED").flatMap { UInt64(unsafe String(cString: $0)) } ?? 1

    @Test(arguments: Kinds.served.filter(\.isStored))
    func noValueTraps(kind: ResourceKind) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        var world = World(store: store, seed: Self.seed)
        for object in Samples.cluster { try #require(try await world.write(.create(object))) }
        try await world.run()
        let samples = Samples.manifests.filter { $0.kind == kind }
        try #require(!samples.isEmpty, "add a \(kind) to tools/comparisons/manifests")
        let fields = Field.all(in: Schema.message(of: kind))
        let bySample = Dictionary(grouping: fields) { field in
            samples.max { field.depth(in: $0.json) < field.depth(in: $1.json) }
        }
        for sample in samples {
            try #require(await world.accepted(sample) != nil, "\(sample.name) is not valid")
            try await vary(sample, bySample[sample] ?? [], &world)
        }
    }

    /// Tries each value, and plays the accepted ones in small groups.
    private func vary(_ sample: Object, _ fields: [Field], _ world: inout World) async throws {
        var trials: [(field: Field, value: JSON)] = []
        for field in fields {
            let values = field.extremes.shuffled(using: &world.random)
            trials += values.prefix(field.isRepeated ? 1 : .max).map { (field, $0) }
        }
        var current = sample
        var changed: Set<String> = []
        var weight = 0
        for (field, value) in trials.shuffled(using: &world.random) {
            if weight >= 30 || changed.contains(field.path) {
                try await world.playCopy(current)
                (current, changed, weight) = (sample, [], 0)
            }
            let next = Object(kind: sample.kind, json: field.setting(value, in: current.json))
            guard await world.accepted(next) != nil else { continue }
            current = next
            changed.insert(field.path)
            weight += field.isRepeated ? 1 : 6
        }
        try await world.playCopy(current)
    }
}

extension World {
    /// The object in its stored version, if a client could create it.
    fileprivate func accepted(_ object: Object) async -> Object? {
        let kind = object.kind
        guard var json = try? RequestBody.conform(object.json, expected: kind).json else {
            return nil
        }
        Strategy.applyDefaults(kind, &json)
        // A plugin's create keeps its status, and a definition's must not be empty.
        if kind == .customResourceDefinition { kind.rules.prepareCreate(&json, now) }
        _ = Strategy.validateVersion(kind, json, old: nil)
        let stored = Object(kind: kind.storageKind, json: kind.toStorage(json))
        // Earlier versions validated less, so these must cope with invalid values too.
        _ = kind.rules.table.cells(stored.json, now: now)
        _ = kind.fromStorage(stored.json)
        guard let created = await admit(.create(stored))?.object else { return nil }
        _ = Strategy.warnings(created.kind, created.json, old: nil)
        guard kind == .pod, json["status"] != nil else { return stored }
        var updated = created
        updated.status = stored.status
        return await admit(.replace(created, with: updated.json)) == nil ? nil : stored
    }

    fileprivate mutating func playCopy(_ object: Object) async throws {
        var copy = self
        try await copy.play(try #require(await accepted(object)))
        random = copy.random
    }

    /// The object is created, runs, is updated, sees pods end and nodes go silent, and is deleted.
    private mutating func play(_ object: Object) async throws {
        try await write(.create(object))
        if object.kind == .pod {
            var twin = object
            twin.metadata["name"] = "twin"
            try await write(.create(twin))
            try await edit(object) { $0["status"] = object.json["status"] ?? $0["status"] }
            PodRun.check(try #require(view[ObjectReference(object)]), wall: now)
        }
        try await write(.create(Samples.bystander))
        try await run()
        try await setPods("Running", except: object)
        try await disturbDependents()
        try await edit(object) { json in
            guard json.path("spec", "template") != nil else { return }
            json.set(["new": "yes"], at: "spec", "template", "metadata", "annotations")
        }
        try await run(afterSeconds: 10)
        try await edit(object) { json in
            if json.path("spec", "replicas") != nil { json.set(1, at: "spec", "replicas") }
        }
        try await edit(Samples.cluster[4]) {
            $0.set(
                [["key": "repair", "value": "soon", "effect": "NoExecute"]], at: "spec", "taints")
        }
        try await run(afterSeconds: 10)
        try await setPods(Bool.random(using: &random) ? "Failed" : "Succeeded", except: object)
        try await run(afterSeconds: 400_000)
        try await delete(object)
        if object.kind == .pod, let pod = view[ObjectReference(object)] {
            PodRun.check(pod, wall: now)
        }
        try await run()
    }

    private mutating func setPods(_ phase: String, except object: Object) async throws {
        let ready: JSON = [
            "type": "Ready", "status": "True", "lastTransitionTime": .string(now.rfc3339),
        ]
        for pod in view.all(.pod).prefix(5) where pod.key != object.key {
            try await edit(pod) { json in
                json.set(.string(phase), at: "status", "phase")
                if phase == "Running" { json.set([ready], at: "status", "conditions") }
            }
        }
    }

    /// Users can also edit what controllers create, and the numbers in its annotations.
    private mutating func disturbDependents() async throws {
        let owned = view.kinds.flatMap { view.all($0) }.filter { $0.controllerOwner != nil }
        for object in owned.shuffled(using: &random).prefix(3) {
            let present = Field.all(in: Schema.message(of: object.kind)).filter {
                !$0.isRepeated && (object.kind != .pod || $0.isStatus)
                    && $0.depth(in: object.json) >= $0.steps.count - 1
            }
            for field in present.shuffled(using: &random).prefix(2) {
                let value = field.extremes.shuffled(using: &random)[0]
                try await edit(object) { $0 = field.setting(value, in: $0) }
            }
            let number = String([Int64.max, .min, -1].shuffled(using: &random)[0])
            try await edit(object) { json in
                for (key, value) in object.annotations where Int64(value) != nil {
                    json.set(.string(number), at: "metadata", "annotations", key)
                }
            }
        }
    }
}
