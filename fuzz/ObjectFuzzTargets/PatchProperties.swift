import Basics
import Documents
import FieldManagement
import Objects

/// Patches of a sample pod. Whatever passes the schema can be tracked, stored and read again.
enum PatchProperties {
    private static let kind: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Pod", plural: "pods", subresources: [.status])

    static let pod: JSON = {
        let text: String = """
            metadata: {name: p, labels: {a: b}, finalizers: [a, b]}
            spec:
              nodeSelector: {a: b}
              volumes: [{name: v, emptyDir: {}}]
              containers:
              - {name: a, args: [a], env: [{name: A, value: a}, {name: A, value: b}]}
              - {name: b, ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}]}
            """
        guard let given = try? YAML.parse(Bytes(text.utf8)), var json = conformed(given) else {
            preconditionFailure("the sample is not a pod")
        }
        manager("creator").track(&json, old: nil)
        return json
    }()

    static func json(_ input: Bytes) {
        store(try? JSONPatch(JSON.parse(input)).apply(to: pod))
    }

    static func merge(_ input: Bytes) {
        guard let patch = try? JSON.parse(input) else { return }
        let once: JSON = MergePatch.apply(patch, to: pod)
        precondition(MergePatch.apply(patch, to: once) == once, "the patch is not idempotent")
        store(once)
    }

    static func strategic(_ input: Bytes) {
        store(
            try? StrategicMergePatch.apply(
                JSON.parse(input), to: pod, message: Schema.message(of: kind)))
    }

    static func apply(_ input: Bytes) {
        guard var given = try? YAML.parse(input) else { return }
        given["apiVersion"] = "v1"
        given["kind"] = "Pod"
        let applier: FieldManager = manager("applier")
        guard
            let configuration = try? RequestBody.configuration(
                given, apiVersion: "v1", kind: "Pod"),
            let forced = try? applier.apply(configuration, to: pod, force: true)
        else { return }
        let polite: JSON? = try? applier.apply(configuration, to: pod, force: false)
        precondition(polite == nil || polite == forced, "force matters without a conflict")
        let again: JSON? = try? applier.apply(configuration, to: forced, force: false)
        precondition(again.flatMap(conformed) == conformed(forced), "apply is not idempotent")
        precondition(
            (try? applier.apply([:], to: forced, force: false)) != nil, "leaving conflicts")
        store(forced)
    }

    private static func manager(_ name: String) -> FieldManager {
        FieldManager(kind: kind, name: name, now: WallTime(seconds: 0))
    }

    private static func conformed(_ json: JSON) -> JSON? {
        try? RequestBody.conform(json, expected: kind).json
    }

    private static func store(_ patched: JSON?) {
        guard var json = patched.flatMap(conformed) else { return }
        manager("patcher").track(&json, old: pod)
        let read: JSON? = try? StoredValue(StoredValue.encode(json)).decode()
        precondition(read.flatMap(conformed) != nil, "the stored object is unreadable")
    }
}
