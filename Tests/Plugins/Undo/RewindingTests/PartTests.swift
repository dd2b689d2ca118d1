import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Testing

@Suite struct PartTests {
    private let shop: ObjectName = ObjectName(.namespace, namespace: "", name: "shop")

    private func node(_ name: String, _ spec: String = "{}", ready: String = "True") throws
        -> Object
    {
        try make(
            .node, name,
            """
            metadata: {annotations: {martlet.io/local-storage-path: /s}, labels: {is: \(name)}}
            spec: \(spec)
            status: {conditions: [{type: Ready, status: "\(ready)"}]}
            """)
    }

    private func pod(_ name: String, using claims: [String], _ more: String = "") throws -> Object {
        let volumes = claims.map { "{name: \($0), persistentVolumeClaim: {claimName: \($0)}}" }
        return try make(
            .pod, name,
            """
            spec:
              containers: [{name: main, image: db}]
              volumes: [\(volumes.joined(separator: ", "))]
              \(more)
            """)
    }

    /// Each claim of the part gets the volume `new-NAME`, unless `hasData` is false.
    private func restore(
        _ part: PartRestore, saved: [Object], now: [Object], hasData: Bool = true
    ) throws -> Outcome {
        let home = try make(.namespace, "shop")
        let then = ([home] + saved).filter(part.takes).map(part.renamed)
        var rewind = Rewind(
            then.map { old in
                let present = ([home] + now).first { $0.key == old.key }
                return part.subject(ObjectName(old), then: old, now: present, at: 1)
            })
        for claim in then where claim.kind == .persistentVolumeClaim && hasData {
            rewind.newVolumes[ObjectName(claim)] = NewVolume(
                name: "new-" + claim.name, on: try node("a"), policy: "Delete")
        }
        let surroundings = Surroundings(then: saved + then, now: [home] + now)
        var result: Outcome?
        if case .done(let outcome) = rewind.decide(in: surroundings, seed: 7) { result = outcome }
        return try #require(result)
    }

    @Test func `A claim keeps its present labels and size, and its volume waits for its pods`()
        throws
    {
        let (claim, volume) = try storage("data")
        let grown = claim.edited {
            $0.setLabel("team", "b")
            $0.spec.set("2Gi", at: "resources", "requests", "storage")
        }
        let user = try pod("db", using: ["data"])
        let outcome = try restore(
            PartRestore(ObjectName(claim), as: ObjectName(claim)), saved: [claim, volume],
            now: [grown, volume, user, try pod("web", using: [])])
        #expect(outcome.summary == ["create new-data", "delete db", "replace data"])
        #expect(try outcome.written("data").label("team") == "b")
        let new = try outcome.written("new-data")
        #expect(new.spec.path("capacity", "storage") == "2Gi")
        #expect(new.annotation("martlet.io/after-pods") == user.uid)
    }

    @Test(arguments: [false, true])
    func `A Job that has finished since runs again only on restored data`(hasData: Bool) throws {
        let (claim, volume) = try storage("data")
        let running = try make(
            .job, "migrate",
            "spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}",
            uid: String(repeating: "a", count: 36))
        let done = running.edited {
            $0.status = ["conditions": [["type": "Complete", "status": "True"]]]
        }
        let outcome = try restore(
            PartRestore(shop, as: shop), saved: [claim, volume, running],
            now: [claim, volume, done], hasData: hasData)
        #expect(outcome.summary.contains("replace migrate") == hasData)
        #expect(outcome.withStatus.isEmpty)
    }

    @Test(arguments: [false, true])
    func `A lock goes back only with its holder's data`(hasData: Bool) throws {
        let (claim, volume) = try storage("data")
        let locks = try ["db-0", "db-1"].map { holder in
            try make(.configMap, "lock").edited {
                $0.setAnnotation("leader", holder)
                $0.metadata["managedFields"] = [["manager": "Patroni", "operation": "Update"]]
            }
        }
        let common = [claim, volume, try pod("db-0", using: ["data"])]
        let outcome = try restore(
            PartRestore(shop, as: shop), saved: common + [locks[0]], now: common + [locks[1]],
            hasData: hasData)
        let result = outcome.write(to: ObjectName(locks[0]))?.object ?? locks[1]
        #expect(result.annotation("leader") == (hasData ? "db-0" : "db-1"))
    }

