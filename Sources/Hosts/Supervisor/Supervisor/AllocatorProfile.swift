import Glibc

/// jemalloc's settings for a child process. A `MALLOC_CONF` that the user has set takes precedence.
package enum AllocatorProfile {
    case standard
    /// For a process with few busy threads, where more arenas only hold more free memory.
    case compact
    /// For a mostly idle process. By default jemalloc keeps an idle thread's free memory.
    case idle

    /// What to add to the child's environment.
    package var variables: [String] {
        guard self != .standard, unsafe getenv("MALLOC_CONF") == nil else { return [] }
        let compact: String = "MALLOC_CONF=narenas:1,background_thread:true,dirty_decay_ms:1000"
        let caches: String = ",tcache_max:1024,tcache_nslots_small_min:2,tcache_nslots_small_max:8"
        return [self == .idle ? compact + caches : compact]
    }
}
