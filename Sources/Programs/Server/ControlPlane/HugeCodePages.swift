import Dispatch
import Glibc
import Host

/// A request runs through code on hundreds of pages, and each costs a miss in the TLB. See
/// docs/internals/decisions/0012-compiler-flags.md.
enum HugeCodePages {
    private static let pageBytes: UInt = 2 << 20
    /// `MADV_COLLAPSE` of Linux 6.1.
    private static let collapse: Int32 = 25
    private static let attemptsMax: Int = 9

    /// Asks the kernel to map the program's code with huge pages. They stay shared pages of its
    /// file. A kernel or file system that cannot do so refuses, and nothing changes.
    static func request(afterSeconds seconds: Int = 0) {
        DispatchQueue.global().asyncAfter(deadline: .now() + .seconds(seconds)) {
            request(pages(), attempt: 1)
        }
    }

    /// A page is busy while it is written to the disk, or another process is mapping it.
    private static func request(_ pages: [UInt], attempt: Int) {
        let busy: [UInt] = pages.filter {
            unsafe madvise(.init(bitPattern: $0), Int(pageBytes), collapse) != 0 && errno == EAGAIN
        }
        guard !busy.isEmpty, attempt < attemptsMax else { return }
        DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(50 << attempt)) {
            request(busy, attempt: attempt + 1)
        }
    }

    /// The addresses of the huge pages that lie wholly within the code.
    private static func pages() -> [UInt] {
        let function: @convention(c) () -> Void = {}
        let inside: UInt = unsafe unsafeBitCast(function, to: UInt.self)
        for line in (Files.kernelText("/proc/self/maps") ?? "").split(separator: "\n") {
            let words: [Substring] = line.split(separator: " ")
            guard words.count > 1, words[1] == "r-xp" else { continue }
            let bounds: [UInt] = words[0].split(separator: "-").compactMap { UInt($0, radix: 16) }
            guard bounds.count == 2, bounds[0] <= inside, inside < bounds[1] else { continue }
            let start: UInt = (bounds[0] + pageBytes - 1) / pageBytes * pageBytes
            return Array(
                stride(from: start, to: bounds[1] / pageBytes * pageBytes, by: Int(pageBytes)))
        }
        return []
    }
}
