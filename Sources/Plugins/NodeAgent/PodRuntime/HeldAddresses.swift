package import Basics

/// Keeps new pods from getting addresses at which the cluster still looks for other pods. The
/// records of the addresses do not survive a stop, but the pods' statuses do. Blocking.
package final class HeldAddresses: Sendable {
    /// By then, Services and policies have followed the pods' new statuses.
    private static let holdMilliseconds: UInt64 = 60_000
    /// This stands for the id of the sandbox that has the address.
    private static let owner: String = "held by martlet"

    private let folder: AddressFolder
    /// This is nil while nothing is held.
    private let end: Locked<MonotonicTime?> = Locked(nil)

    package init(folder: AddressFolder) { self.folder = folder }

    /// Holds those of the addresses that no sandbox has.
    package func hold(_ addresses: [IPAddress], now: MonotonicTime) throws {
        end.withLock { $0 = now.advanced(milliseconds: Self.holdMilliseconds) }
        if !addresses.isEmpty { try folder.reserve(addresses, for: Self.owner) }
    }

    package func isDue(at now: MonotonicTime) -> Bool {
        end.withLock { $0.map { $0 <= now } ?? false }
    }

    /// Frees all that is held, also by an earlier agent.
    package func release() throws {
        try folder.release(Self.owner)
        end.withLock { $0 = nil }
    }
}
