import Basics
import Controllers
import Documents
import Kinds
import Objects
import Reconciling
import Testing

@Suite struct IncrementalControllerTests {
    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func aggregatesHaveTheRulesThatTheyReach(seed: UInt64) {
        var cluster = TestCluster([ClusterRoleAggregator()])
        var random = SeededRandom(seed: seed)
        func selected(by role: Object) -> JSON? {
            role.json.path("aggregationRule", "clusterRoleSelectors")?[0]?["matchLabels"]
        }
        for step in 0..<120 {
            let name = "r\(random.below(7))"
            let labels: [JSON] = (0..<2).map { _ in ["to": .string("\(random.below(3))")] }
            var json: JSON = ["metadata": ["name": .string(name), "labels": labels[0]]]
            json["rules"] = [["verbs": [.string("v\(step)")], "nonResourceURLs": ["/"]]]
            if random.chance(1, in: 2) {
                json["aggregationRule"] = ["clusterRoleSelectors": [["matchLabels": labels[1]]]]
            }
            if cluster.get(.clusterRole, name, in: "") != nil, random.chance(1, in: 4) {
                cluster.delete(.clusterRole, name, in: "")
            } else {
                cluster.put(Object(kind: .clusterRole, json: json))
            }
            if random.chance(1, in: 3) { continue }
            cluster.settle()
            let roles = cluster.all(.clusterRole, in: "")
            for role in roles where selected(by: role) != nil {
                var reached = [role]
                for _ in roles {
                    let wanted = (reached + [role]).map(selected)
                    reached = roles.filter { wanted.contains($0.metadata["labels"]) }
                }
                let expected = reached.filter { selected(by: $0) == nil }
                    .flatMap { $0.json["rules"]?.elements ?? [] }
                #expect(role.json["rules"]?.elements ?? [] == expected)
            }
        }
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func aWantedNameHasExactlyOneHolder(seed: UInt64) {
        var cluster = TestCluster([DefinitionController()])
        var random = SeededRandom(seed: seed)
        let kind = ResourceKind.customResourceDefinition
        var version: JSON = ["name": "v1", "served": true, "storage": true]
        version["schema"] = ["openAPIV3Schema": ["type": "object"]]
        for _ in 0..<80 {
            let number = random.below(5)
            let name = "k\(number)s.a.test"
            let short: JSON = [.string("s\(random.below(3))")]
            if cluster.get(kind, name, in: "") == nil {
                var spec: JSON = ["group": "a.test", "scope": "Cluster", "versions": [version]]
                spec["names"] = ["plural": .string("k\(number)s"), "kind": .string("K\(number)")]
                spec.set(short, at: "names", "shortNames")
                cluster.create(kind, ["metadata": ["name": .string(name)], "spec": spec], in: "")
            } else if random.chance(1, in: 3) {
                cluster.delete(kind, name, in: "")
            } else {
                cluster.update(kind, name, in: "") {
                    $0.set(short, at: "spec", "names", "shortNames")
                }
            }
            if random.chance(1, in: 3) { continue }
            cluster.settle()
            let all = cluster.all(kind, in: "")
            let held = all.map { $0.status.path("acceptedNames", "shortNames") }
            for definition in all {
                let wanted = definition.spec.path("names", "shortNames")
                #expect(held.count { $0 == wanted } == 1)
                #expect(!definition.isBeingDeleted)
            }
        }
    }
}
