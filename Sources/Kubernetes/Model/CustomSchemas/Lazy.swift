import Synchronization

/// A value that is computed on first use.
public final class Lazy<Value: Sendable>: Sendable {
    private let stored: Mutex<Value?> = Mutex(nil)

    public init() {}

    public func value(_ make: @Sendable () -> Value) -> Value {
        stored.withLock { (stored: inout Value?) -> Value in
            if let known: Value = stored { return known }
            let made: Value = make()
            stored = .some(made)
            return made
        }
    }
}
