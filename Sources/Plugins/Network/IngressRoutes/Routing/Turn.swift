import Synchronization

/// The counter behind a rotation among backends. Its first user chooses where it starts, so that
/// routes that are compiled again and again do not favour their first backend.
package struct Turn: ~Copyable, Sendable {
    private let count: Atomic<UInt64> = Atomic(0)

    package init() {}

    /// Adds `step` and returns the sum. `start` is called only while the counter is 0.
    package func advance(by step: UInt64, from start: () -> UInt64) -> UInt64 {
        if count.load(ordering: .relaxed) == 0 {
            _ = count.compareExchange(expected: 0, desired: start(), ordering: .relaxed)
        }
        return count.wrappingAdd(step, ordering: .relaxed).newValue
    }
}
