import Basics
import ClusterView
import Documents
import Kinds
import NetworkBudget
import Objects
import Store
import Testing

struct CopyLedgerTests {
    /// A ledger, and what its readers hold.
    private struct Process {
        var ledger: CopyLedger
        var shown: [Bytes: KeyValue] = [:]

        mutating func put(
            _ kind: ResourceKind, _ namespace: String, _ age: Int, size: Int, isGuard: Bool = false
        ) {
            let json: JSON = [
                "metadata": ["namespace": .string(namespace), "name": .string("o\(age)")],
                "spec": .string(String(repeating: "x", count: size)),
            ]
            let object = Object(kind: kind, json: json)
            let stored = KeyValue(
                key: object.key, value: object.encodeStored(), createRevision: Int64(age),
                modRevision: 1, version: 1)
            ledger.put(object, stored, isGuard: isGuard)
            follow()
        }

        mutating func delete(_ kind: ResourceKind, _ namespace: String, _ age: Int) {
            ledger.delete(kind.key(namespace: namespace, name: "o\(age)"), of: kind, in: namespace)
            follow()
        }

        private mutating func follow() {
            for kind: ResourceKind in [.ingress, .service, .networkPolicy] {
                for event in ledger.takeChanges(of: kind) {
                    shown[event.keyValue.key] = event.kind == .put ? event.keyValue : nil
                }
            }
        }

        func names(_ kind: ResourceKind, _ namespace: String) -> [String] {
            shown.keys.compactMap { ResourceKind.parse(key: $0) }
                .filter { $0.kind == kind && $0.namespace == namespace }.map(\.name).sorted()
        }
    }

    /// It has room for three objects of 10,000 bytes.
    private var process = Process(ledger: CopyLedger(limitBytes: 135_000))

    @Test mutating func `The largest namespace loses the newest objects of its largest kind`() {
        for age in [4, 1, 3, 2] { process.put(.ingress, "a", age, size: 10_000) }
        process.put(.service, "a", 5, size: 10)
        #expect(process.names(.ingress, "a") == ["o1", "o2", "o3"])
        process.put(.service, "b", 6, size: 10_000)
        #expect(process.names(.ingress, "a") == ["o1", "o2"])
        #expect(process.names(.service, "a") == ["o5"] && process.names(.service, "b") == ["o6"])
        #expect(process.ledger.refusals.map(\.regarding.name).sorted() == ["o3", "o4"])
    }

    @Test mutating func `An object that can never fit displaces no other`() {
        process.put(.ingress, "a", 1, size: 10)
        process.put(.ingress, "a", 2, size: 10)
        process.put(.ingress, "a", 1, size: 100_000)
        #expect(process.names(.ingress, "a") == ["o2"])
    }

    @Test mutating func `A list is due only once there may be room`() {
        for age in 1...2 { process.put(.service, "b", age, size: 10_000) }
        for age in 3...5 { process.put(.ingress, "a", age, size: 10_000) }
        process.ledger.endList(of: .ingress)
        #expect(!process.ledger.needsList(.ingress))
        for age in 1...2 { process.delete(.service, "b", age) }
        #expect(process.ledger.needsList(.service))
        process.ledger.beginList(of: .service)
        #expect(!process.ledger.needsList(.service))
        #expect(process.ledger.needsList(.ingress))
    }

    @Test mutating func `A refused guard leaves a stand-in until the next list`() {
        process.put(.networkPolicy, "a", 1, size: 10, isGuard: true)
        process.put(.networkPolicy, "a", 1, size: 100_000, isGuard: true)
        #expect(process.names(.networkPolicy, "a") == [MissingGuard.name])
        process.delete(.networkPolicy, "a", 1)
        #expect(process.ledger.needsList(.networkPolicy) && process.ledger.refusals.isEmpty)
    }

    @Test(arguments: UInt64(1)...20)
    mutating func `A small namespace loses nothing, whatever others do`(
        seed: UInt64
    ) {
        var random = SeededRandom(seed: seed)
        process.put(.ingress, "quiet", 1_000, size: 5_000)
        for _ in 0..<300 {
            let kind: ResourceKind = Bool.random(using: &random) ? .ingress : .service
            let namespace = "n\(Int.random(in: 0..<3, using: &random))"
            let age = Int.random(in: 1...12, using: &random)
            if Int.random(in: 0..<4, using: &random) == 0 {
                process.delete(kind, namespace, age)
            } else {
                process.put(kind, namespace, age, size: Int.random(in: 0..<12_000, using: &random))
            }
            let bytes = process.shown.values.reduce(0) { $0 + 1_024 + 4 * $1.value.count + 5 * 64 }
            #expect(bytes == process.ledger.heldBytes && bytes <= 135_000)
        }
        #expect(process.names(.ingress, "quiet") == ["o1000"])
    }

    @Test func `Only the metadata that is read remains`() {
        let owner: JSON = ["kind": "Gateway", "controller": true]
        let metadata: JSON = [
            "name": "web", "uid": "1", "managedFields": [["manager": "m"]],
            "annotations": [
                "example.com/note": "x", "own/limit": "1", "martlet.io/addresses": "a",
            ],
            "labels": ["app": "web", "service.kubernetes.io/headless": ""],
            "finalizers": ["a", "b"], "ownerReferences": [["kind": "Other"], owner],
        ]
        let trimmer = ObjectTrimmer(annotationPrefixes: ["own/"]) { _ in false }
        let json: JSON = ["metadata": metadata, "spec": ["a": 1]]
        let service = trimmer.trimmed(Object(kind: .service, json: json))
        let expected: JSON = [
            "name": "web", "uid": "1",
            "annotations": ["own/limit": "1", "martlet.io/addresses": "a"],
            "labels": ["service.kubernetes.io/headless": ""],
            "finalizers": ["a"], "ownerReferences": [owner],
        ]
        #expect(service.metadata == expected && service.spec == ["a": 1])
        #expect(trimmer.trimmed(Object(kind: .pod, json: json)).labels["app"] == "web")
    }
}
