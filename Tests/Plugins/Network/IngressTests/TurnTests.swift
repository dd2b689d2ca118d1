import IngressRoutes
import Testing

@Test func `A turn starts where its first user says, and then only counts`() {
    let turn = Turn()
    let counts = [40, 7, 0].map { (start: UInt64) in turn.advance(by: 1) { start } }
    #expect(counts == [41, 42, 43])
}
