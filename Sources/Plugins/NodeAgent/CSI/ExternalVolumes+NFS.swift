import AgentCore
import Basics
import CMartlet
import DriverClient
import Host
import Objects
import PodRuntime
import Resources
import Views
import Volumes

/// In-tree `nfs` volumes.
extension ExternalVolumes {
    func mountNFS(_ use: VolumeUse, within deadline: Duration) async throws {
        let source: CoreV1.NFSVolumeSource = use.spec.ifPresent?.nfs ?? use.volume.nfs
        guard let program: String = Subprocess.find("mount.nfs") else {
            throw DriverError("mount.nfs is not installed on the node; Debian has it in nfs-common")
        }
        guard !source.server.hasPrefix("-") else {
            throw DriverError("\"\(source.server)\" is not the name of a server")
        }
        let target: String = local(use.path)
        try await host.runtime.blocking { try Files.makeDirectories(target, mode: 0o750) }
        let isIPv6: Bool = source.server.contains(":") && !source.server.hasPrefix("[")
        let export: String = (isIPv6 ? "[\(source.server)]" : source.server) + ":" + source.path
        let options: [String] =
            use.spec.mountOptions + (use.isReadOnly || source.readOnly ? ["ro"] : [])
        let seconds = String(deadline.wholeMilliseconds / 1_000)
        var arguments: [String] = ["--kill-after=5", seconds, program, export, target]
        if !options.isEmpty { arguments += ["-o", options.joined(separator: ",")] }
        // Never abandoned, or the mount could appear after the pod's clean-up.
        let result: Subprocess.Result = try await onOwnThread { [arguments] in
            try Subprocess.runBlocking("timeout", arguments)
        }
        guard result.status == 0 else {
            let problem: String =
                result.status == 124 ? "no answer in \(seconds) s" : result.errorText
            throw DriverError("cannot mount \(export): \(problem)")
        }
    }

    func unmountNFS(at path: String) async throws {
        endUpkeep(of: path)
        guard try await isMounted(path) else { return }
        let target: String = local(path)
        let code: Int32 = try await onOwnThread { unsafe martlet_unmount(target) }
        guard code == 0 else { throw FileError(operation: "unmount", path: target, code: code) }
    }

    /// Keeps the usage of a mount current, until the task is cancelled.
    func measure(_ path: String) async {
        let target: String = local(path)
        while let usage = try? await onOwnThread({ FileSystemUsage(at: target) }), !Task.isCancelled
        {
            usages.withLock { $0[target] = usage }
            guard (try? await Task.sleep(for: .seconds(60))) != nil else { return }
        }
    }
}