    @Test func `Each volume waits for the pods of all swapped claims`() throws {
        let (first, second) = (try storage("a"), try storage("b"))
        let saved = [first.claim, first.volume, second.claim, second.volume]
        let pods = try [pod("pa", using: ["a"]), pod("pb", using: ["b"]), pod("web", using: [])]
        let outcome = try restore(PartRestore(shop, as: shop), saved: saved, now: saved + pods)
        for name in ["new-a", "new-b"] {
            let hold = try #require(try outcome.written(name).annotation("martlet.io/swap-hold"))
            let expected: JSON = ["pa": .string(pods[0].uid), "pb": .string(pods[1].uid)]
            #expect(try JSON.parse(hold)["pods"] == expected)
        }
    }

    @Test(arguments: [false, true])
    func `A restore waits for terminating pods whose claims are newer`(isWhole: Bool) throws {
        let (claim, volume) = try storage("data-db-0")
        let pods = try [pod("db-2", using: ["data-db-2"]), pod("web", using: ["cache"])].map {
            $0.edited { $0.metadata["deletionTimestamp"] = "2027-01-01T00:00:00Z" }
        }
        let part = isWhole ? shop : ObjectName(claim)
        let outcome = try restore(
            PartRestore(part, as: part), saved: [claim, volume], now: [claim, volume] + pods)
        let new = try outcome.written("new-data-db-0")
        let hold = try JSON.parse(try #require(new.annotation("martlet.io/swap-hold")))
        #expect(hold.path("pods", "db-2") == .string(pods[0].uid))
        #expect(hold["pods"]?.objectValue?.count == (isWhole ? 2 : 1))
    }

    @Test(arguments: ["data", "newer"])
    func `A Deployment that loses a claim stops its pods first`(present: String) throws {
        func workload(_ kind: ResourceKind, _ claim: String, owner: Object? = nil) throws -> Object
        {
            try make(
                kind, owner == nil ? "web" : "web-1",
                """
                spec:
                  selector: {matchLabels: {app: web}}
                  template:
                    metadata: {labels: {app: web}}
                    spec:
                      containers: [{name: main, image: web}]
                      volumes: [{name: v, persistentVolumeClaim: {claimName: \(claim)}}]
                """, owner: owner)
        }
        let (claim, volume) = try storage("data")
        let deployment = try workload(.deployment, present)
        let set = try workload(.replicaSet, present, owner: deployment)
        let member = try pod("web-1-a", using: [present]).edited {
            $0.ownerReferences = [OwnerReference(controller: set)]
        }
        let outcome = try restore(
            PartRestore(shop, as: shop), saved: [claim, volume, try workload(.deployment, "data")],
            now: [claim, volume, deployment, set, member, try pod("other", using: ["newer"])])
        let hold = try #require(try outcome.written("new-data").annotation("martlet.io/swap-hold"))
        #expect(try JSON.parse(hold)["pods"] == ["web-1-a": .string(member.uid)])
        #expect(outcome.summary.filter { $0.hasPrefix("delete") } == ["delete web-1-a"])
        let replicas = outcome.write(to: ObjectName(set))?.object.spec["replicas"]
        #expect(replicas == (present == "newer" ? 0 : nil))
    }

    @Test func `A lock follows claims only if no member keeps its data`() throws {
        func lock(_ name: String, of scope: String, _ key: String) throws -> Object {
            try make(.configMap, name).edited {
                $0.setLabel("scope", scope)
                $0.setAnnotation(key, "db-0")
            }
        }
        let pods = try [pod("db-0", using: ["a"]), pod("db-1", using: ["b"])]
        let locks = try [
            lock("leader", of: "db", "leader"), lock("config", of: "db", "initialize"),
            lock("other", of: "blog", "initialize"),
        ]
        func following(_ claims: Set<String>) -> [String] {
            PartRestore.locks(following: claims, saved: pods + locks, pods: pods).map(\.name)
        }
        #expect(following(["a", "b"]) == ["leader", "config"])
        #expect(following(["a"]) + following(["b"]) == [])
    }

    @Test func `Data that has no trash is not replaced`() throws {
        let (claim, volume) = try storage("data")
        let foreign = volume.edited { $0.setAnnotation("pv.kubernetes.io/provisioned-by", "csi") }
        let outcome = try restore(
            PartRestore(shop, as: shop), saved: [claim, volume], now: [claim, foreign])
        #expect(outcome.summary == [])
        #expect(outcome.text.contains("data would be lost"))
    }

    @Test(arguments: 0..<40 as Range<UInt64>)
    func `A copy writes nothing that exists, and a restore stops just its claims' pods`(
        seed: UInt64
    )
        throws
    {
        var random = SeededRandom(seed: seed)
        let set = try database()
        var (saved, now) = ([set], Bool.random(using: &random) ? [set] : [])
        var users: [String] = []
        for name in ["a", "b", "c"] {
            var (claim, volume) = try storage(name)
            let isSaved = name == "a" || Bool.random(using: &random)
            if isSaved, Bool.random(using: &random) {
                claim.ownerReferences = [OwnerReference(controller: set)]
            }
            if Bool.random(using: &random) {
                volume.spec["persistentVolumeReclaimPolicy"] = "Retain"
            }
            if isSaved { saved += [claim, volume] }
            guard Bool.random(using: &random) else { continue }
            now += [claim, volume, try pod("p" + name, using: [name])]
            now.append(try make(.configMap, "of-" + name, owner: claim))
            if isSaved { users.append("delete p" + name) }
        }
        let copies = [
            PartRestore(shop, as: ObjectName(.namespace, namespace: "", name: "copy")),
            PartRestore(
                ObjectName(saved[1]),
                as: ObjectName(.persistentVolumeClaim, namespace: "shop", name: "copy")),
        ]
        for part in copies {
            let outcome = try restore(part, saved: saved, now: now, hasData: seed % 2 == 0)
            #expect(outcome.write(to: part.target) != nil)
            for object in outcome.writes.map(\.object) {
                #expect(!(saved + now).contains { $0.key == object.key || $0.uid == object.uid })
                #expect(object.spec["volumeName"]?.stringValue?.hasPrefix("v") != true)
            }
        }
        let outcome = try restore(PartRestore(shop, as: shop), saved: saved, now: now)
        #expect(outcome.summary.filter { $0.hasPrefix("delete") } == users)
        let after = outcome.applied(to: now)
        #expect(after.count { $0.kind == .configMap } == now.count { $0.kind == .configMap })
        for claim in saved where claim.kind == .persistentVolumeClaim {
            let found = after.first { $0.key == claim.key }
            #expect(found?.spec["volumeName"] == .string("new-" + claim.name))
        }
    }

    @Test func `The policies of a copy name its own pods, and no other namespace changes`() throws {
        func policy(_ own: String) throws -> Object {
            let key: String = "kubernetes.io/metadata.name"
            let term: String = "{key: \(key), operator: In, values: [\(own), blog]}"
            return try make(
                .networkPolicy, "p",
                """
                spec:
                  podSelector: {}
                  ingress: [{from: [{namespaceSelector: {matchLabels: {\(key): \(own)}}}]}]
                  egress: [{to: [{namespaceSelector: {matchExpressions: [\(term)]}}]}, {}]
                """)
        }
        let part = PartRestore(shop, as: ObjectName(.namespace, namespace: "", name: "copy"))
        #expect(try part.renamed(policy("shop")).spec == policy("copy").spec)
    }

    @Test func `A volume goes where its pod can run`() throws {
        let nodes = try [
            node("a", "{unschedulable: true}"), node("b", ready: "Unknown"),
            node("c", "{taints: [{key: k, effect: NoSchedule}]}"), node("d"), node("e"),
        ]
        let volumes = try ["stays": "b", "member": "d", "data": "gone"].map { claim, node in
            try storage(claim).volume.edited {
                $0.setAnnotation("volume.kubernetes.io/selected-node", node)
            }
        }
        let pods = try [
            pod("db", using: ["data", "log"]),
            pod("picky", using: ["none"], "nodeSelector: {is: a}"),
            pod("tough", using: ["any"], "tolerations: [{operator: Exists}]"),
        ]
        var placement = VolumePlacement(nodes: nodes, volumes: volumes, pods: pods)
        let chosen = ["stays", "data", "log", "none", "any"].map {
            placement.place($0, earlier: "gone")?.name
        }
        #expect(chosen == ["b", "e", "e", nil, "c"])
        #expect(placement.place("deleted", earlier: "e")?.name == "e")
    }
}
