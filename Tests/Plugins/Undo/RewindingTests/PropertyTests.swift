import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Testing

struct PropertyTests {
    /// Adds, changes or removes one of `names` among the labels, variables or containers.
    private func edit(_ object: Object, _ names: [String], _ random: inout SeededRandom) -> Object {
        let name = names[random.below(names.count)]
        let value = "v\(random.below(1000))"
        let (removes, place) = (random.chance(1, in: 3), random.below(100))
        func put(_ item: JSON, in list: JSON?, from start: Int = 0, where matches: (JSON) -> Bool)
            -> JSON?
        {
            var items = list?.elements ?? []
            if let index = items.firstIndex(where: matches) {
                if removes { items.remove(at: index) } else { items[index] = item }
            } else {
                items.insert(item, at: start + place % (items.count + 1 - start))
            }
            return items.isEmpty ? nil : .array(items)
        }
        var containers = object.spec.path("template", "spec", "containers")?.elements ?? []
        var result = object
        switch random.below(3) {
        case 0:
            var labels = object.metadata["labels"] ?? [:]
            labels[name] = removes ? nil : .string(value)
            result.metadata["labels"] = labels == [:] ? nil : labels
        case 1:
            let variable: JSON = ["name": .string(name), "value": .string(value)]
            let list = put(variable, in: containers[0]["env"]) { $0["name"] == .string(name) }
            containers[0]["env"] = list
        default:
            var sidecar = containers[0]
            (sidecar["name"], sidecar["image"], sidecar["env"]) = (
                .string(name), .string(value), nil
            )
            let list = put(sidecar, in: .array(containers), from: 1) { $0["name"] == .string(name) }
            containers = list?.elements ?? []
        }
        result.spec.set(.array(containers), at: "template", "spec", "containers")
        return result
    }

    /// Every label, variable and container by name, whatever their order.
    private func entries(_ object: Object) -> [String: JSON] {
        var entries = Dictionary(object.labels.map { ("label " + $0, JSON.string($1)) }) { $1 }
        for container in object.spec.path("template", "spec", "containers")?.elements ?? [] {
            entries["container \(container["name"]?.stringValue ?? "")"] = container["image"]
            for variable in container["env"]?.elements ?? [] {
                entries["variable \(variable["name"]?.stringValue ?? "")"] = variable["value"]
            }
        }
        return entries
    }

    private func undo(_ then: Object, _ end: Object, now: Object) throws -> (Object, String) {
        let outcome = try decide([Subject(action: then, end, now: now)], then: [then], now: [now])
        return (outcome.writes.first?.object ?? now, outcome.text)
    }

    @Test func anUndoKeepsUnrelatedEditsAndItsOwnUndoReturns() throws {
        let (mine, theirs) = (["a", "b", "c"], ["x", "y", "z"])
        let start = try database()
        for seed in 0..<UInt64(300) {
            var random = SeededRandom(seed: seed)
            func edited(_ object: Object, _ names: [String], times: Int) -> Object {
                (0..<times).reduce(object) { result, _ in edit(result, names, &random) }
            }
            let then = edited(start, mine + theirs, times: 8)
            let end = edited(then, mine, times: 3)
            let now = edited(end, theirs, times: 4)
            let (result, text) = try undo(then, end, now: now)
            var expected = entries(now).filter { !mine.contains(String($0.key.suffix(1))) }
            expected.merge(entries(then).filter { mine.contains(String($0.key.suffix(1))) }) { $1 }
            #expect(entries(result) == expected && text == "", "seed \(seed)")
            #expect(try undo(now, result, now: result).0 == now, "seed \(seed)")
        }
    }

    /// Some ConfigMaps, of which a few are immutable, and claims. Each may own later ones.
    private func state(_ random: inout SeededRandom, life: String) throws -> [Object] {
        var objects: [Object] = []
        for number in 0..<8 where random.chance(2, in: 3) {
            let maps = objects.filter { $0.kind == .configMap }
            let owner =
                maps.isEmpty || random.chance(1, in: 2) ? nil : maps[random.below(maps.count)]
            let yaml = "{data: {a: v\(random.below(3))}, immutable: \(random.chance(1, in: 4))}"
            let uid = "m\(number)" + (random.chance(1, in: 3) ? life : "")
            objects.append(
                number < 5
                    ? try make(.configMap, "m\(number)", yaml, uid: uid, owner: owner)
                    : try storage("c\(number)", owner: owner).claim)
        }
        return objects
    }

    @Test func aRewindReachesTheEarlierStateExceptForWhatItNames() throws {
        for seed in 0..<UInt64(300) {
            var random = SeededRandom(seed: seed)
            let (then, now) = try (state(&random, life: "a"), state(&random, life: "b"))
            let outcome = try decide(then: then, now: now, prunes: true)
            let after = outcome.applied(to: now)
            let named = Set(outcome.remainders.map(\.name.name))
            // What has an owner is left to that owner.
            let owned = Set((then + now).filter { $0.controllerOwner != nil }.map(\.name))
            func content(_ objects: [Object]) -> [String: JSON] {
                let plain = objects.filter { !named.contains($0.name) && !owned.contains($0.name) }
                return Dictionary(plain.map { ($0.name, $0.json["data"] ?? .null) }) { $1 }
            }
            #expect(content(after) == content(then), "seed \(seed)")
            #expect(
                try decide(then: then, now: now, prunes: true).fingerprint == outcome.fingerprint)
        }
    }

    @Test func noClaimIsLostWithoutPrune() throws {
        var endangered = 0
        for seed in 0..<UInt64(300) {
            var random = SeededRandom(seed: seed)
            let (then, now) = try (state(&random, life: "a"), state(&random, life: "b"))
            let subjects = try now.filter { _ in random.chance(2, in: 3) }.map { object in
                try Subject(action: then.first { $0.name == object.name }, object, now: object)
            }
            let outcome = try decide(subjects, then: then, now: now, isOneCommit: seed % 2 == 0)
            let kept = Set(outcome.applied(to: now).map(\.uid))
            for claim in now where claim.kind == .persistentVolumeClaim {
                #expect(kept.contains(claim.uid), "seed \(seed)")
            }
            if outcome.text.contains("keeps its data") || outcome.text.contains("deleted with it") {
                endangered += 1
            }
        }
        #expect(endangered > 30)
    }
}
