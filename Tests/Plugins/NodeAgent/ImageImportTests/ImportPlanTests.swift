import AgentCore
import Basics
import Documents
import PodRuntime
import Testing

@Suite struct ImportPlanTests {
    /// A runtime and its record.
    private struct Node {
        var tags: [String: String] = ["pulled": "foreign"]
        var ids: Set<String> = ["foreign", "untagged"]
        var given: [ImportedImage] = []

        var present: [RuntimeImage] {
            ids.sorted().map { id in
                var image = RuntimeImage(id: id)
                image.tags = tags.filter { $0.value == id }.keys.sorted()
                return image
            }
        }

        mutating func load(_ image: ImportedImage) {
            given.append(image)
            tags[image.name] = image.id
            ids.insert(image.id)
        }

        mutating func follow(_ wanted: [ImportedImage], used: Set<String>) {
            let (plan, before) = (ImportPlan(wanted: wanted, given: given), present)
            for tag in plan.staleTags(in: before) { tags[tag] = nil }
            for image in plan.missing(from: before) { load(image) }
            let replaced = Set(plan.replaced(in: present).map(\.id))
            ids.subtract(replaced.subtracting(used))
            given = plan.record(sparing: replaced.intersection(used))
        }
    }

    private func image(_ name: String, _ id: String) -> ImportedImage {
        ImportedImage(name: name, id: id, manifest: .null, digestNames: [], blobs: [])
    }

    @Test(arguments: UInt64(1)...30)
    func aNodeEndsWithTheLibraryAndWhatItPulled(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var (node, library) = (Node(), [String: String]())
        for _ in 0..<100 {
            let (name, id) = ("tag-\(random.below(3))", "id-\(random.below(6))")
            switch random.below(5) {
            // An import that the node misses, a removal, and an import that is killed.
            case 0, 1: library[name] = id
            case 2: library[name] = nil
            case 3: node.load(image(name, id))
            default:
                let used: Set<String> = node.ids.intersection([id])
                node.follow(library.sorted(by: <).map { image($0.key, $0.value) }, used: used)
                #expect(node.tags == library.merging(["pulled": "foreign"]) { $1 })
                #expect(node.ids == used.union(library.values).union(["foreign", "untagged"]))
            }
        }
    }

    @Test func aTagThatAPullHasMovedStays() {
        var node = Node()
        node.load(image("app", "first"))
        node.tags["app"] = "foreign"
        node.follow([image("app", "first")], used: [])
        node.follow([], used: [])
        #expect(node.tags["app"] == "foreign" && !node.ids.contains("first"))
    }
}
