import CRI
import Host
import NIOPosix
import Resources
import Supervisor

extension HostCheck {
    /// Starts a pod sandbox on the file system of `dataDirectory`, which need not exist. A child
    /// does so in namespaces of its own, which take its processes, mounts and links along.
    static func sandbox(dataDirectory: String) -> HostCheck {
        func result(_ problem: String?) -> HostCheck {
            HostCheck(name: "pod sandbox", problem: problem)
        }
        var parent: String =
            dataDirectory.hasPrefix("/") ? dataDirectory : currentDirectory() + "/" + dataDirectory
        while !Files.exists(parent), parent.count > 1 { parent = Files.folder(of: parent) }
        let folder: String = "\(parent)/.martlet-check-\(UInt32.random(in: 0...UInt32.max))"
        let program: String
        do {
            program = try executablePath()
            try Files.makeDirectory(folder, mode: 0o700)
        } catch {
            return result("\(error)")
        }
        defer { Files.remove(folder) }
        // The child cannot move the processes outside its PID namespace.
        EnclosingCgroup().delegate()
        let script: String = """
            ip link set lo up && mkdir -p /run/martlet && mount -t tmpfs tmpfs /run/martlet &&
            "$0" check --sandbox-in "$1"
            """
        let namespaces: [String] = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
        return result(shell(script, prefix: namespaces, arguments: [program, folder]))
    }

    /// The child's part: runs a containerd in `folder`. Nil if a sandbox has started in it.
    package static func trySandbox(in folder: String) async throws -> String? {
        let runtime = try await CRIRuntime(
            .containerd(mirrors: []), directory: folder, nodeName: "check",
            clusterID: String(UInt32.random(in: 0...UInt32.max)), podRange: nil,
            group: MultiThreadedEventLoopGroup.singleton, log: .process)
        await runtime.trySandbox()
        let problem: String? = runtime.problem
        await runtime.stopEverything(graceMilliseconds: 0)
        await runtime.shutdown()
        return problem
    }
}
