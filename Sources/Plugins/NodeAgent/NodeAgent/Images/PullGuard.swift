import AgentCore
import Basics
import Disks
import Glibc
import Host
import Logging
import PodRuntime

/// Keeps image pulls within the host's `DiskBudget`. The size of an image is known only once it is
/// unpacked, so the disk is watched meanwhile.
struct PullGuard: Sendable {
    /// Less is no sign that the pull writes: an image that is present is only looked up.
    private static let noticedBytes: UInt64 = 1 << 20
    /// Gives the pull the budget's widest margin, because it ends a moment after it is told to.
    private static let assumedBytes: UInt64 = 1 << 30

    let runtime: any ContainerRuntime
    let log: Logger

    /// Runs `pull`, and cancels it before it causes an eviction or an alarm. It
    /// then throws `PullFailure.noRoom`, as it does if the disk fills up between two looks.
    func run(_ pull: @escaping @Sendable () async throws -> RuntimeImage) async throws
        -> RuntimeImage
    {
        let folder: String = runtime.imageDirectory
        let budget: DiskBudget? = try await runtime.host.blocking { self.budget(at: folder) }
        guard let budget else { return try await pull() }
        return try await withThrowingTaskGroup(of: RuntimeImage.self) { group in
            group.addTask {
                do {
                    return try await pull()
                } catch  where "\(error)".contains("no space left on device") {
                    throw PullFailure.noRoom("\(error)")
                }
            }
            group.addTask { try await watch(folder, from: budget) }
            defer { group.cancelAll() }
            guard let image: RuntimeImage = try await group.next() else {
                throw CancellationError()
            }
            return image
        }
    }

    /// A budget that cannot be read is logged, and stops no pull. Blocking.
    private func budget(at folder: String) -> DiskBudget? {
        do {
            return try HostDisks(directory: Files.folder(of: runtime.host.directory))
                .budget(at: folder)
        } catch {
            // A runtime may name a folder that only it can see. No budget applies to that.
            if error.code == ENOENT, error.path == folder { return nil }
            log.warning("cannot read the disk budget for a pull into \(folder): \(error)")
            // Without the host's thresholds, the pull still must not fill the disk.
            return (try? DiskSpace(at: folder)).map { DiskBudget($0) }
        }
    }

    private func watch(_ folder: String, from start: DiskBudget) async throws -> RuntimeImage {
        let free: UInt64 = start.space.freeBytes
        let request = DiskBudget.Request(
            .image, bytes: 0, takenBytes: Self.assumedBytes, freeAtStart: free)
        let floor: UInt64 = start.floor(for: request).bytes
        var budget: DiskBudget = start
        while true {
            // No disk writes more than 4 MiB in a millisecond.
            let safe: UInt64 = budget.space.freeBytes.saturatingSubtract(floor) >> 22
            try await Task.sleep(for: .milliseconds(min(max(safe, 10), 1_000)))
            budget.space = try await runtime.host.blocking { try DiskSpace(at: folder) }
            if free.saturatingSubtract(budget.space.freeBytes) > Self.noticedBytes,
                let reason: String = budget.refusal(of: request)
            {
                throw PullFailure.noRoom("no room in \(folder): \(reason)")
            }
        }
    }
}
