import Basics

/// The time of the process that uses a store: the real one, or that of a simulation.
///
/// Code that waits and measures with this clock runs unchanged under `MartletSimulation`.
///
/// ```swift
/// try await store.clock.sleep(for: .seconds(1))
/// ```
public struct StoreClock: Clock {
    /// A moment of one process. It means nothing to another process.
    public struct Instant: InstantProtocol {
        let offset: Duration

        public func advanced(by duration: Duration) -> Instant {
            Instant(offset: offset + duration)
        }
        public func duration(to other: Instant) -> Duration { other.offset - offset }
        public static func < (left: Instant, right: Instant) -> Bool { left.offset < right.offset }
    }

    let backend: any StoreBackend

    public var now: Instant { Instant(offset: backend.now) }
    public var minimumResolution: Duration { .microseconds(1) }

    /// Throws `CancellationError` if the task is cancelled first.
    public func sleep(until deadline: Instant, tolerance: Duration? = nil) async throws {
        try await backend.sleep(until: deadline.offset)
    }
}

/// Random numbers from the system, or from the seed of a simulation.
public struct StoreRandom: RandomNumberGenerator, Sendable {
    let backend: any StoreBackend

    public func next() -> UInt64 { backend.randomBits() }
}

extension KeyValueStore {
    /// Use it instead of `Task.sleep`, `Date` and `ContinuousClock`, so that a simulation can run
    /// your code.
    public var clock: StoreClock { StoreClock(backend: handle.backend) }

    /// Use it for IDs and jitter, so that a simulation can repeat a run.
    ///
    /// ```swift
    /// var random = store.random
    /// let id = Int.random(in: 0..<Int.max, using: &random)
    /// ```
    public var random: StoreRandom { StoreRandom(backend: handle.backend) }
}

extension StoreClock.Instant {
    var monotonic: MonotonicTime {
        MonotonicTime(nanoseconds: UInt64(clamping: offset.attoseconds / 1_000_000_000))
    }

    init(_ time: MonotonicTime) { self.init(offset: .nanoseconds(time.nanoseconds)) }
}
