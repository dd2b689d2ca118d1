import Glibc

/// By default jemalloc returns an arena's free memory only while that arena is busy, so a server
/// would keep what its last large request took. See docs/internals/decisions/0010-allocator.md.
enum FreeMemory {
    private typealias Control =
        @convention(c) (
            UnsafePointer<CChar>, UnsafeMutableRawPointer?, UnsafeMutablePointer<Int>?,
            UnsafeMutableRawPointer?, Int
        ) -> Int32

    /// Has a thread return memory that is free for five seconds. With `MALLOC_CONF` or another
    /// allocator, nothing changes.
    static func returnPromptly() {
        guard unsafe getenv("MALLOC_CONF") == nil, let symbol = unsafe dlsym(nil, "mallctl") else {
            return
        }
        let control: Control = unsafe unsafeBitCast(symbol, to: Control.self)
        var (arenas, size): (UInt32, Int) = (0, MemoryLayout<UInt32>.size)
        guard unsafe control("arenas.narenas", &arenas, &size, nil, 0) == 0 else { return }
        var milliseconds: Int = 5000
        // The first name is for the arenas that do not exist yet, whose own names fail.
        for name in ["arenas"] + (0..<arenas).map({ "arena.\($0)" }) {
            _ = unsafe control(
                name + ".dirty_decay_ms", nil, nil, &milliseconds, MemoryLayout<Int>.size)
        }
        var isOn: Bool = true
        _ = unsafe control("background_thread", nil, nil, &isOn, MemoryLayout<Bool>.size)
    }
}
