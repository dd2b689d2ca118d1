import Basics
import Glibc

/// Counts a search's calls of `Raft`, in memory that outlives the searching process.
///
/// A failed precondition ends that process. Its parent then reads which call was under way, and
/// starts another. That one makes the same calls up to the fatal one, and so knows the path to it.
final class RaftCalls: Sendable {
    /// The shared file, which child processes inherit.
    let descriptor: Int32
    private let address: UInt
    private let fatal: [Int]
    private let count: Locked<Int> = Locked(0)

    /// Makes a new file unless one is given. Returns nil if the system refuses.
    init?(descriptor inherited: Int32?, fatal: [Int]) {
        let size: Int = MemoryLayout<Int>.size
        descriptor = inherited ?? Self.makeFile(size: size)
        let memory: UnsafeMutableRawPointer? = unsafe mmap(
            nil, size, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0)
        address = UInt(bitPattern: memory)
        self.fatal = fatal
        guard address != .max else { return nil }
    }

    private static func makeFile(size: Int) -> Int32 {
        var name: [CChar] = Array("/dev/shm/raft-calls-XXXXXX".utf8CString)
        let descriptor: Int32 = unsafe mkstemp(&name)
        guard descriptor >= 0 else { return -1 }
        unsafe unlink(name)
        return unsafe write(descriptor, Bytes(repeating: 0, count: size), size) == size
            ? descriptor : -1
    }

    /// The number of the call that is under way, from 1 on; 0 between calls.
    private(set) var current: Int {
        get { unsafe UnsafePointer<Int>(bitPattern: address)?.pointee ?? 0 }
        set { unsafe UnsafeMutablePointer<Int>(bitPattern: address)?.pointee = newValue }
    }

    /// Whether an earlier process has come this far, and has printed what there was to say.
    var isRepeating: Bool { count.withLock { $0 } < fatal.last ?? 0 }

    /// See `SearchOptions.callRaft`.
    func make(_ call: () -> Void) -> Bool {
        let number: Int = count.withLock { count in
            count += 1
            return count
        }
        defer { current = 0 }
        guard !fatal.contains(number) else { return false }
        current = number
        call()
        return true
    }
}
