import AgentCore
import Host

/// Whether a private containerd mounts the containers' overlays with the option `volatile`.
///
/// Without it, the end of each container and sandbox syncs the whole file system. With it, a
/// container's own files are never synced, which is safe because no container starts twice.
/// New image layers and the containers' volumes are then no longer synced in passing, so the node
/// syncs them itself.
package enum VolatileOverlays {
    /// containerd has the setting since 1.6.24 and 1.7.4. But the kernel refuses to mount a
    /// volatile overlay again, and before 1.7.19 containerd does so after it has looked into a new
    /// container. No release of 1.6 can sync the layers of a pull.
    package static func areUsed(
        snapshotter: String?, containerd version: some StringProtocol,
        kernel: String = Files.kernelText("/proc/sys/kernel/osrelease") ?? ""
    ) -> Bool {
        snapshotter == "overlayfs" && version.isRelease(atLeast: [1, 7, 19])
            && kernel.isRelease(atLeast: [5, 10])
    }

    /// Writes back the file system that holds the folder, as the unmount of an overlay would.
    package static func sync(_ folder: String) async throws {
        try await onThread {
            _ = try HostProgram.output("sync", ["-f", folder], within: .seconds(3_600))
        }
    }

    /// What containerd's configuration then has in addition.
    package static let settings: String = """
        [plugins."io.containerd.snapshotter.v1.overlayfs"]
        mount_options = ["volatile"]
        [plugins."io.containerd.grpc.v1.cri"]
        image_pull_with_sync_fs = true

        """
}
