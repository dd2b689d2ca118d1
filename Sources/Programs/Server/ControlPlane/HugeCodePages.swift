import Dispatch
import Glibc
import Host

/// A request runs through code on hundreds of pages, and each costs a miss in the TLB. See
/// docs/decisions/0012-compiler-flags.md.
enum HugeCodePages {
    private static let pageBytes: UInt = 2 << 20
    /// `MADV_COLLAPSE` of Linux 6.1.
    private static let collapse: Int32 = 25

    /// Asks the kernel to map the program's code with huge pages. They stay shared pages of its
    /// file. A kernel or file system that cannot do so refuses, and nothing changes.
    static func request() {
        DispatchQueue.global().async {
            let image = UInt(bitPattern: #dsohandle)
            for line in (Files.readText("/proc/self/maps") ?? "").split(separator: "\n") {
                let words: [Substring] = line.split(separator: " ")
                let bounds: [UInt] = words[0].split(separator: "-").compactMap {
                    UInt($0, radix: 16)
                }
                guard words.count > 1, words[1] == "r-xp", bounds.count == 2, bounds[1] > image
                else { continue }
                let start: UInt = (bounds[0] + pageBytes - 1) / pageBytes * pageBytes
                let end: UInt = max(start, bounds[1] / pageBytes * pageBytes)
                // One at a time, because a page that is busy ends the call.
                for page in stride(from: start, to: end, by: Int(pageBytes)) {
                    _ = unsafe madvise(.init(bitPattern: page), Int(pageBytes), collapse)
                }
                return
            }
        }
    }
}
