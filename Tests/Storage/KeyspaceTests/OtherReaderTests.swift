import Basics
import Glibc
import Keyspace
import KeyspaceInspection
import LMDB
import Testing

/// Processes that read the file beside the one that writes it, as `martlet-dump` does. What one of
/// them can see is not used again, and the file grows instead.
@Suite struct OtherReaderTests {
    /// Bytes by which the file grows while a key is written again and again.
    private func growth(_ fixture: Fixture) throws -> Int64 {
        let before = fixture.keyspace.fileUsage().bytes
        for _ in 0..<10 {
            for _ in 0..<20 { try fixture.put("hot", String(repeating: "x", count: 1500)) }
            _ = try fixture.compact(fixture.keyspace.revision)
            while try fixture.keyspace.compactStep() {}
        }
        return fixture.keyspace.fileUsage().bytes - before
    }

    private func used() throws -> Fixture {
        let fixture = try Fixture()
        for number in 0..<100 { try fixture.put("key-\(number)", "value") }
        _ = try growth(fixture)
        return fixture
    }

    // Exit tests can capture values since Swift 6.3.
    #if compiler(>=6.3)
        @Test func whatAKilledProcessWasReadingIsLetGoOf() async throws {
            let fixture = try used()
            await #expect(processExitsWith: .signal(SIGKILL)) { [path = fixture.path as String] in
                var options = Environment.Options()
                options.isReadOnly = true
                let environment = try Environment(path: path, options: options)
                let read = try environment.beginRead()
                kill(getpid(), SIGKILL)
                read.reset()
            }
            #expect(try growth(fixture) > 1 << 20)
            try fixture.keyspace.clearDeadReaders()
            #expect(try growth(fixture) < 1 << 18)
        }

        /// A pipe or a terminal may hold that up for ever.
        @Test func nothingIsHeldWhileSomethingIsShown() async throws {
            let fixture = try used()
            await #expect(processExitsWith: .signal(SIGKILL)) { [path = fixture.path as String] in
                try KeyspaceInspector(directory: path).keys(.all) { _ in kill(getpid(), SIGKILL) }
            }
            await #expect(processExitsWith: .signal(SIGKILL)) { [path = fixture.path as String] in
                try KeyspaceInspector(directory: path).changes(.all) { _ in kill(getpid(), SIGKILL)
                }
            }
            #expect(try growth(fixture) < 1 << 18)
        }
    #endif
}
