import Basics
import CMartlet
import Glibc
import Host
import Objects
package import Resources

/// What the node says of itself.
package struct HostFacts: Sendable {
    var hostname: String
    package var kernel: String
    package var osImage: String
    package var architecture: String
    package var machineID: String
    package var bootID: String
    package var systemUUID: String
    package var processors: Int64
    package var memoryBytes: Int64
    package var diskBytes: Int64
    package var hostIP: String
    /// Empty in an IPv4 cluster.
    package var hostIPv6: String = ""
    package var settings: NodeSettings = NodeSettings()

    /// Blocking reads of /proc and /etc.
    package static func read(directory: String) -> HostFacts {
        var name = utsname()
        unsafe uname(&name)
        var disk = statvfs()
        let hasDisk = unsafe statvfs(directory, &disk) == 0
        let enclosing = EnclosingCgroup()
        return HostFacts(
            hostname: text(name.nodename), kernel: text(name.release), osImage: osName(),
            architecture: architecture(text(name.machine)),
            machineID: line("/etc/machine-id"), bootID: line("/proc/sys/kernel/random/boot_id"),
            systemUUID: line("/sys/class/dmi/id/product_uuid"),
            processors: enclosing.processors(of: Int64(sysconf(Int32(_SC_NPROCESSORS_ONLN)))),
            memoryBytes: enclosing.memoryBytes(of: memory()),
            diskBytes: hasDisk ? Int64(disk.f_blocks) * Int64(disk.f_frsize) : 0,
            hostIP: PodNetwork.text(martlet_net_host_address()))
    }

    private static func line(_ path: String) -> String {
        // These only describe the node, and some are for root alone.
        let text = (try? Files.readTextIfPresent(path)) ?? ""
        return text.split(separator: "\n").first.map(String.init) ?? ""
    }

    /// A field of `utsname` as text.
    private static func text<Field>(_ field: Field) -> String {
        unsafe withUnsafeBytes(of: field) { raw in
            unsafe String(decoding: raw.prefix { $0 != 0 }, as: UTF8.self)
        }
    }

    private static func osName() -> String {
        for line in ((try? Files.readTextIfPresent("/etc/os-release")) ?? "").split(separator: "\n")
        where line.hasPrefix("PRETTY_NAME=") {
            return line.dropFirst(12).filter { $0 != "\"" }
        }
        return "Linux"
    }

    /// Go's names.
    private static func architecture(_ machine: String) -> String {
        switch machine {
        case "x86_64": "amd64"
        case "aarch64": "arm64"
        default: machine
        }
    }

    private static func memory() -> Int64 {
        for line in (Files.kernelText("/proc/meminfo") ?? "").split(separator: "\n")
        where line.hasPrefix("MemTotal:") {
            return (line.split(separator: " ").dropFirst().first.flatMap { Int64($0) } ?? 0) * 1024
        }
        return 0
    }

    /// What is left for pods.
    package var allocatable: ResourceAmounts {
        let capacity: ResourceAmounts = [
            "cpu": processors * 1000, "memory": memoryBytes, "ephemeral-storage": diskBytes,
            "pods": settings.podsMax,
        ]
        return capacity.merging(settings.reserved) { max(0, $0 - $1) }
    }
}
