import Basics
import CustomSchemas
import Documents
import Objects
import Testing

private let names = ["a", "b", "kind", "metadata"]

private func value(_ random: inout SeededRandom, depth: Int) -> JSON {
    let scalars: [JSON] = [.null, true, 7, 1.5, "x\"}", .double(-0x1p63), [:], []]
    if depth > 0, depth > 3 || random.chance(1, in: 3) { return scalars[random.below(8)] }
    if depth > 0, random.chance(1, in: 4) {
        return .array((0..<random.below(3)).map { _ in value(&random, depth: depth + 1) })
    }
    var object: JSON = [:]
    for name in names where random.chance(1, in: 2) {
        object[name] = value(&random, depth: depth + 1)
    }
    return object
}

private func schema(_ random: inout SeededRandom, depth: Int) -> JSON {
    var node: JSON = [:]
    let flags = [
        "nullable", "x-kubernetes-preserve-unknown-fields", "x-kubernetes-embedded-resource",
    ]
    for flag in flags where random.chance(1, in: 4) { node[flag] = true }
    if random.chance(1, in: 6) { node["default"] = value(&random, depth: 3) }
    guard depth < 3 else { return node }
    if random.chance(1, in: 3) { node["items"] = schema(&random, depth: depth + 1) }
    for name in names where random.chance(1, in: 2) {
        node.set(schema(&random, depth: depth + 1), at: "properties", name)
    }
    return node
}

@Test(arguments: [false, true])
func `Text that passes as unchanged is unchanged as a document`(withDefaults: Bool) throws {
    var random = SeededRandom(seed: 97)
    var (passed, changed) = (0, 0)
    for _ in 0..<1500 {
        let node = SchemaNode(root: schema(&random, depth: 0))
        var bytes = StoredValue.encode(value(&random, depth: 0))
        // The second round has the result of the first.
        for _ in 0..<2 {
            let stored = try StoredValue(bytes)
            var json = try stored.decode()
            if withDefaults { node.applyDefaults(&json) } else { node.pruneConverted(&json) }
            bytes = StoredValue.encode(json)
            if bytes != stored.value { changed += 1 }
            guard node.leavesUnchanged(stored, withDefaults: withDefaults) else { continue }
            passed += 1
            try #require(bytes == stored.value, "\(json)")
        }
    }
    #expect(passed > 1000 && changed > 300)
}

@Test func `A replaced start gives the value that encoding would`() throws {
    var random = SeededRandom(seed: 97)
    for _ in 0..<200 {
        let spec = value(&random, depth: 0)
        let versions = (0..<2).map { _ in
            JSON.string("g/v" + String(repeating: "1", count: random.below(9)))
        }
        let starts = versions.map { Bytes((["apiVersion": $0] as JSON).bytes().dropLast()) }
        let values = versions.map { StoredValue.encode(["apiVersion": $0, "spec": spec]) }
        let stored = try StoredValue(values[0])
        #expect(stored.replacingStart(count: starts[0].count, with: starts[1]) == values[1])
        #expect(stored.replacingStart(count: stored.body.count, with: starts[1]) == nil)
    }
}

/// Behind an index, the same steps take the general way.
@Test func `A path's leading fields find what its other steps would`() throws {
    var random = SeededRandom(seed: 3)
    let steps = names.map { "." + $0 } + ["[0]", "[*]"]
    var found = 0
    for _ in 0..<2000 {
        let text = (0...random.below(3)).map { _ in steps[random.below(steps.count)] }.joined()
        let json = value(&random, depth: 0)
        let (quick, plain) = (try #require(JSONPath(text)), try #require(JSONPath("[0]" + text)))
        #expect(quick.first(in: json) == plain.first(in: [json]), "\(text) in \(json)")
        if quick.first(in: json) != .none { found += 1 }
    }
    #expect(found > 200)
}
