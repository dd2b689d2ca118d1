import AgentCore
import CRI
import Resources
import Testing

@Suite struct DefaultHandlerTests {
    private static let base: String = """
        [plugins."io.containerd.grpc.v1.cri".containerd]
        snapshotter = "overlayfs"
        runtimes.runc.runtime_type = "io.containerd.runc.v2"
        runtimes.runc.options.Root = "/run/runc"

        """
    private static let crun: String = """
        runtimes.crun.runtime_type = "io.containerd.runc.v2"
        runtimes.crun.options.Root = "/run/crun"
        runtimes.crun.options.BinaryName = "/usr/bin/crun"

        """

    private func allows(_ more: String) throws -> Bool {
        let settings = try TOMLSettings(Self.base + more, file: "config.toml")
        #expect(settings.using(.systemd).allowsCrunAsDefault == settings.allowsCrunAsDefault)
        return settings.allowsCrunAsDefault
    }

    @Test func `crun stands in where it is installed`() throws {
        #expect(try allows(Self.crun))
        #expect(try allows(Self.crun + "runtimes.nvidia.runtime_type = 'io.containerd.runc.v2'"))
        #expect(try !allows(""))
        #expect(try !allows(Self.crun.replacing("bin/crun", with: "bin/other")))
    }

    @Test(arguments: [
        "default_runtime_name = 'runc'", "runtimes.runc.options.BinaryName = '/usr/bin/wrapper'",
        "runtimes.runc.base_runtime_spec = '/etc/strict.json'",
        "runtimes.crun.pod_annotations = ['*']",
        "runtimes.untrusted.runtime_type = 'io.containerd.runsc.v1'",
        "untrusted_workload_runtime.runtime_type = 'io.containerd.runsc.v1'",
    ])
    func `What a drop-in file has set stays in effect`(line: String) throws {
        #expect(try !allows(Self.crun + line))
    }

    @Test(arguments: 0..<4, 0..<4) func `No feature is lost with crun`(runc: Int, crun: Int) {
        let handlers: [RuntimeFeatures.Handler] = [("", runc), ("crun", crun)].map {
            RuntimeFeatures.Handler(
                name: $0, hasUserNamespaces: $1 & 1 != 0, hasRecursiveReadOnly: $1 & 2 != 0)
        }
        #expect(RuntimeFeatures(handlers: handlers).hasAllOfDefault("crun") == (runc & ~crun == 0))
        #expect(RuntimeFeatures().hasAllOfDefault("crun"))
    }
}
