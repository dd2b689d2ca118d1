import Basics
import Documents
import FieldManagement
import Kinds
import Objects
import Testing

private func yaml(_ text: String) throws -> JSON { try YAML.parse(Bytes(text.utf8)) }

/// One object under a series of writes, a second apart.
private final class Subject {
    let kind: ResourceKind
    var live: JSON?
    private var seconds: Int64 = 0

    init(_ kind: ResourceKind) { self.kind = kind }

    private func manager(_ name: String, _ part: Subresource) -> FieldManager {
        seconds += 1
        return FieldManager(
            kind: kind, name: name, subresource: part, now: WallTime(seconds: seconds))
    }

    func apply(_ name: String, _ text: String, _ part: Subresource = .none, force: Bool = false)
        throws
    {
        var json: JSON = try manager(name, part).apply(try yaml(text), to: live, force: force)
        if let live { FieldManager.keepTimes(&json, old: live) }
        live = json
    }

    func patch(_ name: String, _ text: String, _ part: Subresource = .none) throws {
        var json: JSON = MergePatch.apply(try yaml(text), to: live ?? [:])
        manager(name, part).track(&json, old: live)
        live = json
    }

    func refusal(_ name: String, _ text: String) -> String {
        #expect(throws: APIError.self) { try apply(name, text) }?.message ?? ""
    }

    var entries: [JSON] { live?.path("metadata", "managedFields")?.elements ?? [] }
    var managers: [String] { entries.compactMap { $0["manager"]?.stringValue } }

    func fields(_ name: String) -> String {
        entries.first { $0["manager"] == .string(name) }?["fieldsV1"]?.description ?? ""
    }
}

@Suite struct FieldManagerTests {
    @Test func updatesTakeWhatTheyChange() throws {
        let map = Subject(.configMap)
        try map.patch("a", "{metadata: {name: m}, data: {p: a, q: a, r: a}}")
        try map.patch("b", "data: {p: a, q: b, r: null}")
        #expect(map.fields("a") == #"{"f:data":{".":{},"f:p":{}}}"#)
        #expect(map.fields("b") == #"{"f:data":{"f:q":{}}}"#)
    }

    @Test func conflictsSharingAndForce() throws {
        let map = Subject(.configMap)
        try map.apply("a", "data: {p: a, q: a, r: a}")
        #expect(
            map.refusal("b", "data: {p: b}")
                == #"Apply failed with 1 conflict: conflict with "a": .data.p"#)
        try map.apply("b", "data: {p: b, q: a}", force: true)
        #expect(map.fields("a") == #"{"f:data":{"f:q":{},"f:r":{}}}"#)
        try map.apply("a", "{}")
        #expect(map.live?["data"] == ["p": "b", "q": "a"])
        #expect(map.managers == ["b"])
    }

    @Test func keyedListsSetsAndAtomicValues() throws {
        let service = Subject(.service)
        try service.apply(
            "a", "{metadata: {finalizers: [a]}, spec: {selector: {a: a}, ports: [{port: 53}]}}")
        try service.apply(
            "b", "{metadata: {finalizers: [b]}, spec: {ports: [{port: 53, protocol: UDP}]}}")
        #expect(service.live?.path("metadata", "finalizers") == ["a", "b"])
        #expect(service.live?.path("spec", "ports")?.elements.count == 2)
        #expect(service.fields("a").contains(#"k:{\"port\":53,\"protocol\":\"TCP\"}"#))
        #expect(service.refusal("b", "spec: {selector: {b: b}}").hasSuffix(": .spec.selector"))
        #expect(
            service.refusal("b", "spec: {ports: [{port: 1}, {port: 1}]}")
                .hasSuffix(#".spec.ports: duplicate entries for key [port=1,protocol="TCP"]"#))
        try service.apply("a", "{}")
        #expect(try service.live?["spec"] == yaml("ports: [{port: 53, protocol: UDP}]"))
    }

    @Test func subresourcesOwnTheirPart() throws {
        let set = Subject(.deployment)
        try set.apply(
            "a", "{spec: {replicas: 1, selector: {matchLabels: {a: b}}}, status: {replicas: 9}}")
        try set.patch("scaler", "spec: {replicas: 2}", .scale)
        try set.apply("c", "{spec: {paused: true}, status: {replicas: 2}}", .status)
        #expect(set.fields("a") == #"{"f:spec":{"f:selector":{}}}"#)
        #expect(set.fields("c") == #"{"f:status":{"f:replicas":{}}}"#)
        #expect(
            set.refusal("a", "spec: {replicas: 1}")
                .hasSuffix(#""scaler" with subresource "scale" using apps/v1: .spec.replicas"#))
    }

    @Test func takeoverOfAnUntrackedClientSideApply() throws {
        let map = Subject(.configMap)
        let key = "kubectl.kubernetes.io/last-applied-configuration"
        let last = #"{"apiVersion":"v1","kind":"ConfigMap","data":{"p":"a","q":"a"}}"#
        map.live = [
            "metadata": ["annotations": [key: .string(last)]], "data": ["p": "a", "q": "a"],
        ]
        try map.patch("editor", "data: {q: edited}")
        #expect(map.managers.isEmpty)
        #expect(map.refusal("other", "data: {p: b}").contains("before-first-apply"))
        #expect(map.refusal("kubectl", "data: {p: b, q: b}").hasSuffix("using v1: .data.q"))
        try map.apply("kubectl", "data: {p: b}")
        #expect(map.live?["data"] == ["p": "b", "q": "edited"])
        #expect(map.live?.path("metadata", "annotations", key) == "{\"data\":{\"p\":\"b\"}}\n")
    }

    @Test func entriesAreFoldedKeptAndCleared() throws {
        let map = Subject(.configMap)
        for index in 0..<15 { try map.patch("m\(index)", "data: {k\(index): v}") }
        let expected: [String] = ["ancient-changes"] + (6..<15).map { "m\($0)" }
        #expect(map.managers == expected)
        try map.patch("m", "metadata: {managedFields: [{manager: malformed}]}")
        try map.patch("m", "metadata: {managedFields: null}")
        #expect(map.managers == expected)
        try map.patch("m", "metadata: {managedFields: [{}]}")
        #expect(map.managers.isEmpty)
    }

    /// The list holds exactly what the appliers last asked for, in the last applier's order, and
    /// applying the same again changes nothing.
    @Test func randomAppliers() throws {
        var random = SeededRandom(seed: 3)
        let pod = Subject(.pod)
        var wanted: [String: [String]] = [:]
        for _ in 0..<100 {
            let manager = "m\(random.below(3))"
            let names = Array(
                ["a", "b", "c", "d", "e"].shuffled(using: &random).prefix(random.below(4)))
            wanted[manager] = names
            let text = "spec: {volumes: [\(names.map { "{name: \($0)}" }.joined(separator: ","))]}"
            try pod.apply(manager, text)
            let volumes: [JSON] = pod.live?.path("spec", "volumes")?.elements ?? []
            let found: [String] = volumes.compactMap { $0["name"]?.stringValue }
            #expect(found.sorted() == Set(wanted.values.joined()).sorted())
            #expect(found.filter(names.contains) == names)
            if names.isEmpty { continue }
            let before: JSON? = pod.live
            try pod.apply(manager, text)
            #expect(pod.live == before)
        }
    }
}
