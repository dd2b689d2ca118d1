import Host
import HostFiles
import TestSupport
import Testing

struct AgentLockTests {
    private let scratch = TemporaryDirectory()

    @Test func podsAreAbandonedFromTheAgentsEndUntilTheirs() throws {
        let lock = AgentLock(nodeDirectory: scratch.path)
        #expect(try lock.isAbandoned(waitingMilliseconds: 0) == false)
        let held = try lock.take()
        #expect(try lock.isAbandoned(waitingMilliseconds: 0) == false)
        held.release()
        #expect(try lock.isAbandoned(waitingMilliseconds: 10_000))
        lock.remove()
        #expect(try lock.isAbandoned(waitingMilliseconds: 0) == false)
    }

    @Test func aCopyOwnsNoPods() throws {
        try AgentLock(nodeDirectory: scratch.path).take().release()
        let copy = scratch.path + "/copy"
        try Files.makeDirectories(copy)
        try Files.write(try Files.read(scratch.path + "/agent.lock"), to: copy + "/agent.lock")
        #expect(try AgentLock(nodeDirectory: copy).isAbandoned(waitingMilliseconds: 0) == false)
    }
}
