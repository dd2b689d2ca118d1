import Basics
import Host

/// What a container or the node has read from and written to one block device.
public struct DiskTraffic: Sendable, Hashable {
    /// A path such as `/dev/sda`, or the device's numbers if it has no name.
    var device: String
    var readBytes: Int64 = 0
    var writtenBytes: Int64 = 0
    var reads: Int64 = 0
    var writes: Int64 = 0

    /// The host's devices that have been used. Blocking.
    static func ofHost() -> [DiskTraffic] {
        KernelFile("/proc/diskstats").rows.compactMap { row -> DiskTraffic? in
            let counts: [Int64] = row.dropFirst(3).compactMap { Int64($0) }
            guard counts.count > 6, counts[0] > 0 || counts[4] > 0 else { return nil }
            return DiskTraffic(
                device: "/dev/" + row[2], readBytes: counts[2].saturatingMultiply(512),
                writtenBytes: counts[6].saturatingMultiply(512), reads: counts[0], writes: counts[4]
            )
        }
    }
}

extension Cgroup {
    private typealias Counter = WritableKeyPath<DiskTraffic, Int64>

    /// Empty if the kernel does not account the cgroup's I/O. Blocking.
    public func diskTraffic() -> [DiskTraffic] {
        var devices: [String: DiskTraffic] = [:]
        func read(_ file: String, _ counters: [Substring: Counter]) {
            // A row is `MAJOR:MINOR NAME COUNT` with v1, and `MAJOR:MINOR NAME=COUNT...` with v2.
            for row in KernelFile(path(file)).rows where row.count > 2 {
                let id: String = "\(row[0]):\(row[1])"
                let words: [Substring] = row.dropFirst(2).flatMap { $0.split(separator: "=") }
                for (name, text) in zip(words, words.dropFirst()) {
                    guard let counter = counters[name], let count = Int64(text) else { continue }
                    devices[id, default: DiskTraffic(device: id)][keyPath: counter] = count
                }
            }
        }
        if isV2 {
            read(
                "io.stat",
                [
                    "rbytes": \.readBytes, "wbytes": \.writtenBytes, "rios": \.reads,
                    "wios": \.writes,
                ])
        } else {
            read(
                "blkio.throttle.io_service_bytes_recursive",
                ["Read": \.readBytes, "Write": \.writtenBytes])
            read("blkio.throttle.io_serviced_recursive", ["Read": \.reads, "Write": \.writes])
        }
        return devices.sorted { $0.key < $1.key }.map { id, traffic in
            var named: DiskTraffic = traffic
            if let name = Files.linkTarget("/sys/dev/block/" + id)?.pathParts.last {
                named.device = "/dev/" + name
            }
            return named
        }
    }
}
