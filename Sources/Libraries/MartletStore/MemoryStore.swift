import Basics
import Glibc
import Host
import Keyspace
package import Store

/// A store that lives only as long as this object, for tests.
///
/// It has the keyspace of a real store without its log, so revisions, transactions and watches
/// behave alike. Leases expire by the real clock, or at once with `advance(seconds:)`.
public final class MemoryStore: KeyValueStore, StoreBackend {
    private let open: Locked<LoglessStore?>
    private let expiry: Task<Void, Never>

    public init() throws(EmbeddedStoreError) {
        let store: LoglessStore
        do { store = LoglessStore(try Self.unlinkedKeyspace()) } catch {
            throw EmbeddedStoreError(error)
        }
        open = Locked(store)
        expiry = Task {
            while (try? await Task.sleep(for: .milliseconds(100))) != nil { store.expireLeases() }
        }
    }

    deinit { close() }

    public var handle: StoreHandle { StoreHandle(self) }

    /// Lets so many seconds pass for the leases, and ends those that are due.
    ///
    /// A session is not renewed meanwhile, so it is lost as if its process had been paused.
    public func advance(seconds: UInt32) {
        open.withLock { $0 }?.expireLeases(skippingMilliseconds: 1000 * UInt64(seconds))
    }

    /// Drops the data, and ends all watches with `closed`.
    public func close() {
        expiry.cancel()
        open.withLock { $0.take() }?.stop()
    }

    package func store() throws(EmbeddedStoreError) -> any Store {
        guard let store: LoglessStore = open.withLock({ $0 }) else { throw .closed }
        return store
    }

    /// Its files have no names once it is open, so a crash leaves nothing behind.
    private static func unlinkedKeyspace() throws -> Keyspace {
        let folder: String = unsafe access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp"
        let path: String = "\(folder)/martlet-memory-\(UInt64.random(in: 0 ... .max))"
        try Files.makeDirectory(path, mode: 0o700)
        defer { Files.remove(path) }
        var options = Keyspace.Options()
        // Thousands of tests may each have a store open.
        options.mapBytes = 1 << 32
        return try Keyspace.open(directory: path, options: options)
    }
}
