import Basics
import Keyspace
import Testing

@Test(arguments: [0, 1 << 20])
func `A key recreated in one transaction has no previous value`(memoryBytes: Int) throws {
    let fixture = try Fixture { $0.recentEventBytesMax = memoryBytes }
    try fixture.put("a", "stale")
    let watch = WatchRequest(.key("a"), startRevision: 3, wantsPrevious: true)
    let listener = Listener(fixture.keyspace.watch(watch))
    _ = try fixture.transaction(
        TransactionRequest(success: [.deleteRange(DeleteRangeRequest(.all)), .put("a", "fresh")]))
    listener.pull()
    #expect(listener.text == "-a(stale)@3 +a@3 |3")
}
