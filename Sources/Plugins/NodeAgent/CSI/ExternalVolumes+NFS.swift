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
    func mountNFS(_ use: VolumeUse, of pod: String, within deadline: Duration) async throws {
        let source: CoreV1.NFSVolumeSource = use.spec.ifPresent?.nfs ?? use.volume.nfs
        guard let program: String = HostProgram.find("mount.nfs") else {
            throw DriverError("mount.nfs is not installed on the node; Debian has it in nfs-common")
        }
        guard !source.server.hasPrefix("-") else {
            throw DriverError("\"\(source.server)\" is not the name of a server")
        }
        let target: String = local(use.path)
        let isIPv6: Bool = source.server.contains(":") && !source.server.hasPrefix("[")
        let export: String = (isIPv6 ? "[\(source.server)]" : source.server) + ":" + source.path
        let options: [String] =
            use.spec.mountOptions + (use.isReadOnly || source.readOnly ? ["ro"] : [])
        let arguments: [String] =
            [export, target] + (options.isEmpty ? [] : ["-o", options.joined(separator: ",")])
        let problem: String? = try await host.runtime.fileWork.run(
            Self.work(at: target), of: pod, within: deadline + .seconds(10)
        ) { _ in
            try Files.makeDirectories(target, mode: 0o750)
            do {
                let result: HostProgram.Result = try HostProgram.runBlocking(
                    program, arguments, within: deadline)
                return result.status == 0 ? nil : result.errorText
            } catch {
                return "\(error)"
            }
        }
        if let problem { throw DriverError("cannot mount \(export): \(problem)") }
    }

    func unmountNFS(at path: String, of pod: String) async throws {
        endUpkeep(of: path)
        let target: String = local(path)
        let code: Int32 = try await host.runtime.fileWork.run(Self.work(at: target), of: pod) { _ in
            guard try MountTable().contains(target) else { return 0 }
            return unsafe martlet_unmount(target)
        }
        guard code == 0 else { throw FileError(operation: "unmount", path: target, code: code) }
    }

    /// One name for both, so that a late mount cannot appear after its unmount.
    private static func work(at target: String) -> String { "the mount or unmount of \(target)" }

    /// Keeps the usage of a mount current, until the task is cancelled.
    func measure(_ path: String) async {
        let target: String = local(path)
        while let usage = try? await onThread({ FileSystemUsage(at: target) }), !Task.isCancelled {
            usages.withLock { $0[target] = usage }
            guard (try? await Task.sleep(for: .seconds(60))) != nil else { return }
        }
    }
}
