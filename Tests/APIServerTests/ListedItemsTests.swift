import APIServer
import Basics
import Kinds
import ObjectCache
import Objects
import Store
import Testing

@Suite(.timeLimit(.minutes(1))) struct ListedItemsTests {
    let objects = (0..<4).map { _ in
        CachedObject(
            KeyValue(
                key: ResourceKind.secret.key(namespace: "a", name: "b"), value: [],
                createRevision: 1, modRevision: 1, version: 1),
            kind: .secret, nameOnly: true)
    }[...]
    let item = Bytes(repeating: 7, count: 1_000)

    @Test func `Items stop at the limit, and each counts once`() {
        let (end, ending) = AsyncStream<Void>.makeStream()
        defer { ending.finish() }
        let listed = ListedItems(bytesMax: 2_500) { for await _ in end {} }
        for index in [0, 0, 0, 1, 2] { listed.keep(item[...], of: objects[index]) }
        listed.keep([1], of: objects[3])
        #expect(listed.find(objects) == [item, item, nil, [1]])
    }

    @Test func `Each expiry drops all items and makes room again`() async {
        let (waits, waiting) = AsyncStream<CheckedContinuation<Void, Never>>.makeStream()
        let listed = ListedItems(bytesMax: 2_500) {
            await withCheckedContinuation { _ = waiting.yield($0) }
        }
        var expiries = waits.makeAsyncIterator()
        for _ in 0..<3 {
            for object in objects { listed.keep(item[...], of: object) }
            let expiry = await expiries.next()
            #expect(listed.find(objects) == [item, item, nil, nil])
            expiry?.resume()
            while listed.find(objects) != [nil, nil, nil, nil], !Task.isCancelled {
                await Task.yield()
            }
        }
    }
}
