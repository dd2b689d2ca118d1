import Glibc
import Host
import Isolation
import Testing

struct TiedProcessTests {
    @Test func `A setup that hangs is killed at the deadline`() async throws {
        let (error, code) = try await setUp("exec sleep 120", seconds: 0)
        #expect(error?.hasPrefix("RootlessKit has not made the cluster's namespaces") == true)
        #expect(code == 128 + SIGKILL)
    }

    @Test func `A setup that fails keeps its exit code`() async throws {
        let (error, code) = try await setUp("exit 3", seconds: 120)
        #expect(error == nil && code == 3)
    }

    private func setUp(_ script: String, seconds: UInt64) async throws -> (String?, Int32) {
        try await onThread {
            let child = try TiedProcess(["sh", "-c", script], fourthDescriptor: dup(STDERR_FILENO))
            do { try child.awaitNamespaces(seconds: seconds) { false } } catch {
                return ("\(error)", child.wait())
            }
            return (nil, child.wait())
        }
    }
}
