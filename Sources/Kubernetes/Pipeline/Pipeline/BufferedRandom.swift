import Basics
import Glibc
package import ObjectCache

/// The kernel's random numbers, without a system call for each one.
package struct BufferedRandom: RandomNumberGenerator {
    /// `getentropy` returns at most 256 bytes.
    private static let wordsPerCall: Int = 32
    private static let unused: Locked<[UInt64]> = Locked([])

    private let simulation: SimulatedInputs?

    /// In a simulation, the numbers are those of the cache's process.
    package init(_ cache: ObjectCache? = nil) { simulation = cache?.simulation }

    package func next() -> UInt64 {
        if let simulation { return simulation.random() }
        if let word: UInt64 = Self.unused.withLock({ $0.popLast() }) { return word }
        var words: [UInt64] = Array(repeating: 0, count: Self.wordsPerCall)
        guard unsafe getentropy(&words, Self.wordsPerCall * 8) == 0 else {
            return UInt64.random(in: .min ... .max)
        }
        let word: UInt64 = words.removeLast()
        Self.unused.withLock { [words] in $0 = words }
        return word
    }
}
