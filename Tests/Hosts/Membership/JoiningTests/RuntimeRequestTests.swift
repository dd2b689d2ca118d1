import Host
import HostFiles
import Joining
import TestSupport
import Testing

struct RuntimeRequestTests {
    private let scratch = TemporaryDirectory()
    private var directory: DataDirectory { DataDirectory(scratch.path) }

    init() throws { _ = try directory.layOutNew(ClusterShape(replicaCount: 1)) }

    @Test func theRuntimeStaysWhileItsPodsCannotBeListed() throws {
        var request = RuntimeSettings.Request()
        request.kind = .simulated
        #expect(try RuntimeSettings.resolve(request, in: directory.load()).kind == .simulated)
        try Files.symbolicLink(directory.nodePath("node-1"), to: "nowhere")
        #expect(throws: HostError.self) {
            try RuntimeSettings.resolve(request, in: directory.load())
        }
    }
}
