import Basics
import Glibc

/// jemalloc's count of allocations. A program with another allocator reports none.
struct AllocationMetrics: MetricSource {
    private typealias Control =
        @convention(c) (
            UnsafePointer<CChar>, UnsafeMutableRawPointer?, UnsafeMutablePointer<Int>?,
            UnsafeMutableRawPointer?, Int
        ) -> Int32

    func write(to text: inout MetricsText) {
        guard let symbol = unsafe dlsym(nil, "mallctl") else { return }
        let control: Control = unsafe unsafeBitCast(symbol, to: Control.self)
        var number: UInt64 = 1
        var size: Int = MemoryLayout<UInt64>.size
        // The statistics are those of the latest epoch.
        guard unsafe control("epoch", nil, nil, &number, size) == 0 else { return }
        var total: UInt64 = 0
        // Arena 4096 stands for all of them.
        for name in ["stats.arenas.4096.small.nrequests", "stats.arenas.4096.large.nrequests"] {
            guard unsafe control(name, &number, &size, nil, 0) == 0 else { return }
            total &+= number
        }
        text.sample(
            "martlet_allocations_total", .counter,
            "Heap allocations. Each thread reports its own with some delay.", value: String(total))
    }
}
