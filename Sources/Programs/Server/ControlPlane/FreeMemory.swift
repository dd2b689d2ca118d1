import Glibc
import Host

/// By default jemalloc returns an arena's free memory only while that arena is busy, so a server
/// would keep what its last large request took. See docs/internals/decisions/0010-allocator.md.
enum FreeMemory {
    private typealias Control =
        @convention(c) (
            UnsafePointer<CChar>, UnsafeMutableRawPointer?, UnsafeMutablePointer<Int>?,
            UnsafeMutableRawPointer?, Int
        ) -> Int32

    /// Has idle arenas return their free memory too, until the task is cancelled. With
    /// `MALLOC_CONF` or another allocator, it does nothing.
    static func keepReturning() async {
        guard unsafe getenv("MALLOC_CONF") == nil, let symbol = unsafe dlsym(nil, "mallctl") else {
            return
        }
        let control: Control = unsafe unsafeBitCast(symbol, to: Control.self)
        // That number stands for all arenas.
        while !Task.isCancelled, unsafe control("arena.4096.decay", nil, nil, nil, 0) == 0 {
            await Pulse.deadlines.nextBeat(ofMilliseconds: 5_000)
        }
    }
}
