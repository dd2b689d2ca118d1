import Configuration
import HostFiles
import Testing

struct MountTests {
    private let mount: NodeMount = NodeMount(
        node: "node-2", containerPath: "/data", hostPath: "/disk", isReadOnly: false)

    @Test func aMountMustExistIfItsNodeDoes() {
        var local = LocalOptions()
        local.mounts = [mount]
        #expect(local.goneMount(among: ["node-2"]) { $0 == "/disk" } == nil)
        #expect(local.goneMount(among: ["node-1"]) { _ in false } == nil)
        let problem: String = local.goneMount(among: ["node-2"]) { _ in false } ?? ""
        #expect(problem.hasPrefix("/disk is gone") && problem.hasSuffix("--kind-config"))
    }

    @Test func aRestoreDropsMountsOnlyOnPurpose() {
        let last: RememberedFlags = RememberedFlags(flags: [
            GivenFlag(name: "kind-mount", value: mount.description)
        ])
        func problem(_ change: (inout LocalOptions) -> Void) -> String? {
            var local = LocalOptions()
            change(&local)
            return local.droppedMounts(ofSaved: last)
        }
        let silent: String = problem { _ in } ?? ""
        #expect(silent.contains("extraMounts (/disk at /data)"))
        #expect(silent.contains("--kind-config"))
        #expect(problem { $0.mounts = [mount] } == nil)
        #expect(problem { $0.nodeNames = ["node-1"] } == nil)
        let none: RememberedFlags = RememberedFlags()
        #expect(LocalOptions().droppedMounts(ofSaved: none) == nil)
    }
}
